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
import org.hatask.internal.coordination.StoreElection.ElectionStrategy;
import org.hatask.internal.durable.SimulatedSchedule;
import org.jspecify.annotations.Nullable;

/**
 * The life of a cluster: troubles of all kinds, then quiet, then troubles again. At every step it is looked whether a promise is
 * broken, and in the quiet whether all is well again.
 */
final class SimulatedCluster {

    static final Duration SESSION = Duration.ofSeconds(6);
    private static final Duration TROUBLED = Duration.ofSeconds(60);
    private static final Duration QUIET = Duration.ofSeconds(45);
    private static final List<String> GROUP_TARGETS =
            List.of("accounts", "accounts/3", "accounts/8", "imports", "reports");
    private static final Duration LONGEST_WAY = Duration.ofMillis(50);
    private static final int LONGEST_STORY = 60;

    /** So many nodes announce an address at which others are refused. */
    private static final double WRONG_ADDRESSES = 0.1;

    private final Simulation simulation;
    private final SimulatedStore server;
    private final SimulatedLinks links;
    private final SimulatedSchedule schedule;
    private final ElectionStrategy strategy;
    private final Mutation mutation;
    private final List<String> ids = new ArrayList<>();
    private final Map<String, SimulatedNode> nodes = new HashMap<>();

    /** All that live, also those whose id and address another has by now. */
    private final List<SimulatedNode> processes = new ArrayList<>();

    /** Since when a master is none of the members, as another process has its place. */
    private final Map<SimulatedNode, Long> outside = new HashMap<>();

    private final Map<Long, Node> mastersByEpoch = new HashMap<>();
    private final List<Partition> partitions;
    private final Map<Partition, Long> highestEpochs = new HashMap<>();
    private final Map<String, Integer> troubles;
    private final SimulatedVersions versions = new SimulatedVersions();

    /** Whether nodes start in other versions than {@link #deployed} during the troubles. */
    private final boolean hasVersions;

    /** The version that all nodes run when it is quiet. */
    private Placements deployed = SimulatedVersions.FIRST;

    /** When the store last lost records. The rules between versions hold again once the nodes have restored them. */
    private long lossNanos = Long.MIN_VALUE / 2;

    private int starts;
    private long highestEpoch;
    private @Nullable SimulatedNode lastMaster;
    private long lastChangeNanos;

    /** When somebody has removed the records of a living master, who has to notice it first. */
    private long intrusionNanos = Long.MIN_VALUE / 2;

    private boolean troubled;

    /** Between two troubles. */
    private Duration longestPause = Duration.ZERO;

    private long steps;
    private @Nullable String wrong;

    /** What happened last, to understand what was wrong. */
    private final Deque<String> story = new ArrayDeque<>();

    /**
     * @param store by which the nodes find each other
     * @param mutation what is broken in all nodes
     * @param troubles counts what happened, by its name
     */
    SimulatedCluster(
            long seed, Function<Simulation, SimulatedStore> store, Mutation mutation, Map<String, Integer> troubles) {
        this.simulation = new Simulation(seed);
        this.mutation = mutation;
        this.troubles = troubles;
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
        // Where an operator assigns the master, tasks have no groups.
        this.hasVersions = strategy != ElectionStrategy.ASSIGNED && simulation.chance(0.5);
        this.partitions = SimulatedVersions.ALL.stream()
                .flatMap(version -> SimulatedVersions.partitions(version).stream())
                .distinct()
                .toList();
        this.schedule = new SimulatedSchedule(simulation, this::wrong, this::tell);
    }

