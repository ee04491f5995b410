package org.hatask.internal.health;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.Role;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.RunningAttempts.OpenAttempt;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;

/**
 * Finds the {@code MASTER} tasks whose attempts on this node keep failing or do not return. {@link HandOverCauses} decides whether the
 * master stays. No other node can run these tasks, so a master that they block is an outage, which the status must show at once.
 * Times are monotonic nanoseconds. The monitor of this object guards all state.
 */
public final class MasterTaskWatch {

    /** A call that takes so many times as long as usual for its task is not just a long call. */
    private static final int TIMES_USUAL_DURATION = 10;

    /** So many failures in a row, or hanging calls, are unlikely to be single cases. */
    private static final int MANY = 5;

    /** After this time a call counts as late, unless its task declares a longer time. */
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    /** After this time without a further failure, failures neither count against the node nor block it. */
    private static final Duration RECENT_FOR = Duration.ofMinutes(1);

    /** Keeps the member record small. */
    private static final int MAX_TASKS = 20;

    /** Timeouts that lie closer together can be the end of one peak. */
    private static final Duration SHORTEST_HANG = Duration.ofSeconds(3);

    /** The direct calls of one task that have timed out in a row. */
    private static final class Timeouts {

        /** The ids of the first {@link #MANY} calls. */
        final Set<String> ids = new HashSet<>();

        String how = "";
        long firstAt;
        long lastAt;

        void add(Attempt attempt, long now) {
            firstAt = !ids.isEmpty() && isRecent(now) ? firstAt : now;
            if (ids.size() < MANY) {
                ids.add(attempt.taskId());
            }
            how = FailureStreak.describeTimeouts(attempt.timeout());
            lastAt = now;
        }

        boolean showHang(long now) {
            return ids.size() >= MANY && lastAt - firstAt >= PATIENCE.toNanos() && isRecent(now);
        }

        private boolean isRecent(long now) {
            return now - lastAt < RECENT_FOR.toNanos();
        }
    }

    /** The attempts of one task that have failed since its last success, as evidence against this node. */
    private static final class Streak {

        String how = "";
        long lastAt;

        /** Whether one of the latest timeouts in a row took the whole time. Under overload, attempts lose their time in a queue instead. */
        boolean hangs;

        /** The failures from {@link #evidenceFrom} on. They count against the node until any {@code MASTER} task succeeds. */
        int evidence;

        long evidenceFrom;

        void add(String newHow, boolean isTimeout, boolean ranWholeTimeout, long now) {
            boolean isHang = isTimeout && (hangs || ranWholeTimeout);
            boolean isFromEarlierMastership = evidence >= MANY && !isRecent(now);
            if (evidence == 0 || isHang != hangs || isFromEarlierMastership) {
                evidence = 0;
                evidenceFrom = now;
            }
            evidence++;
            how = newHow;
            hangs = isHang;
            lastAt = now;
        }

        boolean isRecent(long now) {
            return now - lastAt < RECENT_FOR.toNanos();
        }
    }

    private final Map<String, Streak> streaks = new HashMap<>();
    private final Map<String, Timeouts> timeouts = new HashMap<>();
    private final Function<String, @Nullable Duration> usualDuration;
    private @Nullable Long lastSuccessAt;

    /** @param usualDuration returns how long the recent successes of a task took on this node, or null if there are none */
    public MasterTaskWatch(Function<String, @Nullable Duration> usualDuration) {
        this.usualDuration = usualDuration;
    }

    /** Adds the outcome of an attempt of any kind that this node has executed. */
    public void recordRun(Attempt attempt, Outcome outcome, long tookNanos, long now) {
        TaskDefinition task = attempt.task();
        if (task.placement().role() != Role.MASTER) {
            return;
        }
        synchronized (this) {
            // A pattern switch would first be linked here, before a new master sends its first response.
            if (outcome instanceof Outcome.Succeeded) {
                streaks.remove(task.name());
                timeouts.remove(task.name());
                streaks.values().forEach(streak -> streak.evidence = 0);
                lastSuccessAt = now;
            } else if (outcome instanceof Outcome.Failed failed && FailureStreak.isEvidence(failed)) {
                streak(task).add(FailureStreak.describe(failed), false, false, now);
                timeouts.remove(task.name());
            } else if (outcome instanceof Outcome.Unknown unknown && unknown.timedOut()) {
                String how = FailureStreak.describeTimeouts(attempt.timeout());
                streak(task).add(how, true, FailureStreak.ranWholeTimeout(attempt.timeout(), tookNanos), now);
                if (!task.isStored()) {
                    timeouts.computeIfAbsent(task.name(), name -> new Timeouts())
                            .add(attempt, now);
                }
            }
        }
    }

