package org.hatask.internal.health;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.hatask.internal.cluster.WorkMarks;
import org.hatask.internal.cluster.WorkMarks.Throwing;
import org.hatask.internal.execute.Attempt;
import org.hatask.internal.execute.Outcome;

/**
 * Collects this node's part of the evidence that a task throws wherever it runs. A node publishes the first attempts that have thrown since
 * the task's last success. A member on which the task has succeeded since then publishes that, and the first node discards its evidence.
 * So successes alone cause no write of a member record. Times are monotonic nanoseconds. The monitor of this object guards all state.
 */
public final class ThrowingTasks {

    /** Most exceptions are followed by a success within this time, and then need no write. */
    private static final Duration PUBLISHED_AFTER = Duration.ofSeconds(10);

    private static final Duration PATIENCE = Duration.ofMinutes(1);

    /** Keeps the member record small. */
    private static final int MAX_TASKS = 20;

    private static final class Streak {
        final String how;
        final Instant since;
        final long firstAt;
        final Set<Integer> calls = new TreeSet<>();
        long lastAt;

        Streak(String how, Instant since, long firstAt) {
            this.how = how;
            this.since = since;
            this.firstAt = firstAt;
        }
    }

    private final Map<String, Streak> streaks = new TreeMap<>();
    private final Map<String, Long> lastSuccesses = new HashMap<>();
    private final InstantSource clock;

    public ThrowingTasks(InstantSource clock) {
        this.clock = clock;
    }

    /** Adds the outcome of an attempt of any kind that this node has executed. */
    public synchronized void recordRun(Attempt attempt, Outcome outcome, long now) {
        String task = attempt.task().name();
        if (outcome instanceof Outcome.Succeeded) {
            streaks.remove(task);
            lastSuccesses.put(task, now);
        } else if (attempt.number() == 1
                && outcome instanceof Outcome.Failed failed
                && FailureStreak.isEvidence(failed)
                && !MasterTaskWatch.isRejectedRequest(attempt.task(), failed.error())) {
            Streak streak = streaks.computeIfAbsent(
                    task, name -> new Streak(FailureStreak.describe(failed), clock.instant(), now));
            streak.lastAt = now;
            if (streak.calls.size() < WorkMarks.MANY_CALLS) {
                streak.calls.add(attempt.taskId().hashCode());
            }
        }
    }

    /**
     * Returns the current marks of this node.
     *
     * @param others the marks of the other members
     * @param notStopping see {@link WorkMarks#notStopping}
     */
    public synchronized WorkMarks next(List<WorkMarks> others, List<String> notStopping, long now) {
        streaks.entrySet().removeIf(entry -> hasEnded(entry.getKey(), entry.getValue(), others, now));
        List<Throwing> throwing = new ArrayList<>();
        streaks.forEach((task, streak) -> {
            if (isPublished(streak, now) && throwing.size() < MAX_TASKS) {
                boolean lasting = now - streak.firstAt >= PATIENCE.toNanos() && isRecent(streak, now);
                throwing.add(new Throwing(task, streak.how, streak.since, List.copyOf(streak.calls), lasting));
            }
        });
        List<String> succeeded = others.stream()
                .flatMap(other -> other.throwing().stream())
                .filter(entry -> hasSucceededSince(entry, now))
                .map(Throwing::task)
                .distinct()
                .sorted()
                .toList();
        return new WorkMarks(
                throwing, succeeded, notStopping.stream().limit(MAX_TASKS).toList());
    }

    /** An old streak stays while the task throws on another node, because the calls of a rare task are spread over the nodes. */
    private static boolean hasEnded(String task, Streak streak, List<WorkMarks> others, long now) {
        return (isPublished(streak, now)
                        && others.stream().anyMatch(other -> other.succeeded().contains(task)))
                || (!isRecent(streak, now)
                        && others.stream()
                                .flatMap(other -> other.throwingOf(task))
                                .noneMatch(Throwing::lasting));
    }

    private static boolean isPublished(Streak streak, long now) {
        return now - streak.firstAt >= PUBLISHED_AFTER.toNanos();
    }

    private static boolean isRecent(Streak streak, long now) {
        return now - streak.lastAt < MasterTaskWatch.REPORTED_FOR.toNanos();
    }

    /** A success within {@link #PUBLISHED_AFTER} is later than any published exception, even if the clocks of the nodes differ. */
    private boolean hasSucceededSince(Throwing entry, long now) {
        Long successAt = lastSuccesses.get(entry.task());
        return successAt != null
                && (now - successAt < PUBLISHED_AFTER.toNanos()
                        || clock.instant().minusNanos(now - successAt).isAfter(entry.since()));
    }
}
