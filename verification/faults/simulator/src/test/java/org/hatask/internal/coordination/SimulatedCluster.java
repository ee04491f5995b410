package org.hatask.internal.coordination;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.OperatorAction.CommandKind;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.cluster.Placements;
import org.hatask.internal.coordination.SimulatedNode.Mutation;
import org.hatask.internal.coordination.election.NodeIdOrder;
import org.hatask.internal.coordination.election.StoreElection.ElectionStrategy;
import org.hatask.internal.coordination.store.RecordCodec;
import org.hatask.internal.coordination.store.StorePaths;
import org.hatask.internal.coordination.store.StoreRecord;
import org.hatask.internal.coordination.store.StoreWrite;
import org.hatask.internal.durable.worker.SimulatedSchedule;
import org.jspecify.annotations.Nullable;

/**
 * Runs a cluster through alternating periods of random faults and quiet. Safety rules are checked after every step, and recovery is checked
 * at the end of each quiet period.
 */
public final class SimulatedCluster {

    public static final Duration SESSION = Duration.ofSeconds(6);
    private static final Duration FAULT_PERIOD = Duration.ofSeconds(60);
    private static final Duration QUIET_PERIOD = Duration.ofSeconds(45);
    private static final List<String> GROUP_TARGETS =
            List.of("accounts", "accounts/3", "accounts/8", "imports", "reports");
    private static final Duration MAX_CALL_DELAY = Duration.ofMillis(50);
    private static final int MAX_RECENT_EVENTS = 60;

    /** The share of nodes that publish an address which refuses connections. */
    private static final double WRONG_ADDRESSES = 0.1;

    private final Simulation simulation;
    private final SimulatedStore server;
    private final SimulatedLinks links;
    private final SimulatedSchedule schedule;
    private final ElectionStrategy strategy;
    private final Mutation mutation;
    private final List<String> ids = new ArrayList<>();
    private final Map<String, SimulatedNode> nodes = new HashMap<>();

    /** All living processes, including those whose id and address another process now uses. */
    private final List<SimulatedNode> processes = new ArrayList<>();

    /** Since when each master has been without a member record, because another process has replaced that record. */
    private final Map<SimulatedNode, Long> outside = new HashMap<>();

    private final Map<Long, Node> mastersByEpoch = new HashMap<>();
    private final List<Partition> partitions;
    private final Map<Partition, Long> highestEpochs = new HashMap<>();
    private final Map<String, Integer> faultCounts;
    private final SimulatedVersions versions = new SimulatedVersions();

    /** Whether nodes may start in versions other than {@link #deployed} during the fault periods. */
    private final boolean hasVersions;

    /** The version that all nodes run during the quiet periods. */
    private Placements deployed = SimulatedVersions.FIRST;

    /** When the store last lost records. The rules between versions hold again once the nodes have restored the records. */
    private long lossNanos = Long.MIN_VALUE / 2;

    private int starts;
    private long highestEpoch;
    private @Nullable SimulatedNode lastMaster;
    private long lastChangeNanos;

    /** When a foreign client last deleted a record, or the store went back. A living master needs time to detect that. */
    private long intrusionNanos = Long.MIN_VALUE / 2;

    private boolean injectingFaults;
    private boolean replicaLags;

    /** The longest time between two faults. */
    private Duration longestPause = Duration.ZERO;

    private long steps;
    private @Nullable String violation;

    /** The most recent events, for the failure message. */
    private final Deque<String> recentEvents = new ArrayDeque<>();

