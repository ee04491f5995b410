package org.hatask.internal.coordination;

import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.CommandHandler.Command;
import org.hatask.internal.cluster.MastershipListener;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.OperatorAction.CommandKind;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.cluster.Placements;
import org.hatask.internal.coordination.StoreElection.ElectionStrategy;
import org.hatask.internal.coordination.groups.DeclarationGate;
import org.hatask.internal.coordination.groups.GroupListener;
import org.hatask.internal.coordination.groups.StoreGroupCommandHandler;
import org.hatask.internal.coordination.groups.StoreGroups;
import org.hatask.internal.execute.MasterAdmission;
import org.hatask.internal.lifecycle.CrashTakeover;
import org.jspecify.annotations.Nullable;

/** One start of a node: the real coordination, in a simulated process with a simulated way to the store. */
final class SimulatedNode implements MastershipListener {

    private static final Duration PATIENCE = Duration.ofSeconds(10);
    private static final Duration LONGEST_TASK = Duration.ofSeconds(4);

    /** What may be broken on purpose, to show that it is found. */
    enum Mutation {
        NONE,
        /** A master takes itself for one until it is told otherwise, however long ago its session was last proved. */
        NO_LEASE,
        /** A master begins what was sent for another epoch. */
        NO_EPOCH_CHECK,
        /** A mastership is handed over while its tasks run. */
        NO_WAIT_AT_HANDOVER,
        /** A node joins whatever the other nodes declare. */
        NO_DECLARATIONS
    }

    final Node node;
    final Placements version;
    final SimulatedProcess process;
    final SimulatedWay way;
    final ClusterState state;
    final StoreElection election;

    /** Null where an operator alone decides who is master. */
    final @Nullable StoreGroups groups;

    /** Makes the listener throw when the next hand-over of a partition starts. */
    boolean failNextGroupHandOver;

    private final Simulation simulation;
    private final Mutation mutation;
    private final DeclarationGate gate;
    private final StoreMembership membership;
    private final StoreCommandHandler operations;
    private final SimulatedLinks links;
    private final MasterAdmission masterTasks;

    /** What is wrong, if anything is. */
    private final Consumer<String> wrong;

    private final Consumer<String> teller;
    private final GroupTasks groupTasks;

    /** The epoch whose tasks run here, or 0. */
    private long runs;

    /** The epoch of which it was told, or 0. */
    private long told;

    /** Whether the tasks that run are only being waited for. */
    private boolean drains;

    private boolean stopping;
    private boolean wasAlone;
    private final long startedNanos;
    private long endedNanos;

    SimulatedNode(
            Simulation simulation,
            SimulatedStore server,
            SimulatedLinks links,
            ElectionStrategy strategy,
            Mutation mutation,
            String id,
            int start,
            Placements version,
            Consumer<String> wrong,
            Consumer<String> teller,
            BiConsumer<SimulatedNode, Map<Partition, Long>> leads) {
        this.simulation = simulation;
        this.mutation = mutation;
        this.startedNanos = simulation.now();
        this.wrong = wrong;
        this.teller = teller;
        this.process = new SimulatedProcess(simulation);
        this.way = server.way(process);
        this.version = version;
        this.node = aNode(id, "start-" + start)
                .at("http://" + id + ":8080")
                .startedAt(process.now())
                .build();
        this.state = new ClusterState(node, process, process.clock());
        state.addObserver(
                () -> wasAlone |= state.view().isJoined() && !state.view().canAnotherNodeLead());
        this.gate = new DeclarationGate(
                way.store(),
                state,
                () -> mutation == Mutation.NO_DECLARATIONS ? SimulatedVersions.FIRST : version,
                Duration.ZERO);
        Store store = gate;
        this.membership = new StoreMembership(store, state);
        this.election = new StoreElection(strategy, store, state, this);
        this.groupTasks = new GroupTasks(leads);
        this.groups = strategy == ElectionStrategy.ASSIGNED
                ? null
                : new StoreGroups(store, state, election.mastership(), version::groups, groupTasks);
        this.operations = new StoreCommandHandler(store, state, strategy == ElectionStrategy.ASSIGNED, PATIENCE);
        this.links = links;
        this.masterTasks = new MasterAdmission(election.mastership());
        new CrashTakeover(
                state,
                election,
                gone -> {
                    if (groups != null) {
                        groups.reportDead(gone);
                    }
                },
                (neighbour, refused) -> {},
                (targets, attendant) -> links.attend(this, targets, attendant),
                target -> links.isLinked(this, target));
    }

