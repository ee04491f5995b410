package org.hatask.internal.actuator.alert;

import static org.hatask.internal.cluster.NodeBuilder.aNode;
import static org.hatask.internal.dispatch.SimulatedClock.MILLI;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.hatask.HaTask;
import org.hatask.Role;
import org.hatask.internal.actuator.alert.SimulatedCluster.Run;
import org.hatask.internal.actuator.report.HaReport;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.RecentDurations;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.attempt.SlotListener;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.dispatch.SimulatedDispatcher;
import org.hatask.internal.execute.RunningAttempts.OpenAttempt;
import org.hatask.internal.execute.RunningAttempts.Overrun;
import org.jspecify.annotations.Nullable;

/** Models one process of a {@link SimulatedCluster}: its clock, its view and its executor. Its {@link SimulatedNode} has the real parts. */
final class SimulatedMember {

    /** The threads for a task that declares no slots. */
    private static final int THREADS = 200;

    private static final Outcome TIMED_OUT = new Outcome.Unknown("timed out", true);
    private static final Outcome LOST = new Outcome.Unknown("lost", false);

    /** An attempt that waits or runs on this node. */
    final class Job {

        final Attempt attempt;
        private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();
        private final long acceptedAt = cluster.now();
        private Run run;
        private @Nullable Long startedAt;
        private @Nullable Long stoppedAt;

        private Job(Attempt attempt, Run run) {
            this.attempt = attempt;
            this.run = run;
        }

        OpenAttempt times() {
            return new OpenAttempt(
                    attempt.task(), attempt.timeout(), Duration.ofNanos(cluster.now() - acceptedAt), runningFor());
        }

        Duration runningFor() {
            return Duration.ofNanos(startedAt == null ? 0 : cluster.now() - startedAt);
        }
    }

    /** The attempts of one task. */
    private static final class Slots {

        final int count;
        final Set<Job> running = new LinkedHashSet<>();
        final Deque<Job> waiting = new ArrayDeque<>();
        final RecentDurations durations = new RecentDurations(64);

        Slots(int count) {
            this.count = count;
        }

        boolean areFull() {
            return running.size() >= count;
        }
    }

    final String id;
    final Clock clock;
    final SimulatedNode node;
    final SimulatedDispatcher dispatcher;

    /** Why the application refuses traffic, or null. */
    @Nullable
    String unreadiness;

    private final SimulatedCluster cluster;
    private final Map<String, Slots> slotsByTask = new LinkedHashMap<>();
    private ClusterView view;

    SimulatedMember(SimulatedCluster cluster, String id, Duration clockSkew) {
        this.cluster = cluster;
        this.id = id;
        clock = new Clock() {
            @Override
            public Instant instant() {
                return cluster.instant().plus(clockSkew);
            }

            @Override
            public ZoneId getZone() {
                return ZoneOffset.UTC;
            }

            @Override
            public Clock withZone(ZoneId zone) {
                throw new UnsupportedOperationException();
            }
        };
        Map<String, Integer> declared = new HashMap<>();
        for (TaskDefinition task : cluster.tasks.all()) {
            int slots = task.signature().method().getAnnotation(HaTask.class).slots();
            slotsByTask.put(task.name(), new Slots(slots == 0 ? THREADS : slots));
            if (slots > 0) {
                declared.put(task.name(), slots);
            }
        }
        Node self = aNode(id, id + "-a").startedAt(clock.instant()).build().withSlots(declared);
        view = newView(self, List.of(), null, null);
        node = new SimulatedNode(cluster, this);
        dispatcher = new SimulatedDispatcher(cluster, this::view, node.verdict, node.health);
    }

    // --- the view

    /** Returns the view. Its {@code self} is current, and its members are as late as the store. */
    ClusterView view() {
        return view;
    }

    boolean isUp() {
        return view.self().state() == NodeState.UP;
    }