    /**
     * @param store creates the coordination store
     * @param mutation the deliberate bug in all nodes
     * @param faultCounts counts the injected faults by name
     */
    SimulatedCluster(
            long seed,
            Function<Simulation, SimulatedStore> store,
            Mutation mutation,
            Map<String, Integer> faultCounts) {
        this.simulation = new Simulation(seed);
        this.mutation = mutation;
        this.faultCounts = faultCounts;
        this.server = store.apply(simulation);
        this.strategy = ElectionStrategy.values()[simulation.random.nextInt(ElectionStrategy.values().length)];
        int size = 2 + simulation.random.nextInt(6);
        Set<String> unreachable = new TreeSet<>();
        for (int i = 1; i <= size; i++) {
            ids.add("n" + i);
            if (simulation.chance(WRONG_ADDRESSES)) {
                unreachable.add("n" + i);
            }
        }
        this.links = new SimulatedLinks(simulation, unreachable);
        // If operators assign the master, tasks have no groups.
        this.hasVersions = strategy != ElectionStrategy.ASSIGNED && simulation.chance(0.5);
        this.partitions = SimulatedVersions.ALL.stream()
                .flatMap(version -> SimulatedVersions.partitions(version).stream())
                .distinct()
                .toList();
        this.schedule = new SimulatedSchedule(simulation, this::reportViolation, this::recordEvent);
    }

    /**
     * Runs the given number of fault periods, each followed by a quiet period.
     *
     * @return the number of simulation steps
     */
    long simulate(int rounds) {
        for (String id : ids) {
            simulation.after(simulation.between(Duration.ZERO, Duration.ofSeconds(3)), () -> start(id));
        }
        call();
        checkMastersAreMembers();
        run(QUIET_PERIOD);
        for (int round = 0; round < rounds && violation == null; round++) {
            injectingFaults = true;
            longestPause = simulation.chance(0.3) ? Duration.ofMillis(500) : Duration.ofSeconds(8);
            // The conditions for going back rarely hold among the other faults,
            // so each round also starts with this fault.
            Duration lag = simulation.between(Duration.ofMillis(100), SESSION);
            stopReplication(nodes.get(ids.get(simulation.random.nextInt(ids.size()))), lag);
            run(lag);
            injectFault();
            run(FAULT_PERIOD);
            injectingFaults = false;
            run(Duration.ofSeconds(10)); // Lets the injected faults end.
            processes.stream().filter(process -> !nodes.containsValue(process)).forEach(SimulatedNode::kill);
            processes.stream()
                    .filter(process -> !process.process.isDead() && !process.version.equals(deployed))
                    .forEach(SimulatedNode::kill);
            ids.stream().filter(id -> !isUp(id)).forEach(this::start);
            run(QUIET_PERIOD);
            String problem = violation != null
                    ? null
                    : schedule.checkRecovery() != null ? schedule.checkRecovery() : checkRecovery();
            if (problem != null) {
                nodes.values().forEach(node -> recordEvent(node.toString()));
                recordEvent("the store has " + server);
                violation = problem;
            }
        }
        return steps;
    }

    /** Returns the first violation with the recent events, or null. */
    @Nullable
    String violation() {
        return violation == null
                ? null
                : strategy + " with " + ids.size() + " nodes, after " + steps + " steps: " + violation + "\n"
                        + String.join("\n", recentEvents);
    }

    private void recordEvent(String event) {
        if (recentEvents.size() == MAX_RECENT_EVENTS) {
            recentEvents.remove();
        }
        recentEvents.add(Duration.ofNanos(simulation.now()).toMillis() + " ms: " + event);
    }

    private void run(Duration time) {
        long end = simulation.now() + time.toNanos();
        simulation.at(end, () -> {}); // Keeps the queue non-empty even if all nodes are dead.
        while (simulation.now() < end && violation == null) {
            simulation.step();
            steps++;
            check();
        }
    }

    private void reportViolation(String description) {
        if (violation == null) {
            violation = description;
        }
    }

    // ---- rules that must hold at every moment

    private void check() {
        // Checking all partitions at every step would be too slow.
        // A partition is also checked whenever its master changes.
        checkOnlyMaster(partitions.get((int) (steps % partitions.size())));
        SimulatedNode master = null;
        for (SimulatedNode node : processes) {
            long epoch = node.heldEpoch();
            if (epoch == 0) {
                continue;
            }
            if (master != null && !isIntruded()) {
                reportViolation(master.node.id() + " in epoch " + master.heldEpoch() + " and " + node.node.id() + " in "
                        + epoch + " are master at once");
            }
            master = master == null ? node : master;
            Node known = mastersByEpoch.putIfAbsent(epoch, node.node);
            if (known == null) {
                onNewEpoch(node, epoch);
            } else if (!known.isSameProcessAs(node.node)) {
                reportViolation("epoch " + epoch + " had the masters " + known.id() + " and " + node.node.id());
            }
            if (epoch < highestEpoch && master == node && !isIntruded()) {
                reportViolation(node.node.id() + " is master of epoch " + epoch + " after " + highestEpoch);
            }
            highestEpoch = Math.max(highestEpoch, epoch);
        }
    }

