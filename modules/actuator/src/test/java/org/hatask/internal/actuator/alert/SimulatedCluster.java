package org.hatask.internal.actuator.alert;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.hatask.Role;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.actuator.status.Status;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.Trace;
import org.hatask.internal.cluster.Coordination.Connectivity;
import org.hatask.internal.cluster.Coordination.CoordinationStatus;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.dispatch.SimulatedClock;
import org.hatask.internal.durable.model.TaskStoreOutage;
import org.hatask.internal.durable.watch.DurableStatus;
import org.hatask.internal.durable.watch.Standstill;
import org.hatask.internal.health.Verdict;
import org.jspecify.annotations.Nullable;

/**
 * Models a cluster on a simulated clock: the coordination store, the election, deployments and the task store. Each
 * {@link SimulatedMember} makes calls and executes them. Times are nanoseconds.
 */
final class SimulatedCluster extends SimulatedClock {

    static final long MINUTE = 60 * SECOND;
    static final long HOUR = 60 * MINUTE;
    static final long DAY = 24 * HOUR;

    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private static final long RECORD_DELAY = 300 * MILLI;
    private static final long SESSION_TIMEOUT = 10 * SECOND;
    private static final long DRAIN_TIMEOUT = 20 * SECOND;

    /** What the method of a task does. It succeeds if there is no error. */
    record Run(long nanos, @Nullable Throwable error, boolean ignoresInterrupt) {

        static Run taking(long nanos) {
            return new Run(nanos, null, false);
        }

        static Run throwing(Throwable error) {
            return new Run(5 * MILLI, error, false);
        }
    }

    /** Changes what an attempt does when it starts. */
    interface Fault {
        Run apply(SimulatedMember member, Attempt attempt, Run usual);
    }

    final TaskRegistry tasks;
    final boolean standalone;
    final Random random;
    final Operator operator = new Operator(this);

    /** The living processes, oldest first. */
    final List<SimulatedMember> members = new ArrayList<>();

    Fault fault = (member, attempt, usual) -> usual;
    long epoch;

    /** Whether the database of the tasks also coordinates the cluster. Otherwise ZooKeeper does. */
    boolean coordinatesInDatabase;

    /** The writes of member records, without those of joining and stopping nodes. */
    int writes;

    @Nullable
    Instant storeDownSince;

    private final Map<String, Node> records = new LinkedHashMap<>();
    private final List<HaReport.DepartureInfo> vanished = new ArrayList<>();
    private final SimulatedTaskStore taskStore;
    private @Nullable TaskStoreOutage taskStoreOutage;
    private @Nullable Master master;
    private int startedMembers;
    private long lastActivityAt;

    SimulatedCluster(List<TaskDefinition> tasks, boolean standalone, long seed) {
        this.tasks = new TaskRegistry(tasks);
        this.standalone = standalone;
        this.random = new Random(new Random(seed).nextLong());
        taskStore = new SimulatedTaskStore(this.tasks, this::instant);
        every(SECOND, this::tick);
        every(10 * SECOND, taskStore::checkLongRuns);
    }

    Instant instant() {
        return START.plusNanos(now());
    }

    // --- time

    /** Ends the long pauses between the ticks. */
    void wake() {
        lastActivityAt = now();
    }

    /** Ticks every second during work, every five seconds after it as an idle node does, and once a minute when all is quiet. */
    private void tick() {
        long second = now() / SECOND;
        for (SimulatedMember member : members) {
            if (!member.isIdle()) {
                wake();
            }
        }
        long quietFor = now() - lastActivityAt;
        int interval = quietFor <= SECOND ? 1 : quietFor < 30 * SECOND || operator.seesConcern() ? 5 : 60;
        if (second % interval != 0) {
            return;
        }
        elect();
        for (int i = 0; i < members.size(); i++) {
            SimulatedMember member = members.get(i);
            member.reportWaits();
            member.node.tick();
            if (member.view().isJoined() && operator.isStatusDue(member)) {
                Status status = member.node.status();
                operator.read(member, status);
                member.node.sendAlerts(status);
            }
        }
    }

    // --- members

    SimulatedMember start(Duration clockSkew) {
        SimulatedMember member = new SimulatedMember(this, "n" + ++startedMembers, clockSkew);
        members.add(member);
        vanished.clear();
        store(member.view().self());
        return member;
    }