    /** Changes the record of this node, and writes it to the store. */
    void publish(Node self) {
        setView(newView(self, view.members(), view.master(), view.masterlessSince()));
        cluster.write(self);
    }

    void read(List<Node> members, @Nullable Master master) {
        Instant masterlessSince = view.masterlessSince() == null ? clock.instant() : view.masterlessSince();
        setView(newView(view.self(), members, master, master == null ? masterlessSince : null));
        dispatcher.forgetDepartedNodes();
    }

    private void setView(ClusterView next) {
        ClusterView before = view;
        view = next;
        before.changed().complete(null);
    }

    private ClusterView newView(Node self, List<Node> members, @Nullable Master master, @Nullable Instant masterless) {
        return new ClusterView(
                self,
                members,
                master,
                null,
                masterless,
                cluster.epoch,
                OperatorCommands.NONE,
                Assignment.NONE,
                new CompletableFuture<>());
    }

    // --- the executor

    boolean hasFreeSlot(TaskDefinition task) {
        return !slotsByTask.get(task.name()).areFull();
    }

    CompletableFuture<Outcome> execute(Attempt attempt, Run run) {
        if (attempt.task().placement().role() == Role.MASTER && !cluster.isMaster(this)) {
            return CompletableFuture.completedFuture(new Outcome.Refused(Refusal.NOT_MASTER, "not master"));
        }
        if (!isUp()) {
            return CompletableFuture.completedFuture(new Outcome.Refused(Refusal.DRAINING, "stopping"));
        }
        Job job = new Job(attempt, run);
        slotsOf(job).waiting.add(job);
        if (!attempt.timeout().equals(TaskDefinition.NO_LIMIT)) {
            cluster.after(attempt.deadlineNanos() - cluster.now(), () -> stop(job, TIMED_OUT));
        }
        startJobs(slotsOf(job));
        return job.outcome;
    }

    private Slots slotsOf(Job job) {
        return slotsByTask.get(job.attempt.task().name());
    }

    private void startJobs(Slots slots) {
        while (!slots.areFull() && !slots.waiting.isEmpty()) {
            Job job = slots.waiting.remove();
            slots.running.add(job);
            job.startedAt = cluster.now();
            job.run = cluster.onStart(this, job.attempt, job.run);
            Throwable error = job.run.error();
            Outcome outcome = error == null ? new Outcome.Succeeded(null) : Outcome.Failed.of(error);
            cluster.after(Math.max(MILLI, job.run.nanos()), () -> finish(job, job.outcome.getNow(outcome)));
        }
    }

    private void stop(Job job, Outcome outcome) {
        job.outcome.complete(outcome);
        if (job.startedAt == null) {
            slotsOf(job).waiting.remove(job);
        } else if (!job.run.ignoresInterrupt()) {
            finish(job, outcome);
        } else if (job.stoppedAt == null) {
            job.stoppedAt = cluster.now();
        }
    }

    private void finish(Job job, Outcome outcome) {
        Slots slots = slotsOf(job);
        if (!slots.running.remove(job)) {
            return;
        }
        long took = job.runningFor().toNanos();
        if (outcome instanceof Outcome.Succeeded) {
            slots.durations.add(took);
        }
        node.recordRun(job.attempt, outcome, took);
        if (!job.attempt.task().isStored()) {
            node.calls.record(job.times(), outcome, cluster.now());
        }
        cluster.wake();
        job.outcome.complete(outcome);
        startJobs(slots);
    }

    /** Interrupts these attempts. The waiting ones go first, so that they do not start in the free slots. */
    void stopAttempts(Predicate<Attempt> selection) {
        jobs().filter(job -> selection.test(job.attempt)).toList().forEach(job -> stop(job, LOST));
    }

    /** Offers each caller to take a waiting attempt back. */
    void reportWaits() {
        for (Slots slots : slotsByTask.values()) {
            for (Job job : List.copyOf(slots.waiting)) {
                SlotListener listener = job.attempt.slotListener();
                if (listener != null && listener.onWaiting()) {
                    stop(job, new Outcome.Refused(Refusal.HANDED_BACK, "handed back"));
                }
            }
        }
    }