    /** Checks a node that has become master of partitions. */
    private void onPartitionsGained(SimulatedNode master, Map<Partition, Long> epochs) {
        epochs.forEach((partition, epoch) -> {
            long highest = highestEpochs.getOrDefault(partition, 0L);
            if (epoch < highest && !isIntruded()) {
                reportViolation(
                        master.node.id() + " is master of " + partition + " in epoch " + epoch + " after " + highest);
            }
            highestEpochs.put(partition, Math.max(highest, epoch));
            checkOnlyMaster(partition);
            checkVersions(master, partition, epoch);
        });
    }

    private void checkVersions(SimulatedNode master, Partition partition, long epoch) {
        if (!hasVersions || isRestoring()) {
            return;
        }
        String broken = versions.gained(master, partition, epoch, processes);
        for (Partition other : partitions) {
            broken = broken != null ? broken : SimulatedVersions.fencesOut(master, processes, other);
        }
        broken = broken != null ? broken : SimulatedVersions.fencesOut(master, processes, Partition.CLUSTER);
        if (broken != null) {
            reportViolation(broken);
        }
    }

    private boolean isRestoring() {
        return !server.isUp()
                || simulation.now() - lossNanos <= SESSION.multipliedBy(4).toNanos();
    }

    private void recordsLost() {
        lossNanos = simulation.now();
        versions.forget();
    }

    private void checkOnlyMaster(Partition partition) {
        List<SimulatedNode> masters = processes.stream()
                .filter(process -> process.heldEpoch(partition) != 0)
                .toList();
        if (masters.size() > 1 && !isIntruded()) {
            reportViolation(masters.stream()
                    .map(master -> master.node.id() + " in epoch " + master.heldEpoch(partition))
                    .collect(Collectors.joining(" and ", "", " are master of " + partition + " at once")));
        }
    }

    private boolean isIntruded() {
        return simulation.now() - intrusionNanos <= SESSION.toNanos();
    }

    private void onNewEpoch(SimulatedNode master, long epoch) {
        checkVersions(master, Partition.CLUSTER, epoch);
        SimulatedNode former = lastMaster;
        // A node that is alone may lead at once, and another node can appear before its takeover is complete.
        if (former != null
                && epoch == highestEpoch + 1
                && former.node.id().equals(master.node.id())
                && former.process.isDead()
                && !master.wasAlone()
                && master.state.view().canAnotherNodeBecomeMaster()) {
            long lasted = former.endedNanos() - lastChangeNanos;
            long age = simulation.now() - master.startedNanos();
            if (lasted < SESSION.toNanos() / 2 && age < SESSION.toNanos() / 2) {
                reportViolation(master.node.id()
                        + " is master again right after its start, although the previous process died as a new master");
            }
        }
        lastMaster = master;
        lastChangeNanos = simulation.now();
    }

    /** Sends a call from a random node to the master in that node's view. The call arrives after a short or a long delay. */
    private void call() {
        SimulatedNode caller = nodes.get(ids.get(simulation.random.nextInt(ids.size())));
        Master master = caller == null || !caller.process.isRunning()
                ? null
                : caller.state.view().master();
        if (master != null) {
            processes.stream()
                    .filter(process -> master.is(process.node))
                    .findFirst()
                    .ifPresent(target -> simulation.after(
                            simulation.between(Duration.ZERO, simulation.chance(0.2) ? SESSION : MAX_CALL_DELAY),
                            () -> target.process.deliver(() -> execute(target, master.epoch()))));
        }
        simulation.after(simulation.between(Duration.ZERO, Duration.ofSeconds(1)), this::call);
    }