    void start() {
        way.start();
        gate.start();
        membership.start();
        election.start();
        if (groups != null) {
            groups.start();
        }
    }

    /** In which epoch this node is master of that part. */
    long heldEpoch(Partition partition) {
        return groups == null || process.isDead() ? 0 : groups.heldEpoch(partition);
    }

    /** Returns the epoch in which this node is master of a group's partition or of the cluster, or 0. */
    long epoch(Partition partition) {
        return partition.isCluster() ? heldEpoch() : heldEpoch(partition);
    }

    /** Returns whether the executor would start a task for the master of this partition. */
    boolean mayWrite(Partition partition) {
        return epoch(partition) != 0 && !state.isRejected();
    }

    /** What runs here for the masters of groups. */
    Set<Partition> runsForGroups() {
        return groupTasks.running.keySet();
    }

    long heldEpoch() {
        long held = mutation == Mutation.NO_LEASE ? told : election.mastership().heldEpoch();
        return process.isDead() ? 0 : held;
    }

    /** The epoch whose tasks run here, or 0. */
    long runs() {
        return runs;
    }

    /** In true time. */
    long startedNanos() {
        return startedNanos;
    }

    long endedNanos() {
        return endedNanos;
    }

    /** Returns whether this node has ever been a member without seeing another node that may lead. */
    boolean wasAlone() {
        return wasAlone;
    }

    boolean isStopping() {
        return stopping;
    }

    void kill() {
        endedNanos = simulation.now();
        process.kill();
        way.died();
        links.died(this);
        runs = 0;
    }

    /** As at SIGTERM: first the mastership, then the membership, then the session. */
    void stop() {
        stopping = true;
        process.reach(() -> {
            state.setSelf(state.view().self().withState(NodeState.DRAINING));
            membership.publishSelf();
            if (groups != null) {
                var unused = groups.resign();
            }
            election.resign("shutdown of " + node.id(), Duration.ZERO);
        });
        simulation.after(LONGEST_TASK.plusSeconds(4), () -> {
            process.reach(membership::leave);
            simulation.after(Duration.ofSeconds(1), () -> {
                if (!process.isDead()) {
                    way.close();
                    kill();
                }
            });
        });
    }

    /** Whether a task of the master begins here, sent by somebody who believes in this epoch. */
    boolean begins(long epoch) {
        long asked = mutation == Mutation.NO_EPOCH_CHECK ? heldEpoch() : epoch;
        return masterTasks.refusal(Partition.CLUSTER, asked, node.id()) == null;
    }

    void order(CommandKind kind, String nodeId) {
        process.reach(() -> operations.submit(new Command(kind, nodeId, null, "simulation", null)));
    }

    /**
     * @param target a group, or a partition of one
     */
    void order(CommandKind kind, String nodeId, String target) {
        if (groups != null) {
            process.reach(() -> new StoreGroupCommandHandler(groups, "simulated", PATIENCE)
                    .submit(new Command(kind, nodeId, null, "simulation", null), target));
        }
    }

    void standAside(@Nullable String why) {
        process.reach(() -> election.preferOtherNodes(why));
    }

    @Override
    public String toString() {
        return node.id() + " (" + node.incarnation() + ") is " + election + ", knows the members "
                + state.view().members() + " and has the session " + way.store().session() + "; "
                + way.store().problems().summary();
    }

    // ---- what a master does

    @Override
    public void onGained(long epoch) {
        teller.accept(node.id() + " gained " + epoch);
        if (runs != 0) {
            wrong.accept(node.id() + " gained epoch " + epoch + " while it had " + runs);
        }
        if (election.mastership().heldEpoch() != epoch) {
            return; // Lost again in this moment, which it will hear.
        }
        runs = epoch;
        told = epoch;
        drains = false;
        masterTasks.open(epoch);
        operations.onPromoted(epoch);
    }