    /**
     * Lets it live.
     *
     * @return how many steps it took
     */
    long live(int rounds) {
        for (String id : ids) {
            simulation.after(simulation.between(Duration.ZERO, Duration.ofSeconds(3)), () -> start(id));
        }
        call();
        lookForOutsiders();
        run(QUIET);
        for (int round = 0; round < rounds && wrong == null; round++) {
            troubled = true;
            longestPause = simulation.chance(0.3) ? Duration.ofMillis(500) : Duration.ofSeconds(8);
            trouble();
            run(TROUBLED);
            troubled = false;
            run(Duration.ofSeconds(10)); // What has begun ends by itself.
            processes.stream().filter(process -> !nodes.containsValue(process)).forEach(SimulatedNode::kill);
            processes.stream()
                    .filter(process -> !process.process.isDead() && !process.version.equals(deployed))
                    .forEach(SimulatedNode::kill);
            ids.stream().filter(id -> !isUp(id)).forEach(this::start);
            run(QUIET);
            String lack = wrong != null ? null : schedule.lacks() != null ? schedule.lacks() : lacks();
            if (lack != null) {
                nodes.values().forEach(node -> tell(node.toString()));
                tell("the store has " + server);
                wrong = lack;
            }
        }
        return steps;
    }

    /** What was wrong, or null. */
    @Nullable
    String wrong() {
        return wrong == null
                ? null
                : strategy + " with " + ids.size() + " nodes, after " + steps + " steps: " + wrong + "\n"
                        + String.join("\n", story);
    }

    private void tell(String event) {
        if (story.size() == LONGEST_STORY) {
            story.remove();
        }
        story.add(Duration.ofNanos(simulation.now()).toMillis() + " ms: " + event);
    }

    private void run(Duration time) {
        long end = simulation.now() + time.toNanos();
        simulation.at(end, () -> {}); // Also when nobody lives.
        while (simulation.now() < end && wrong == null) {
            simulation.step();
            steps++;
            check();
        }
    }

    private void wrong(String what) {
        if (wrong == null) {
            wrong = what;
        }
    }

    // ---- what must hold at every moment

    private void check() {
        // All of them at every step would take most of the time; who becomes master is looked at in that moment.
        checkOnlyMaster(partitions.get((int) (steps % partitions.size())));
        SimulatedNode master = null;
        for (SimulatedNode node : processes) {
            long epoch = node.heldEpoch();
            if (epoch == 0) {
                continue;
            }
            if (master != null && !isIntruded()) {
                wrong(master.node.id() + " in epoch " + master.heldEpoch() + " and " + node.node.id() + " in " + epoch
                        + " are master at once");
            }
            master = master == null ? node : master;
            Node known = mastersByEpoch.putIfAbsent(epoch, node.node);
            if (known == null) {
                began(node, epoch);
            } else if (!known.isSameProcessAs(node.node)) {
                wrong("epoch " + epoch + " had the masters " + known.id() + " and " + node.node.id());
            }
            if (epoch < highestEpoch && master == node && !isIntruded()) {
                wrong(node.node.id() + " is master of epoch " + epoch + " after " + highestEpoch);
            }
            highestEpoch = Math.max(highestEpoch, epoch);
        }
    }