    private void execute(SimulatedNode node, long epoch) {
        if (node.admitsTask(epoch) && epoch < highestEpoch && !isIntruded()) {
            reportViolation(
                    node.node.id() + " begins a task of epoch " + epoch + " after " + highestEpoch + " has begun");
        }
    }

    /** Checks that a node whose member record was replaced does not stay master. */
    private void checkMastersAreMembers() {
        for (SimulatedNode process : processes) {
            StoreRecord memberRecord = server.read(List.of(new StorePaths("simulated").member(process.node.id())))
                    .recordAt(0);
            boolean replaced = memberRecord != null
                    && RecordCodec.readNode(memberRecord.value())
                            .filter(process.node::isSameProcessAs)
                            .isEmpty();
            if (!replaced || process.heldEpoch() == 0) {
                outside.remove(process);
            } else if (simulation.now() - outside.computeIfAbsent(process, first -> simulation.now())
                    > SESSION.multipliedBy(3).toNanos()) {
                reportViolation(process.node.id() + " is master of epoch " + process.heldEpoch() + " and no member");
            }
        }
        simulation.after(Duration.ofSeconds(1), this::checkMastersAreMembers);
    }

    // ---- rules that must hold after a quiet period

    private @Nullable String checkRecovery() {
        Set<String> all = new TreeSet<>(ids);
        List<SimulatedNode> masters =
                nodes.values().stream().filter(node -> node.heldEpoch() != 0).toList();
        SimulatedNode any = Objects.requireNonNull(nodes.get(ids.get(0)));
        OperatorCommands commands = any.state.view().commands();
        for (SimulatedNode node : nodes.values()) {
            Set<String> seen =
                    node.state.view().members().stream().map(Node::id).collect(Collectors.toCollection(TreeSet::new));
            if (!seen.equals(all)) {
                return node.node.id() + " sees the members " + seen + " of " + all;
            }
            if (!node.state.view().commands().hasSameEffectAs(commands)) {
                return node.node.id() + " sees other operator commands than " + any.node.id();
            }
        }
        String expected = expectedMaster(commands);
        if (expected == null) {
            return masters.isEmpty()
                    ? null
                    : masters.get(0).node.id() + " is master, but there should be no master: " + commands;
        }
        if (masters.size() != 1) {
            return "there is not exactly one master: " + commands + ", "
                    + any.state.view().master();
        }
        SimulatedNode master = masters.get(0);
        if (!expected.equals("any") && !expected.equals(master.node.id())) {
            return master.node.id() + " is master and not " + expected + ": " + commands;
        }
        if (commands.isDrained(master.node.id())) {
            return master.node.id() + " is master and drained";
        }
        if (master.runningEpoch() != master.heldEpoch()) {
            return master.node.id() + " is master of epoch " + master.heldEpoch() + " but was not notified";
        }
        for (SimulatedNode node : nodes.values()) {
            Master seen = node.state.view().master();
            if (seen == null || !seen.is(master.node) || seen.epoch() != master.heldEpoch()) {
                return node.node.id() + " sees the master " + seen + " and not " + master.node.id() + " of epoch "
                        + master.heldEpoch();
            }
        }
        return strategy == ElectionStrategy.ASSIGNED ? null : checkGroupRecovery(master, commands);
    }

