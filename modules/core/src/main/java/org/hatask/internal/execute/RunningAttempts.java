package org.hatask.internal.execute;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BinaryOperator;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.hatask.TaskContext;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.RecentDurations;
import org.hatask.internal.attempt.Refusal;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.StopState.StopCause;
import org.hatask.internal.execute.pool.ThreadActivity;
import org.hatask.internal.text.Durations;
import org.hatask.internal.text.LogThrottle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the attempts that are queued or running on this node, stops them, and describes them for reports. Also keeps the durations of
 * the recent successes. Thread-safe.
 */
public final class RunningAttempts {

    private static final Logger log = LoggerFactory.getLogger(RunningAttempts.class);
    private static final int DURATIONS_KEPT = 64;

    /** Limits how much later endless loops are found, however many of them share a processor. */
    private static final int MOST_SHARERS = 8;

    private static final Comparator<RunningAttempt> OLDEST_FIRST =
            (a, b) -> Long.signum(a.acceptedNanos() - b.acceptedNanos());

    private final Set<RunningAttempt> runningAttempts = ConcurrentHashMap.newKeySet();

    /** The same attempts by task id, so that cancelling a large fan-out needs no scan for each call. The lists are immutable. */
    private final Map<String, List<RunningAttempt>> attemptsById = new ConcurrentHashMap<>();

    private final LogThrottle<String> stackThrottle = new LogThrottle<>(Duration.ofSeconds(10));
    private final LogThrottle<String> reportThrottle = new LogThrottle<>(Duration.ofMinutes(10));
    private final Map<String, RecentDurations> durations = new ConcurrentHashMap<>();
    private final Map<String, Long> failures = new ConcurrentHashMap<>();
    private final Map<String, Interruptions> interruptions = new ConcurrentHashMap<>();
    private final LongSupplier nanoTime;

    /** How many overdue attempts have shared a processor. Falls only when none computes, because the last of them has waited too. */
    private final AtomicInteger sharersOfProcessor = new AtomicInteger(1);