    /** A node has become master of parts of groups. */
    private void leads(SimulatedNode master, Map<Partition, Long> epochs) {
        epochs.forEach((partition, epoch) -> {
            long highest = highestEpochs.getOrDefault(partition, 0L);
            if (epoch < highest && !isIntruded()) {
                wrong(master.node.id() + " is master of " + partition + " in epoch " + epoch + " after " + highest);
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
            wrong(broken);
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
            wrong(masters.stream()
                    .map(master -> master.node.id() + " in epoch " + master.heldEpoch(partition))
                    .collect(Collectors.joining(" and ", "", " are master of " + partition + " at once")));
        }
    }

    private boolean isIntruded() {
        return simulation.now() - intrusionNanos <= SESSION.toNanos();
    }

    private void began(SimulatedNode master, long epoch) {
        checkVersions(master, Partition.CLUSTER, epoch);
        SimulatedNode former = lastMaster;
        // A node that is alone may lead at once, and another node can appear before its takeover is complete.
        if (former != null
                && epoch == highestEpoch + 1
                && former.node.id().equals(master.node.id())
                && former.process.isDead()
                && !master.wasAlone()
                && master.state.view().canAnotherNodeLead()) {
            long lasted = former.endedNanos() - lastChangeNanos;
            long age = simulation.now() - master.startedNanos();
            if (lasted < SESSION.toNanos() / 2 && age < SESSION.toNanos() / 2) {
                wrong(master.node.id() + " is master again right after its start, and died so before");
            }
        }
        lastMaster = master;
        lastChangeNanos = simulation.now();
    }

    /** Somebody calls a task of the master, as far as he knows who that is; it arrives soon, or late. */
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
                            simulation.between(Duration.ZERO, simulation.chance(0.2) ? SESSION : LONGEST_WAY),
                            () -> target.process.reach(() -> execute(target, master.epoch()))));
        }
        simulation.after(simulation.between(Duration.ZERO, Duration.ofSeconds(1)), this::call);
    }

    private void execute(SimulatedNode node, long epoch) {
        if (node.begins(epoch) && epoch < highestEpoch && !isIntruded()) {
            wrong(node.node.id() + " begins a task of epoch " + epoch + " after " + highestEpoch + " has begun");
        }
    }

    /** Who is no member does not lead. */
    private void lookForOutsiders() {
        for (SimulatedNode process : processes) {
            StoreRecord place = server.read(List.of(new StorePaths("simulated").member(process.node.id())))
                    .entry(0);
            boolean taken = place != null
                    && RecordCodec.readNode(place.value())
                            .filter(process.node::isSameProcessAs)
                            .isEmpty();
            if (!taken || process.heldEpoch() == 0) {
                outside.remove(process);
            } else if (simulation.now() - outside.computeIfAbsent(process, first -> simulation.now())
                    > SESSION.multipliedBy(3).toNanos()) {
                wrong(process.node.id() + " is master of epoch " + process.heldEpoch() + " and no member");
            }
        }
        simulation.after(Duration.ofSeconds(1), this::lookForOutsiders);
    }

    // ---- what must hold when all is quiet

    private @Nullable String lacks() {
        Set<String> all = new TreeSet<>(ids);
        List<SimulatedNode> masters =
                nodes.values().stream().filter(node -> node.heldEpoch() != 0).toList();
        SimulatedNode any = Objects.requireNonNull(nodes.get(ids.get(0)));
        OperatorCommands orders = any.state.view().commands();
        for (SimulatedNode node : nodes.values()) {
            Set<String> seen =
                    node.state.view().members().stream().map(Node::id).collect(Collectors.toCollection(TreeSet::new));
            if (!seen.equals(all)) {
                return node.node.id() + " sees the members " + seen + " of " + all;
            }
            if (!node.state.view().commands().hasSameEffectAs(orders)) {
                return node.node.id() + " knows other orders than " + any.node.id();
            }
        }
        String expected = expectedMaster(orders);
        if (expected == null) {
            return masters.isEmpty() ? null : masters.get(0).node.id() + " is master and nobody should: " + orders;
        }
        if (masters.size() != 1) {
            return "nobody is master: " + orders + ", " + any.state.view().master();
        }
        SimulatedNode master = masters.get(0);
        if (!expected.equals("any") && !expected.equals(master.node.id())) {
            return master.node.id() + " is master and not " + expected + ": " + orders;
        }
        if (orders.isDrained(master.node.id())) {
            return master.node.id() + " is master and drained";
        }
        if (master.runs() != master.heldEpoch()) {
            return master.node.id() + " is master of epoch " + master.heldEpoch() + " and was not told";
        }
        for (SimulatedNode node : nodes.values()) {
            Master seen = node.state.view().master();
            if (seen == null || !seen.is(master.node) || seen.epoch() != master.heldEpoch()) {
                return node.node.id() + " sees the master " + seen + " and not " + master.node.id() + " of epoch "
                        + master.heldEpoch();
            }
        }
        return strategy == ElectionStrategy.ASSIGNED ? null : lacksOfGroups(master, orders);
    }

    /** Each part of a group has a master who was told, and all know him; and they are spread over all who may lead. */
    private @Nullable String lacksOfGroups(SimulatedNode clusterMaster, OperatorCommands orders) {
        Assignment assignment = clusterMaster.state.view().assignment();
        Map<String, Integer> counts = new TreeMap<>();
        assignment.groups().forEach((group, states) -> counts.put(group, states.size()));
        boolean mayAnyLead = ids.stream().anyMatch(id -> !orders.isDrained(id));
        if (mayAnyLead && !counts.equals(deployed.groups())) {
            return "the groups are " + counts + ", but the living nodes declare " + deployed.groups();
        }
        Map<String, Integer> led = new TreeMap<>();
        ids.stream()
                .filter(id -> !orders.isDrained(id) && !assignment.isDrained("accounts", id))
                .forEach(id -> led.put(id, 0));
        for (Partition partition : SimulatedVersions.partitions(deployed)) {
            List<SimulatedNode> masters = nodes.values().stream()
                    .filter(node -> node.heldEpoch(partition) != 0)
                    .toList();
            boolean mayBeLed =
                    ids.stream().anyMatch(id -> !orders.isDrained(id) && !assignment.isDrained(partition.group(), id));
            if (masters.isEmpty() && !mayBeLed) {
                continue; // Operators want nobody.
            }
            if (masters.size() != 1) {
                return partition + " has the masters " + masters + " by "
                        + clusterMaster.state.view().assignment().state(partition);
            }
            SimulatedNode master = masters.get(0);
            if (!master.runsForGroups().contains(partition)) {
                return master.node.id() + " is master of " + partition + " and was not told";
            }
            for (SimulatedNode node : nodes.values()) {
                if (!node.state.view().isMaster(master.node, partition)) {
                    return node.node.id() + " does not know that " + master.node.id() + " is master of " + partition;
                }
            }
            if (orders.isDrained(master.node.id())) {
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
        // What an operator has put somewhere counts there, and is not among these.
        return spread.getMax() - spread.getMin() > 3 ? "accounts are not spread: " + led : null;
    }

    /** Null when nobody is to be master, {@code any} when it does not matter who. */
    private @Nullable String expectedMaster(OperatorCommands orders) {
        OperatorCommands.Appointment appointment = orders.appointment();
        if (strategy == ElectionStrategy.ASSIGNED) {
            return appointment == null ? "any" : appointment.nodeId();
        }
        List<SimulatedNode> able = nodes.values().stream()
                .filter(node -> !orders.isDrained(node.node.id()))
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

    // ---- troubles

    private boolean isUp(String id) {
        SimulatedNode node = nodes.get(id);
        return node != null && !node.process.isDead();
    }

    private void start(String id) {
        if (!isUp(id)) {
            startAnother(id);
        }
    }

    /** Also where one lives already, on a machine with the same address. */
    private void startAnother(String id) {
        Placements version = mayChangeVersion() && simulation.chance(0.3) ? anyVersion() : deployed;
        SimulatedNode node = new SimulatedNode(
                simulation,
                server,
                links,
                strategy,
                mutation,
                id,
                ++starts,
                version,
                this::wrong,
                this::tell,
                this::leads);
        tell(id + " started, " + node.node.incarnation() + ", version " + SimulatedVersions.ALL.indexOf(version));
        nodes.put(id, node);
        processes.removeIf(process -> process.process.isDead());
        processes.add(node);
        node.start();
        schedule.start(node.process, node.state);
    }

    private boolean mayChangeVersion() {
        return hasVersions && troubled && !isRestoring() && !isForgetful();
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

    /** A trouble every now and then, each of which ends by itself soon. */
    private void trouble() {
        if (!troubled) {
            return;
        }
        String id = ids.get(simulation.random.nextInt(ids.size()));
        SimulatedNode node = nodes.get(id);
        Duration longest = simulation.chance(0.3)
                ? Duration.ofMillis(500)
                : simulation.chance(0.5) ? SESSION.dividedBy(3) : SESSION.multipliedBy(2);
        Duration lasting = simulation.between(Duration.ofMillis(5), longest);
        if (node == null || node.process.isDead() || node.isStopping()) {
            start(id);
        } else if (mayChangeVersion() && simulation.chance(0.05)) {
            redeploy();
        } else {
            trouble(node, lasting);
        }
        Duration most = simulation.chance(0.3) ? Duration.ofMillis(100) : longestPause;
        simulation.after(simulation.between(Duration.ZERO, most), this::trouble);
    }

    private void trouble(SimulatedNode node, Duration lasting) {
        int trouble = simulation.random.nextInt(14);
        if (isForgetful() && trouble < 4) {
            return; // Somebody must be left who remembers the epochs.
        }
        switch (trouble) {
            case 0, 1 -> {
                count(node.node.id(), "killed");
                node.kill();
                simulation.after(lasting, () -> start(node.node.id()));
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
                simulation.after(lasting, () -> {
                    tell(node.node.id() + " continued");
                    node.process.resume();
                });
            }
            case 6 -> {
                count(node.node.id(), "connection cut");
                node.way.cut();
            }
            case 7 -> {
                count(node.node.id(), "cut off");
                node.way.setUnreachable(true);
                schedule.cutOff(node.process, true);
                simulation.after(lasting, () -> {
                    node.way.setUnreachable(false);
                    schedule.cutOff(node.process, false);
                });
            }
            case 8 -> {
                count(node.node.id(), "cut off in silence");
                node.way.setSilent(true);
                simulation.after(lasting, () -> node.way.setSilent(false));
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
                    simulation.after(lasting, () -> {
                        tell("the store is back");
                        server.start();
                    });
                }
            }
            case 10 -> {
                count(node.node.id(), "stood aside");
                node.standAside("it is suspect");
                simulation.after(lasting, () -> node.standAside(null));
            }
            case 11 -> {
                List<StoreRecord> records = server.below(StorePaths.SHARED);
                StoreRecord victim = records.isEmpty() ? null : records.get(simulation.random.nextInt(records.size()));
                boolean isOfGroups = victim != null && victim.path().equals(new StorePaths("simulated").groups());
                if (victim != null && (victim.owner() != 0 || isOfGroups) && mayLoseRecords()) {
                    count("a stranger", "deleted a record");
                    tell(victim.path());
                    intrusionNanos = simulation.now();
                    recordsLost();
                    server.write(0, List.of(StoreWrite.delete(victim.path(), StoreWrite.ANY_VERSION)));
                }
            }
            default -> {
                CommandKind kind = CommandKind.values()[simulation.random.nextInt(CommandKind.values().length)];
                String whom = ids.get(simulation.random.nextInt(ids.size()));
                if (strategy != ElectionStrategy.ASSIGNED && simulation.chance(0.5)) {
                    String target = GROUP_TARGETS.get(simulation.random.nextInt(GROUP_TARGETS.size()));
                    count(node.node.id(), "ordered for a group");
                    tell(kind + " " + whom + " for " + target);
                    node.order(kind, whom, target);
                    return;
                }
                count(node.node.id(), "ordered");
                tell(kind + " " + whom);
                node.order(kind, whom);
            }
        }
    }

    /** The store is the only record of which version may run, so it must not lose records while several versions live. */
    private boolean mayLoseRecords() {
        return processes.stream().allMatch(node -> node.process.isDead() || node.version.equals(deployed));
    }

    /** Whether the store was emptied, and nobody has told it the epochs yet. */
    private boolean isForgetful() {
        StoreRecord epoch =
                server.read(List.of(new StorePaths("simulated").epoch())).entry(0);
        return epoch == null || epoch.version() < highestEpoch;
    }

    /** Who has never heard of the epoch cannot go on from it. */
    private boolean allKnowTheEpoch() {
        return nodes.values().stream()
                .allMatch(node -> !node.process.isDead()
                        && !node.isStopping()
                        && node.state.view().lastEpoch() >= highestEpoch);
    }

    private void count(String who, String trouble) {
        tell(who + " " + trouble);
        troubles.merge(trouble, 1, Integer::sum);
    }
}