    /** Checks that each partition has a notified master that all nodes see, and that the partitions are balanced. */
    private @Nullable String checkGroupRecovery(SimulatedNode clusterMaster, OperatorCommands commands) {
        Assignment assignment = clusterMaster.state.view().assignment();
        Map<String, Integer> counts = new TreeMap<>();
        assignment.groups().forEach((group, states) -> counts.put(group, states.size()));
        boolean mayAnyLead = ids.stream().anyMatch(id -> !commands.isDrained(id));
        if (mayAnyLead && !counts.equals(deployed.groups())) {
            return "the groups are " + counts + ", but the living nodes declare " + deployed.groups();
        }
        Map<String, Integer> led = new TreeMap<>();
        ids.stream()
                .filter(id -> !commands.isDrained(id) && !assignment.isDrained("accounts", id))
                .forEach(id -> led.put(id, 0));
        for (Partition partition : SimulatedVersions.partitions(deployed)) {
            List<SimulatedNode> masters = nodes.values().stream()
                    .filter(node -> node.heldEpoch(partition) != 0)
                    .toList();
            boolean mayBeLed = ids.stream()
                    .anyMatch(id -> !commands.isDrained(id) && !assignment.isDrained(partition.group(), id));
            if (masters.isEmpty() && !mayBeLed) {
                continue; // Operators have drained all nodes.
            }
            if (masters.size() != 1) {
                return partition + " has the masters " + masters + " by "
                        + clusterMaster.state.view().assignment().state(partition);
            }
            SimulatedNode master = masters.get(0);
            if (!master.runningPartitions().contains(partition)) {
                return master.node.id() + " is master of " + partition + " but was not notified";
            }
            for (SimulatedNode node : nodes.values()) {
                if (!node.state.view().isMaster(master.node, partition)) {
                    return node.node.id() + " does not know that " + master.node.id() + " is master of " + partition;
                }
            }
            if (commands.isDrained(master.node.id())) {
                return master.node.id() + " is master of " + partition + " and drained";
            }
            if (mayBeLed && assignment.isDrained(partition.group(), master.node.id())) {
                return master.node.id() + " is master of " + partition + " and drained for it";
            }
            if (partition.group().equals("accounts")
                    && assignment.state(partition).operatorReason() == null) {
                led.merge(master.node.id(), 1, Integer::sum);
            }
        }
        IntSummaryStatistics spread =
                led.values().stream().mapToInt(count -> count).summaryStatistics();
        // Partitions that an operator has placed count towards a node's load but are not counted here.
        return spread.getMax() - spread.getMin() > 3 ? "accounts are not spread: " + led : null;
    }

    /** Returns the id of the expected master, null if there should be no master, or {@code any} if any node may be master. */
    private @Nullable String expectedMaster(OperatorCommands commands) {
        OperatorCommands.Appointment appointment = commands.appointment();
        if (strategy == ElectionStrategy.ASSIGNED) {
            return appointment == null ? "any" : appointment.nodeId();
        }
        List<SimulatedNode> able = nodes.values().stream()
                .filter(node -> !commands.isDrained(node.node.id()))
                .toList();
        if (able.isEmpty()) {
            return null;
        }
        for (SimulatedNode node : able) {
            if (appointment != null && appointment.appoints(node.node)) {
                return node.node.id();
            }
        }
        return strategy == ElectionStrategy.OLDEST
                ? "any"
                : able.stream()
                        .filter(node -> appointment == null || !appointment.demotes(node.node) || able.size() == 1)
                        .map(node -> node.node.id())
                        .min(NodeIdOrder.INSTANCE)
                        .orElse(null);
    }

    // ---- faults

    private boolean isUp(String id) {
        SimulatedNode node = nodes.get(id);
        return node != null && !node.process.isDead();
    }

    private void start(String id) {
        if (!isUp(id)) {
            startAnother(id);
        }
    }

    /** Starts a process, even if a process with the same id and address is alive. */
    private void startAnother(String id) {
        Placements version = mayChangeVersion() && simulation.chance(0.3) ? anyVersion() : deployed;
        // A restarted process gets the socket of its predecessor, and a process on another machine has its own.
        SimulatedNode previous = nodes.get(id);
        String socket = previous != null && previous.process.isDead() ? previous.socket : "socket-" + starts;
        SimulatedNode node = new SimulatedNode(
                simulation,
                server,
                SESSION,
                links,
                strategy,
                mutation,
                id,
                socket,
                ++starts,
                version,
                this::reportViolation,
                this::recordEvent,
                this::onPartitionsGained);
        recordEvent(
                id + " started, " + node.node.incarnation() + ", version " + SimulatedVersions.ALL.indexOf(version));
        nodes.put(id, node);
        processes.removeIf(process -> process.process.isDead());
        processes.add(node);
        node.start();
        schedule.start(node.process, node.state);
    }