    /** Replaces all members, one a minute. */
    void deploy(boolean startsFirst, boolean oldestFirst) {
        List<SimulatedMember> old = new ArrayList<>(members);
        if (!oldestFirst) {
            Collections.reverse(old);
        }
        for (int i = 0; i < old.size(); i++) {
            SimulatedMember member = old.get(i);
            after(i * MINUTE + (startsFirst ? 0 : 40 * SECOND), () -> start(Duration.ZERO));
            after(i * MINUTE + (startsFirst ? 20 * SECOND : 0), () -> stop(member));
        }
    }

    private void stop(SimulatedMember member) {
        member.publish(member.view().self().withState(NodeState.DRAINING));
        leaveWhenIdle(member, now() + DRAIN_TIMEOUT);
    }

    private void leaveWhenIdle(SimulatedMember member, long deadline) {
        after(SECOND, () -> {
            if (member.isIdle() || now() >= deadline) {
                end(member);
                remove(member);
            } else {
                leaveWhenIdle(member, deadline);
            }
        });
    }

    void crash(SimulatedMember member) {
        end(member);
        after(SESSION_TIMEOUT, () -> {
            String incarnation = member.view().self().incarnation();
            vanished.add(new HaReport.DepartureInfo(member.id, incarnation, instant(), HaReport.Departure.VANISHED));
            remove(member);
        });
    }

    private void end(SimulatedMember member) {
        members.remove(member);
        operator.forget(member);
        member.stopAttempts(attempt -> true);
        wake();
    }

    private void remove(SimulatedMember member) {
        records.remove(member.id);
        members.forEach(
                other -> other.stopAttempts(attempt -> attempt.callerNode().equals(member.id)));
        updateViews();
    }

    private @Nullable SimulatedMember find(Node node) {
        for (SimulatedMember member : members) {
            if (member.id.equals(node.id())) {
                return member;
            }
        }
        return null;
    }

    boolean isReachable(Node node) {
        return find(node) != null;
    }

    List<HaReport.DepartureInfo> departures() {
        return List.copyOf(vanished);
    }

    // --- the coordination store

    void write(Node record) {
        if (storeDownSince == null) {
            writes += record.state() == NodeState.UP && !standalone ? 1 : 0;
            store(record);
        }
    }

    private void store(Node record) {
        after(RECORD_DELAY, () -> {
            if (isReachable(record)) {
                records.put(record.id(), record);
                updateViews();
            }
        });
    }

    /** Stops the task store. If the database also coordinates the cluster, the nodes notice that later. */
    void stopDatabase() {
        taskStoreOutage = new TaskStoreOutage(instant(), "has not responded for 3s");
        if (coordinatesInDatabase) {
            after(7 * SECOND, () -> storeDownSince = instant());
        }
    }

    void startDatabase() {
        taskStoreOutage = null;
        if (coordinatesInDatabase) {
            after(7 * SECOND, this::restoreStore);
        }
    }

    /** Returns when the lease of the master has ended for lack of the coordination store, or null. */
    @Nullable
    Instant leaseEnd() {
        Instant end = storeDownSince == null ? null : storeDownSince.plusNanos(SESSION_TIMEOUT);
        return end == null || end.isAfter(instant()) ? null : end;
    }

    void restoreStore() {
        storeDownSince = null;
        members.forEach(member -> write(member.view().self()));
    }

    private void updateViews() {
        wake();
        List<Node> all = List.copyOf(records.values());
        members.forEach(member -> member.read(all, master));
    }

    CoordinationStatus coordinationStatus() {
        return new CoordinationStatus(
                storeDownSince == null ? Connectivity.CONNECTED : Connectivity.LOST,
                storeDownSince == null ? START : storeDownSince,
                coordinatesInDatabase ? "jdbc:postgresql://db/shop" : "zk:2181",
                Duration.ofNanos(SESSION_TIMEOUT),
                null);
    }

    boolean isMaster(SimulatedMember member) {
        return storeDownSince == null && master != null && master.nodeId().equals(member.id);
    }