    public RunningAttempts(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Sets the interrupt flag again if the current thread runs the method of a stopped attempt. */
    public static void restoreInterrupt() {
        if (TaskContext.find().orElse(null) instanceof RunningAttempt attempt) {
            attempt.stopState().restoreInterrupt();
        }
    }

    /** Works like {@link TaskContext#taskId()}, but returns the id of the run's first task for a task with {@code bulk}. */
    public static String idOf(TaskContext context) {
        return context instanceof RunningAttempt attempt ? attempt.details().taskId() : context.taskId();
    }

    /** Returns the live set, which the caller must not change. */
    Set<RunningAttempt> all() {
        return runningAttempts;
    }

    void add(RunningAttempt runningAttempt) {
        attemptsById.merge(
                runningAttempt.details().taskId(),
                List.of(runningAttempt),
                (old, added) -> Stream.concat(old.stream(), added.stream()).toList());
        runningAttempts.add(runningAttempt);
    }

    /** Removes the attempt, and then publishes its outcome. */
    void finish(RunningAttempt runningAttempt, Outcome outcome) {
        runningAttempts.remove(runningAttempt);
        attemptsById.computeIfPresent(runningAttempt.details().taskId(), (id, old) -> {
            List<RunningAttempt> rest = new ArrayList<>(old);
            rest.remove(runningAttempt);
            return rest.isEmpty() ? null : rest;
        });
        runningAttempt.complete(outcome);
    }

    void recordSuccess(String taskName, long tookNanos) {
        durations
                .computeIfAbsent(taskName, name -> new RecentDurations(DURATIONS_KEPT))
                .add(tookNanos);
    }

    void recordFailure(String taskName) {
        failures.merge(taskName, 1L, Long::sum);
    }

    void recordInterruption(Attempt attempt, Instant now) {
        interruptions.merge(
                attempt.task().name(),
                new Interruptions(attempt.tasks(), now.toEpochMilli()),
                (earlier, added) -> new Interruptions(earlier.count() + added.count(), added.lastMillis()));
    }

    /** Returns by task name how often a hand-over or the loss of a mastership has interrupted a running task on this node. */
    public Map<String, Interruptions> interruptions() {
        return Map.copyOf(interruptions);
    }

    /**
     * The interruptions of one task name. Nodes exchange this record as JSON.
     *
     * @param lastMillis the time of the latest interruption, in milliseconds since 1970
     */
    public record Interruptions(int count, long lastMillis) {}

    /** Returns how often the task has thrown an exception or timed out on this node. */
    public long failureCount(String taskName) {
        return failures.getOrDefault(taskName, 0L);
    }

    /** Returns the median duration of the task's recent successful attempts on this node, or null if there are none. */
    public @Nullable Duration usualDuration(String taskName) {
        RecentDurations recentDurations = durations.get(taskName);
        return recentDurations == null ? null : recentDurations.percentile(50);
    }

    /** Returns how often the task has succeeded on this node. */
    public long successCount(String taskName) {
        RecentDurations recentDurations = durations.get(taskName);
        return recentDurations == null ? 0 : recentDurations.count();
    }

    void finishWithoutRunning(RunningAttempt runningAttempt, Outcome outcome) {
        runningAttempt.stopState().detachThread();
        finish(runningAttempt, outcome);
    }

    // --- stopping

    /** Stops an attempt after its deadline. The watchdog and a local caller both do so, and only the first of them logs the timeout. */
    void stopIfOverdue(RunningAttempt runningAttempt, long now) {
        if (!runningAttempt.isOverdue(now)) {
            return;
        }
        String stack =
                runningAttempt.stopState().stopWithStack(StopCause.TIMED_OUT, () -> mayReadStack(runningAttempt));
        boolean stoppedFirst = stack != null;
        if (stoppedFirst) {
            Attempt attempt = runningAttempt.details();
            runningAttempt
                    .logContext()
                    .run(() -> log.warn(
                            "Task {} exceeded {}; interrupting it."
                                    + " If the task needs more time, raise {} in @HaTask or under ha.tasks{}",
                            attempt,
                            attempt.deadlineText(),
                            attempt.inheritsDeadline() ? "the timeout of the calling task" : "its timeout",
                            stack));
        }
    }

    /** Stops a running or queued attempt that its caller has cancelled. Does nothing if there is no such attempt. */
    public void cancel(String taskId, int attemptNumber, String reason) {
        stop(taskId, attemptNumber, StopCause.CALLER_GAVE_UP, reason);
    }

    /** Stops the attempt of a stored task whose claim this node has lost or gives up. Does nothing if there is no such attempt. */
    public void interrupt(String taskId, int attemptNumber, String reason) {
        stop(taskId, attemptNumber, StopCause.CLAIM_ENDED, reason);
    }

    private void stop(String taskId, int attemptNumber, StopCause cause, String reason) {
        find(taskId, attemptNumber).forEach(runningAttempt -> stopAndLog(runningAttempt, cause, reason));
    }

    private Stream<RunningAttempt> find(String taskId, int attemptNumber) {
        return attemptsById.getOrDefault(taskId, List.of()).stream()
                .filter(runningAttempt -> runningAttempt.attempt() == attemptNumber);
    }

    /** Refuses an attempt that its caller wants back. Does nothing unless the attempt still waits for a slot. */
    public void handBack(String taskId, int attemptNumber) {
        find(taskId, attemptNumber).forEach(this::handBack);
    }

    void handBack(RunningAttempt runningAttempt) {
        if (runningAttempt.tryLeaveQueue()) {
            finishWithoutRunning(
                    runningAttempt, new Outcome.Refused(Refusal.HANDED_BACK, "other calls held all slots of the node"));
        }
    }

    /**
     * Stops the attempt, and logs its stack if most of its time is over. The timeout of a remote or nested call
     * expires at the caller first, and then reaches the attempt as a cancellation.
     */
    void stopAndLog(RunningAttempt runningAttempt, StopCause cause, String reason) {
        boolean isLate = runningAttempt.runningFor().compareTo(runningAttempt.remaining()) > 0;
        String stack = runningAttempt.stopState().stopWithStack(cause, () -> isLate && mayReadStack(runningAttempt));
        boolean stoppedFirst = stack != null;
        if (stoppedFirst && (isLate || runningAttempt.isDurable())) {
            log.info(
                    "Interrupting task {} after {}: {}{}",
                    runningAttempt.details(),
                    Durations.format(runningAttempt.runningFor()),
                    reason,
                    stack);
        } else {
            log.debug("Cancelling task {}: {}", runningAttempt.details(), reason);
        }
    }

    /** Reading a stack can pause all threads. In an overload, a pause for each timeout would delay heartbeats and leases. */
    private boolean mayReadStack(RunningAttempt attempt) {
        return stackThrottle.allows(attempt.task(), "stack", nanoTime.getAsLong());
    }

    /**
     * Stops the running and queued attempts of a caller that has left the cluster. Unlike after {@link #cancel}, the
     * outcome is not {@link Outcome.Cancelled}: the caller has not cancelled anything, and may return to query the
     * outcome.
     *
     * @param ofCaller selects the attempts of that caller
     */
    public void stopForDepartedCaller(Predicate<Attempt> ofCaller) {
        List<RunningAttempt> orphans = runningAttempts.stream()
                .filter(runningAttempt -> ofCaller.test(runningAttempt.details()))
                .toList();
        // Stop the queued attempts first. Otherwise they would start in the slots that the running attempts free.
        orphans.stream()
                .filter(runningAttempt -> runningAttempt.runningFor().isZero())
                .forEach(RunningAttempts::stopOrphan);
        orphans.forEach(RunningAttempts::stopOrphan);
    }

    private static void stopOrphan(RunningAttempt runningAttempt) {
        boolean wasRunning =
                !runningAttempt.isCancelled() && runningAttempt.stopState().hasStarted();
        runningAttempt.stopState().stop(StopCause.CALLER_GONE); // First, because an appender may block.
        if (wasRunning) {
            Attempt attempt = runningAttempt.details();
            log.info(
                    "Interrupting task {}, because the calling node {} has left the cluster",
                    attempt,
                    attempt.callerNode());
        }
    }

    void stopMasterTasks(Partition partition, long epoch) {
        List<RunningAttempt> ended = runningAttempts.stream()
                .filter(attempt ->
                        attempt.isForMasterOf(partition) && attempt.details().epoch() == epoch)
                .toList();
        // All attempts stop before the first log line, because an appender may block.
        ended.forEach(attempt -> attempt.stopState().stop(StopCause.MASTERSHIP_LOST));
        ended.stream()
                .filter(attempt -> attempt.stopState().hasStarted())
                .forEach(attempt -> log.warn(
                        "Interrupting task {}, because the mastership of {} in epoch {} has ended."
                                + " The task's retry and onNodeLoss settings decide whether it runs again",
                        attempt.details(),
                        partition,
                        epoch));
    }

    // --- reports

    /** Returns the sorted names of the tasks whose method still runs this long after a stop, and logs where the oldest thread of each is. */
    public List<String> reportIgnoredStops(Duration atLeast) {
        Map<String, RunningAttempt> oldest = new TreeMap<>();
        runningAttempts.stream()
                .filter(attempt ->
                        attempt.stopState().hasStarted() && attempt.stopState().wasStoppedBefore(atLeast))
                .forEach(attempt -> oldest.merge(attempt.task(), attempt, BinaryOperator.minBy(OLDEST_FIRST)));
        oldest.values()
                .forEach(attempt -> logStack(
                        attempt, "ignores its interrupt, and keeps its slot. End its wait, or restart the node"));
        return List.copyOf(oldest.keySet());
    }

    /**
     * Logs where the thread of a long run is. Does nothing if the run is not on this node.
     *
     * @param taskId null for the oldest attempt of the task
     */
    public void reportLongRun(String task, @Nullable String taskId) {
        runningAttempts.stream()
                .filter(attempt -> attempt.task().equals(task)
                        && (taskId == null || attempt.details().taskId().equals(taskId)))
                .min(OLDEST_FIRST)
                .ifPresent(attempt ->
                        logStack(attempt, "takes unusually long. If that is normal, set the task's slowAfter"));
    }

    private void logStack(RunningAttempt attempt, String problem) {
        if (reportThrottle.allows(
                attempt.task() + " " + problem, attempt.details().taskId(), nanoTime.getAsLong())) {
            log.warn(
                    "Task {} {}{}",
                    attempt.details(),
                    problem,
                    attempt.stopState().describeStack());
        }
    }

    // --- queries

    /**
     * Returns the attempts whose method still runs at least this long after its timeout. While more of them compute than there are
     * processors, their time passes more slowly, because they may only need their turn.
     */
    public List<Overrun> overruns(Duration atLeast) {
        List<Overrun> found = new ArrayList<>();
        List<Overrun> computing = new ArrayList<>();
        long now = nanoTime.getAsLong();
        for (RunningAttempt runningAttempt : runningAttempts) {
            Attempt attempt = runningAttempt.details();
            Duration runningFor = runningAttempt.runningFor();
            // The deadline of a nested call may be earlier than the task's timeout, and a scheduled run may have none.
            Duration excess = Duration.ofNanos(Math.min(
                    now - attempt.deadlineNanos(),
                    runningFor.minus(attempt.timeout()).toNanos()));
            if (excess.compareTo(atLeast) >= 0) {
                Thread thread = runningAttempt.stopState().thread();
                boolean computes = thread != null && ThreadActivity.computes(thread);
                (computes ? computing : found).add(new Overrun(attempt, runningFor, excess));
            }
        }
        int perProcessor = computing.size() / Runtime.getRuntime().availableProcessors();
        int sharers = sharersOfProcessor.updateAndGet(
                before -> computing.isEmpty() ? 1 : Math.clamp(perProcessor, before, MOST_SHARERS));
        computing.stream()
                .map(each -> new Overrun(
                        each.attempt(), each.runningFor(), each.excess().dividedBy(sharers)))
                .filter(each -> each.excess().compareTo(atLeast) >= 0)
                .forEach(found::add);
        return found;
    }

    /**
     * An attempt that is still running after its timeout.
     *
     * @param runningFor the time since the method was called
     * @param excess the time since the timeout
     */
    public record Overrun(Attempt attempt, Duration runningFor, Duration excess) {}

    /** Returns the attempts that are queued, or whose method or future is running. */
    public List<Attempt> unfinished() {
        return runningAttempts.stream().map(RunningAttempt::details).toList();
    }

    /** Returns the attempts whose method or future is running. */
    public List<StartedAttempt> started() {
        return runningAttempts.stream()
                .filter(attempt -> attempt.stopState().hasStarted())
                .map(attempt -> new StartedAttempt(attempt.details(), attempt.runningFor(), attempt.withoutProgress()))
                .toList();
    }

    /**
     * An attempt whose method or future is running.
     *
     * @param runningFor the time since the method was called
     * @param withoutProgress the time since then, or since the latest progress, checkpoint or step
     */
    public record StartedAttempt(Attempt attempt, Duration runningFor, Duration withoutProgress) {}

    /** Returns the attempts of {@code MASTER} tasks that are running or queued. */
    public List<OpenAttempt> openMasterAttempts() {
        return runningAttempts.stream()
                .filter(RunningAttempt::isForMaster)
                .map(OpenAttempt::of)
                .toList();
    }

    /** Returns the attempts of direct calls that are running or queued. */
    public List<OpenAttempt> openCalls() {
        return runningAttempts.stream()
                .filter(attempt -> !attempt.isDurable())
                .map(OpenAttempt::of)
                .toList();
    }

    /**
     * An attempt that has not finished.
     *
     * @param timeout the {@link Attempt#timeout}
     * @param age the time since this node received the attempt
     * @param runningFor the time since the method was called; zero while the attempt is queued
     */
    public record OpenAttempt(TaskDefinition task, Duration timeout, Duration age, Duration runningFor) {

        static OpenAttempt of(RunningAttempt attempt) {
            return new OpenAttempt(
                    attempt.details().task(), attempt.details().timeout(), attempt.age(), attempt.runningFor());
        }
    }

    /** Returns whether the method of this attempt is inside {@link System#exit}. */
    @SuppressWarnings("ReferenceEquality") // Each attempt is one object.
    public boolean isExitingJvm(Attempt attempt) {
        return runningAttempts.stream()
                .filter(runningAttempt -> runningAttempt.details() == attempt)
                .flatMap(runningAttempt ->
                        Stream.ofNullable(runningAttempt.stopState().thread()))
                .flatMap(thread -> Stream.of(thread.getStackTrace()))
                .anyMatch(frame -> frame.getClassName().equals(Runtime.class.getName())
                        && frame.getMethodName().equals("exit"));
    }

    /** Returns whether a {@code MASTER} attempt of the partition is at least as old as the limit. */
    public boolean runsLongMasterTask(Partition partition, Duration limit) {
        return runningAttempts.stream()
                .filter(runningAttempt -> runningAttempt.isForMasterOf(partition)
                        && !runningAttempt.stopState().ignoresStop(Drain.STOP_WAIT))
                .anyMatch(runningAttempt -> runningAttempt.age().compareTo(limit) >= 0);
    }

    /** Returns at most this number of the oldest running and queued attempts, oldest first. */
    public List<AttemptSummary> oldest(int limit) {
        Queue<RunningAttempt> youngestFirst = new PriorityQueue<>(OLDEST_FIRST.reversed());
        for (RunningAttempt runningAttempt : runningAttempts) {
            youngestFirst.add(runningAttempt);
            if (youngestFirst.size() > limit) {
                youngestFirst.remove();
            }
        }
        return youngestFirst.stream()
                .map(runningAttempt -> new AttemptSummary(
                        runningAttempt.task(), runningAttempt.details().taskId(), runningAttempt.age()))
                .sorted(Comparator.comparing(AttemptSummary::age).reversed())
                .toList();
    }

    /**
     * A running or queued attempt, for reports.
     *
     * @param task the name of the task
     * @param taskId the id of the call
     * @param age the time since this node received the attempt
     */
    public record AttemptSummary(String task, String taskId, Duration age) {}
}