    private Stream<Job> jobs() {
        return slotsByTask.values().stream()
                .flatMap(slots -> Stream.concat(slots.waiting.stream(), slots.running.stream()));
    }

    /** Returns the attempts whose method runs, also after an interrupt. */
    List<Job> running() {
        List<Job> running = new ArrayList<>();
        slotsByTask.values().forEach(slots -> running.addAll(slots.running));
        return running;
    }

    boolean isIdle() {
        for (Slots slots : slotsByTask.values()) {
            if (!slots.running.isEmpty()) {
                return false;
            }
        }
        return true;
    }

    List<Overrun> overruns(Duration atLeast) {
        return running().stream()
                .filter(job -> job.stoppedAt != null)
                .map(job -> new Overrun(
                        job.attempt, job.runningFor(), job.runningFor().minus(job.attempt.timeout())))
                .filter(overrun -> overrun.excess().compareTo(atLeast) >= 0)
                .toList();
    }

    List<String> ignoredStops(long atLeast) {
        return running().stream()
                .filter(job -> job.stoppedAt != null && cluster.now() - job.stoppedAt >= atLeast)
                .map(job -> job.attempt.task().name())
                .distinct()
                .toList();
    }

    List<OpenAttempt> openMasterAttempts() {
        return isIdle()
                ? List.of()
                : jobs().filter(job -> job.attempt.task().placement().role() == Role.MASTER)
                        .map(Job::times)
                        .toList();
    }

    List<OpenAttempt> openCalls() {
        return isIdle()
                ? List.of()
                : jobs().filter(job -> !job.attempt.task().isStored())
                        .map(Job::times)
                        .toList();
    }

    @Nullable
    Duration usualDuration(String task) {
        return slotsByTask.get(task).durations.percentile(50);
    }

    List<String> overloadedTasks() {
        return tasksWhere(slots -> !slots.waiting.isEmpty());
    }

    List<String> fullTasks() {
        return tasksWhere(Slots::areFull);
    }

    private List<String> tasksWhere(Predicate<Slots> condition) {
        List<String> tasks = new ArrayList<>();
        slotsByTask.forEach((task, slots) -> {
            if (condition.test(slots)) {
                tasks.add(task);
            }
        });
        return tasks;
    }

    // --- facts for the status

    HaReport.OwnNode ownNode() {
        Node self = view.self();
        return new HaReport.OwnNode(
                id, self.incarnation(), roleOf(self), self.state().name(), self.uri(), self.startedAt(), 0, false);
    }

    HaReport.@Nullable MasterInfo masterInfo() {
        Master master = view.master();
        return master == null
                ? null
                : new HaReport.MasterInfo(
                        master.nodeId(), master.incarnation(), master.epoch(), master.since(), master.cause());
    }

    HaReport.@Nullable Masterless masterless() {
        Instant since = cluster.leaseEnd() != null ? cluster.leaseEnd() : view.masterlessSince();
        return since == null ? null : new HaReport.Masterless(since, null, null);
    }

    HaReport.MemberInfo memberInfo(Node member, HaReport.HealthInfo health) {
        return new HaReport.MemberInfo(
                member.id(),
                member.incarnation(),
                member.version(),
                member.uri(),
                member.startedAt(),
                roleOf(member),
                Map.of(),
                member.state().name(),
                null,
                false,
                null,
                health,
                member.masterEligible(),
                member.acceptsTasks(),
                member.isClient(),
                member.links(),
                null,
                member.weight(),
                null,
                Set.of(),
                null,
                null,
                null,
                null,
                null,
                null);
    }

    private HaReport.NodeRole roleOf(Node member) {
        return HaReport.NodeRole.of(member, view.isMaster(member));
    }
}