    private boolean mayChangeVersion() {
        return hasVersions && injectingFaults && !isRestoring() && !hasLostEpochs();
    }

    private Placements anyVersion() {
        return SimulatedVersions.ALL.get(simulation.random.nextInt(SimulatedVersions.ALL.size()));
    }

    /** Replaces all nodes at once. Some of the old nodes are only frozen, and wake up beside the new ones. */
    private void redeploy() {
        count("the cluster", "redeployed");
        deployed = anyVersion();
        for (SimulatedNode old : List.copyOf(processes)) {
            if (old.process.isRunning() && !old.isStopping() && simulation.chance(0.4)) {
                old.process.pause();
                simulation.after(simulation.between(SESSION, SESSION.plusSeconds(3)), old.process::resume);
            } else if (!old.process.isDead()) {
                old.kill();
            }
        }
        ids.forEach(id -> simulation.after(simulation.between(Duration.ZERO, SESSION), () -> start(id)));
    }

    /** Injects a random, short fault and schedules the next fault. */
    private void injectFault() {
        if (!injectingFaults) {
            return;
        }
        String id = ids.get(simulation.random.nextInt(ids.size()));
        SimulatedNode node = nodes.get(id);
        Duration longest = simulation.chance(0.3)
                ? Duration.ofMillis(500)
                : simulation.chance(0.5) ? SESSION.dividedBy(3) : SESSION.multipliedBy(2);
        Duration duration = simulation.between(Duration.ofMillis(5), longest);
        if (node == null || node.process.isDead() || node.isStopping()) {
            start(id);
        } else if (mayChangeVersion() && simulation.chance(0.05)) {
            redeploy();
        } else {
            injectFault(node, duration);
        }
        Duration most = simulation.chance(0.3) ? Duration.ofMillis(100) : longestPause;
        simulation.after(simulation.between(Duration.ZERO, most), this::injectFault);
    }

    private void injectFault(SimulatedNode node, Duration duration) {
        int fault = simulation.random.nextInt(15);
        if (hasLostEpochs() && fault < 4) {
            return; // At least one node that has seen the latest epoch must stay alive.
        }
        switch (fault) {
            case 0, 1 -> {
                count(node.node.id(), "killed");
                node.kill();
                simulation.after(duration, () -> start(node.node.id()));
            }
            case 2 -> {
                count(node.node.id(), "stopped in order");
                node.stop();
            }
            case 3 -> {
                count(node.node.id(), "doubled");
                startAnother(node.node.id());
            }
            case 4, 5 -> {
                count(node.node.id(), "paused");
                node.process.pause();
                simulation.after(duration, () -> {
                    recordEvent(node.node.id() + " continued");
                    node.process.resume();
                });
            }
            case 6 -> {
                count(node.node.id(), "connection cut");
                node.connection.cut();
            }
            case 7 -> {
                count(node.node.id(), "cut off");
                node.connection.setUnreachable(true);
                schedule.cutOff(node.process, true);
                // A firewall that rejects connections can depose an elected master, but not an appointed one.
                links.setRejecting(node, strategy == ElectionStrategy.ASSIGNED);
                simulation.after(duration, () -> {
                    node.connection.setUnreachable(false);
                    schedule.cutOff(node.process, false);
                    links.setRejecting(node, false);
                });
            }
            case 8 -> {
                count(node.node.id(), "cut off in silence");
                node.connection.setSilent(true);
                simulation.after(duration, () -> node.connection.setSilent(false));
            }
            case 9 -> {
                if (simulation.chance(0.4) && server.isUp()) {
                    boolean empty = simulation.chance(0.3) && mayLoseRecords() && allKnowTheEpoch();
                    count("the store", empty ? "emptied" : "away");
                    lastMaster = empty ? null : lastMaster;
                    server.stop(empty);
                    if (empty) {
                        recordsLost();
                    }
                    simulation.after(duration, () -> {
                        recordEvent("the store is back");
                        server.start();
                    });
                }
            }
            case 10 -> {
                count(node.node.id(), "stood aside");
                node.preferOtherNodes("it is suspect");
                simulation.after(duration, () -> node.preferOtherNodes(null));
            }
            case 11 -> {
                List<StoreRecord> records = server.below(StorePaths.SHARED);
                StoreRecord victim = records.isEmpty() ? null : records.get(simulation.random.nextInt(records.size()));
                boolean isOfGroups = victim != null && victim.path().equals(new StorePaths("simulated").groups());
                if (victim != null && (victim.owner() != 0 || isOfGroups) && mayLoseRecords()) {
                    count("a stranger", "deleted a record");
                    recordEvent(victim.path());
                    intrusionNanos = simulation.now();
                    recordsLost();
                    server.write(0, List.of(StoreWrite.delete(victim.path(), StoreWrite.ANY_VERSION)));
                }
            }
            case 12 -> stopReplication(node, duration);
            default -> {
                CommandKind kind = CommandKind.values()[simulation.random.nextInt(CommandKind.values().length)];
                String targetNode = ids.get(simulation.random.nextInt(ids.size()));
                if (strategy != ElectionStrategy.ASSIGNED && simulation.chance(0.5)) {
                    String target = GROUP_TARGETS.get(simulation.random.nextInt(GROUP_TARGETS.size()));
                    count(node.node.id(), "group command");
                    recordEvent(kind + " " + targetNode + " for " + target);
                    node.submit(kind, targetNode, target);
                    return;
                }
                count(node.node.id(), "command");
                recordEvent(kind + " " + targetNode);
                node.submit(kind, targetNode);
            }
        }
    }