    private Streak streak(TaskDefinition task) {
        return streaks.computeIfAbsent(task.name(), name -> new Streak());
    }

    /** Returns whether many attempts of any tasks have recently failed, and none has succeeded since. */
    synchronized boolean keepsFailing(long now) {
        int failures = streaks.values().stream()
                .filter(streak -> streak.isRecent(now))
                .mapToInt(streak -> streak.evidence)
                .sum();
        return failures >= MANY;
    }

    /**
     * Returns how each task fails that keeps timing out while no task succeeds.
     *
     * @param known the tasks that stay in the result even if another task has succeeded
     */
    synchronized Map<String, String> hangingTasks(Set<String> known, long now) {
        Map<String, String> hanging = new TreeMap<>();
        streaks.forEach((task, streak) -> {
            boolean isLong = streak.evidence >= MANY && streak.lastAt - streak.evidenceFrom >= SHORTEST_HANG.toNanos();
            if (streak.hangs && streak.isRecent(now) && (isLong || known.contains(task))) {
                hanging.put(task, streak.how);
            }
        });
        return hanging;
    }

    /** Returns whether the attempt runs within its timeout, and its task does not hang. */
    synchronized boolean maySucceed(OpenAttempt attempt, long now) {
        Streak streak = streaks.get(attempt.task().name());
        return !attempt.runningFor().isZero()
                && attempt.age().compareTo(attempt.timeout()) < 0
                && (streak == null || !streak.hangs || !streak.isRecent(now));
    }

    /** Returns how each task hangs that blocks this master: many of its calls time out or do not return, and no task succeeds. */
    public synchronized Map<String, String> blockingTasks(List<OpenAttempt> attempts, long now) {
        if (lastSuccessAt != null && now - lastSuccessAt < PATIENCE.toNanos()) {
            return Map.of();
        }
        TreeMap<String, String> blocking = new TreeMap<>();
        timeouts.forEach((task, calls) -> {
            if (calls.showHang(now)) {
                blocking.put(task, calls.how);
            }
        });
        // The calls in the queue count too, because they may wait behind one hanging call of their key.
        // Stored tasks are often long, so the status compares them with their earlier runs instead.
        List<OpenAttempt> late = attempts.stream()
                .filter(attempt -> !attempt.task().isStored())
                .filter(attempt -> attempt.age().compareTo(allowedTime(attempt.task())) >= 0)
                .toList();
        Set<TaskDefinition> hanging =
                late.stream().filter(this::hangs).map(OpenAttempt::task).collect(Collectors.toSet());
        if (late.stream().map(OpenAttempt::task).filter(hanging::contains).count() >= MANY) {
            hanging.forEach(task -> blocking.putIfAbsent(
                    task.name(), "has not returned for more than " + Durations.format(allowedTime(task))));
        }
        while (blocking.size() > MAX_TASKS) {
            blocking.pollLastEntry();
        }
        return blocking;
    }

    /** Returns whether the attempt runs longer than its task declares, or far longer than usual. */
    private boolean hangs(OpenAttempt attempt) {
        TaskDefinition task = attempt.task();
        Duration declared = Durations.min(attempt.timeout(), task.stored().slowAfter());
        Duration usual = usualDuration.apply(task.name());
        Duration limit = usual == null ? declared : Durations.min(declared, usual.multipliedBy(TIMES_USUAL_DURATION));
        return attempt.runningFor().compareTo(Durations.max(limit, allowedTime(task))) >= 0;
    }

    private static Duration allowedTime(TaskDefinition task) {
        Duration declaredTimeout = task.stored().timeout();
        Duration longTimeout = declaredTimeout.compareTo(TaskDefinition.LONG_TIMEOUT) >= 0 ? declaredTimeout : PATIENCE;
        // An ordered task never counts as slow, so it has only its declared value.
        return Stream.of(longTimeout, task.direct().slowAfter(), task.stored().slowAfter())
                .filter(time -> !time.equals(TaskDefinition.NO_LIMIT))
                .reduce(PATIENCE, Durations::max);
    }
}