    @Override
    public void onLost(long epoch, String cause) {
        teller.accept(node.id() + " lost " + epoch + ": " + cause);
        boolean forced = cause.startsWith("was deposed")
                || cause.startsWith("lost its session")
                || cause.startsWith("the lease expired")
                || cause.endsWith("denies the lease renewal");
        if (runs != 0 && !forced) {
            wrong.accept(node.id() + " handed epoch " + epoch + " over while its tasks ran: " + cause);
        }
        runs = 0;
        told = 0;
        drains = false;
        masterTasks.close();
        operations.onDemoted();
    }

    @Override
    public CompletableFuture<?> onHandOver(long epoch, String cause) {
        teller.accept(node.id() + " hands over " + epoch + ": " + cause);
        CompletableFuture<Void> ended = new CompletableFuture<>();
        drains = true;
        masterTasks.close();
        if (mutation == Mutation.NO_WAIT_AT_HANDOVER) {
            return CompletableFuture.completedFuture(null);
        }
        process.schedule(simulation.between(Duration.ZERO, LONGEST_TASK), () -> {
            if (drains && runs == epoch) {
                runs = 0;
            }
            ended.complete(null);
        });
        return ended;
    }

    /** Tasks of groups, one in each partition all the time. */
    private final class GroupTasks implements GroupListener {

        private final BiConsumer<SimulatedNode, Map<Partition, Long>> leads;

        /** What runs, each time another. */
        private final Map<Partition, Object> running = new HashMap<>();

        GroupTasks(BiConsumer<SimulatedNode, Map<Partition, Long>> leads) {
            this.leads = leads;
        }

        @Override
        public void onGained(Map<Partition, Long> epochs) {
            teller.accept(node.id() + " gained " + new TreeMap<>(byName(epochs)));
            epochs.forEach((partition, epoch) -> {
                if (running.put(partition, new Object()) != null) {
                    wrong.accept(node.id() + " gained " + partition + " while its tasks ran");
                }
            });
            leads.accept(SimulatedNode.this, epochs);
        }

        @Override
        public void onLost(Map<Partition, Long> epochs, String cause) {
            teller.accept(node.id() + " lost " + new TreeMap<>(byName(epochs)) + ": " + cause);
            epochs.keySet().forEach(partition -> {
                if (running.remove(partition) != null && cause.equals("it was handed over")) {
                    wrong.accept(node.id() + " handed " + partition + " over while its tasks ran");
                }
            });
        }

        private Map<String, Long> byName(Map<Partition, Long> epochs) {
            return epochs.entrySet().stream()
                    .collect(Collectors.toMap(entry -> entry.getKey().toString(), Map.Entry::getValue));
        }

        @Override
        public boolean isBusy(Partition partition) {
            return isTaskLong();
        }

        @Override
        public CompletableFuture<Boolean> onRebalance(Partition partition, long epoch) {
            if (!isTaskLong()) {
                return onHandOver(partition, epoch).thenApply(ended -> true);
            }
            CompletableFuture<Boolean> inVain = new CompletableFuture<>();
            process.schedule(LONGEST_TASK, () -> inVain.complete(false));
            return inVain;
        }

        /** One in ten is. */
        private boolean isTaskLong() {
            return simulation.between(Duration.ZERO, LONGEST_TASK).compareTo(LONGEST_TASK.dividedBy(10)) < 0;
        }

        @Override
        public CompletableFuture<?> onHandOver(Partition partition, long epoch) {
            if (failNextGroupHandOver) {
                failNextGroupHandOver = false;
                throw new IllegalStateException("Injected by the test");
            }
            CompletableFuture<Void> ended = new CompletableFuture<>();
            if (mutation == Mutation.NO_WAIT_AT_HANDOVER) {
                return CompletableFuture.completedFuture(null);
            }
            Object runs = running.get(partition);
            process.schedule(simulation.between(Duration.ZERO, LONGEST_TASK), () -> {
                running.remove(partition, runs);
                ended.complete(null);
            });
            return ended;
        }
    }
}