    /** Lets the store go back to its present state after the lag, as a failover to an asynchronous replica does. */
    private void stopReplication(SimulatedNode node, Duration lag) {
        if (replicaLags || !mayLoseRecords()) {
            return;
        }
        replicaLags = true;
        recordEvent("replication stops");
        Runnable restore = server.backUp();
        Placements version = deployed;
        node.submit(simulation.chance(0.5) ? CommandKind.PROMOTE : CommandKind.DRAIN, node.node.id());
        simulation.after(lag, () -> {
            replicaLags = false;
            if (injectingFaults
                    && server.isUp()
                    && version.equals(deployed)
                    && mayLoseRecords()
                    && allKnowTheStoredEpochs()) {
                count("the store", "went back");
                lastMaster = null;
                intrusionNanos = simulation.now();
                recordsLost();
                server.stop(false);
                restore.run();
                server.start();
            }
        });
    }

    /** An epoch that no node has seen before the store goes back can be used twice. */
    private boolean allKnowTheStoredEpochs() {
        StorePaths paths = new StorePaths("simulated");
        StoreRecord epoch = server.read(List.of(paths.epoch())).recordAt(0);
        long groupEpoch = highestEpochs.values().stream().max(Long::compare).orElse(0L);
        return epoch != null
                && allKnowTheEpoch()
                && nodes.values().stream()
                        .map(node -> node.state.view())
                        .allMatch(view -> view.lastEpoch() >= epoch.version()
                                && view.assignment().lastEpoch() >= groupEpoch);
    }

    /** Only the store records which version may run, so records must not be lost while several versions are alive. */
    private boolean mayLoseRecords() {
        return processes.stream().allMatch(node -> node.process.isDead() || node.version.equals(deployed));
    }

    /** Returns whether the store was emptied and no node has restored the epoch yet. */
    private boolean hasLostEpochs() {
        StoreRecord epoch =
                server.read(List.of(new StorePaths("simulated").epoch())).recordAt(0);
        return epoch == null || epoch.version() < highestEpoch;
    }

    /** Returns whether all nodes have seen the latest epoch, which a node needs in order to restore the epoch. */
    private boolean allKnowTheEpoch() {
        return nodes.values().stream()
                .allMatch(node -> !node.process.isDead()
                        && !node.isStopping()
                        && node.state.view().lastEpoch() >= highestEpoch);
    }

    private void count(String subject, String fault) {
        recordEvent(subject + " " + fault);
        faultCounts.merge(fault, 1, Integer::sum);
    }
}