    /** Ends a mastership in one tick, and elects the successor in the next. */
    private void elect() {
        if (storeDownSince != null) {
            return;
        }
        if (master == null) {
            records.values().stream()
                    .filter(node -> node.mayBecomeMaster() && isReachable(node))
                    .min(Comparator.comparing(node -> node.marks().avoidsMastership()))
                    .ifPresent(node -> {
                        master = new Master(node.id(), node.incarnation(), ++epoch, instant(), "elected");
                        operator.onElection();
                        updateViews();
                    });
            return;
        }
        Node record = records.get(master.nodeId());
        if (record == null || !record.mayBecomeMaster() || record.marks().handOver() != null) {
            master = null;
            members.forEach(member ->
                    member.stopAttempts(attempt -> attempt.task().placement().role() == Role.MASTER));
            updateViews();
        }
    }

    // --- work

    Run onStart(SimulatedMember member, Attempt attempt, Run usual) {
        operator.onStart(member, attempt);
        return fault.apply(member, attempt, usual);
    }

    /** Calls or submits the task on any member that is up. A submission is lost while the task store is down. */
    void call(TaskDefinition task, Run run) {
        if (task.isStored()) {
            if (taskStoreOutage == null) {
                claim(task, taskStore.submit(task), 1, run);
            }
            return;
        }
        List<SimulatedMember> callers = members.stream()
                .filter(member -> member.isUp() && member.view().isJoined())
                .toList();
        if (!callers.isEmpty()) {
            SimulatedMember caller = callers.get(random.nextInt(callers.size()));
            caller.dispatcher
                    .call(task, (node, attempt) -> send(caller, node, attempt, run))
                    .thenAccept(succeeded -> {
                        if (!succeeded && members.contains(caller)) {
                            operator.onFailedCall(task);
                        }
                    });
        }
    }

    private CompletableFuture<Outcome> send(SimulatedMember caller, Node node, Attempt attempt, Run run) {
        SimulatedMember target = find(node);
        if (!members.contains(caller)) {
            return CompletableFuture.completedFuture(new Outcome.Cancelled());
        }
        return target == null
                ? CompletableFuture.completedFuture(new Outcome.NotSent("no link"))
                : target.execute(attempt, run).copy();
    }

    private void claim(TaskDefinition task, String id, int number, Run run) {
        List<SimulatedMember> pollers = new ArrayList<>(members);
        Collections.shuffle(pollers, random);
        for (SimulatedMember member : pollers) {
            if (taskStoreOutage == null && member.isUp() && member.hasFreeSlot(task) && mayClaim(member, task)) {
                taskStore.start(id, member.id);
                Attempt attempt =
                        Attempt.ofRun(task, id, number, Partition.CLUSTER, 0, now(), member.id, "", Trace.NONE, 1);
                member.execute(attempt, run).thenAccept(outcome -> {
                    if (outcome instanceof Outcome.Succeeded) {
                        taskStore.succeed(id);
                    } else {
                        retry(attempt, run);
                    }
                });
                return;
            }
        }
        after(SECOND, () -> claim(task, id, number, run));
    }

    private static boolean mayClaim(SimulatedMember member, TaskDefinition task) {
        Node self = member.view().self();
        Verdict verdict = member.node.verdict;
        Verdict.Answer answer =
                verdict.ask(self, task, () -> member.view().members().stream().filter(Node::canReceiveTasks));
        if (answer == Verdict.Answer.TRIAL) {
            verdict.startTrial(self, task);
        }
        return answer != Verdict.Answer.YIELD;
    }

    /** Has the default pauses of {@code RetryPolicy}, whose jitter cannot be seeded. */
    private void retry(Attempt failed, Run run) {
        TaskDefinition task = failed.task();
        if (failed.number() >= task.retry().maxAttempts()) {
            taskStore.fail(failed.taskId());
            return;
        }
        double seconds = Math.min(Math.pow(2, failed.number() - 1.0), 600) * random.nextDouble(0.8, 1.2);
        taskStore.retryAfter(failed.taskId(), Duration.ofNanos((long) (seconds * SECOND)));
        after((long) (seconds * SECOND), () -> claim(task, failed.taskId(), failed.number() + 1, run));
    }

    /** Stands for {@code WorkWatch.status}. */
    @Nullable
    DurableStatus durableStatus() {
        if (taskStoreOutage == null) {
            return DurableStatus.withoutStore(taskStore.longRuns(), taskStore.failures(), List.of());
        }
        return new DurableStatus(
                taskStoreOutage,
                null,
                Map.of(),
                List.of(),
                List.of(),
                List.of(),
                taskStore.failures(),
                List.of(),
                List.of(),
                0,
                0,
                null,
                List.of(),
                Standstill.NONE,
                List.of(),
                List.of(),
                null);
    }
}
