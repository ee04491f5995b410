package org.hatask.internal.dispatch;

import io.github.resilience4j.core.IntervalFunction;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import org.hatask.NodeLoss;
import org.hatask.RemoteTaskException;
import org.hatask.SnoozeException;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.definition.RetrySettings;
import org.hatask.internal.execute.LostChildrenException;
import org.hatask.internal.execute.SeparateCommitException;
import org.hatask.internal.health.DatabaseOutages;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;

/** Decides whether a failed attempt is retried, and after which pause. Immutable. */
public final class RetryPolicy {

    /** With the default pauses, these attempts span two minutes, which is longer than a usual failover. */
    private static final int ATTEMPTS_IN_DATABASE_OUTAGE = 8;

    /** Longer than the 30 minutes for which HikariCP keeps a connection to a former primary. */
    private static final Duration READ_ONLY_OUTAGE = Duration.ofHours(1);

    private static final Duration SHORTEST_PAUSE_IF_READ_ONLY = Duration.ofSeconds(1);

    private final RetrySettings settings;
    private final Duration first;
    private final Duration longest;
    private final int attemptsInOutage;
    private final IntervalFunction pauses;

    private RetryPolicy(RetrySettings settings, Duration first, Duration longest, int attemptsInOutage) {
        this.settings = settings;
        this.first = first;
        this.longest = Durations.max(longest, first);
        this.attemptsInOutage = attemptsInOutage;
        // Resilience4j's interval functions require at least one millisecond.
        this.pauses = first.isZero()
                ? attempts -> 0L
                : IntervalFunction.ofExponentialBackoff(Math.max(1, first.toMillis()), settings.multiplier());
    }

    private static RetryPolicy of(RetrySettings settings, Duration defaultDelay, Duration defaultMaxDelay) {
        Duration longest = Objects.requireNonNullElse(settings.maxDelay(), defaultMaxDelay);
        Duration first = Objects.requireNonNullElse(settings.delay(), Durations.min(defaultDelay, longest));
        return new RetryPolicy(settings, first, longest, ATTEMPTS_IN_DATABASE_OUTAGE);
    }

    /** Returns the policy for direct calls, whose default pauses are short because a caller waits. */
    static RetryPolicy forCalls(RetrySettings settings) {
        return of(settings.forCalls(), Duration.ofMillis(100), Duration.ofSeconds(5));
    }

    /** Returns the policy for durable tasks and scheduled runs. */
    public static RetryPolicy forRuns(RetrySettings settings) {
        return of(settings, Duration.ofSeconds(1), Duration.ofMinutes(10));
    }

    /**
     * Returns the policy for a read-only database, under which an outage gets attempts until their pauses add up to an hour.
     *
     * @param period the period of the task's schedule, or null
     */
    public RetryPolicy whileReadOnly(@Nullable Duration period) {
        Duration delay = Durations.max(first, SHORTEST_PAUSE_IF_READ_ONLY);
        RetryPolicy slower = new RetryPolicy(settings, delay, longest, attemptsInOutage);
        int attempts = 1;
        for (Duration total = Duration.ZERO; total.compareTo(READ_ONLY_OUTAGE) < 0; attempts++) {
            Duration pause = slower.pauseAt(0.5, attempts, period);
            total = total.plus(Durations.max(pause, SHORTEST_PAUSE_IF_READ_ONLY));
        }
        return new RetryPolicy(settings, delay, longest, Math.max(attempts, attemptsInOutage));
    }

    /** Returns whether another attempt is allowed after this number of attempts. */
    boolean allowsAnother(int attempts) {
        return attempts < settings.maxAttempts();
    }

    /**
     * Returns how many attempts of a durable task or a scheduled run may fail, if this is the latest failure.
     *
     * @param declared the {@code maxAttempts} of the task
     * @param outlastsOutage whether an outage of a database may earn additional attempts
     */
    public int allowedFailures(Outcome.Failed failed, int declared, boolean outlastsOutage) {
        int allowed = covers(failed) ? declared : 1;
        // The causes do not count here.
        // An IOException causes most outages, and noRetryFor may name it for another reason.
        boolean isExcluded = matches(settings.noRetryFor(), failed, failed.error());
        return outlastsOutage && !isExcluded && DatabaseOutages.caused(failed)
                ? Math.max(allowed, attemptsInOutage)
                : allowed;
    }

    /**
     * Returns whether {@code retryFor} and {@code noRetryFor} allow a retry of this failure. Among the exception and its causes, the
     * outermost one that either list matches decides.
     */
    public boolean covers(Outcome.Failed failed) {
        if (failed.followsCommit()
                || isRejection(failed)
                || failed.isCausedBy(SnoozeException.class)
                || failed.isCausedBy(SeparateCommitException.class)
                || failed.isCausedBy(LostChildrenException.class)) {
            return false;
        }
        return listsAllow(failed, settings.retryFor().isEmpty());
    }

    /** Returns whether this failure of a durable task or a scheduled run is an interruption, if it happens during a shutdown. */
    public boolean rerunsInShutdown(Outcome.Failed failed) {
        return settings.onNodeLoss() == NodeLoss.RERUN
                && failed.rejectionTypes().isEmpty()
                && !failed.isCausedBy(OutOfMemoryError.class)
                && !failed.isCausedBy(LostChildrenException.class)
                && listsAllow(failed, true);
    }

    private boolean listsAllow(Outcome.Failed failed, boolean ifUnlisted) {
        for (Throwable error : failed.causes().toList()) {
            if (matches(settings.noRetryFor(), failed, error)) {
                return false;
            }
            if (matches(settings.retryFor(), failed, error)) {
                return true;
            }
        }
        return ifUnlisted;
    }

    /** Returns whether authorization or validation has rejected the call, unless {@code retryFor} names that exception. */
    private boolean isRejection(Outcome.Failed failed) {
        List<String> types = failed.rejectionTypes();
        return !types.isEmpty()
                && settings.retryFor().stream().map(Class::getName).noneMatch(types::contains);
    }

    /**
     * Returns whether an unknown outcome, which the caller would see as {@code error}, may be retried. Only
     * {@code noRetryFor} is checked, because {@code retryFor} lists exceptions of the task's method.
     */
    public boolean coversUnknownOutcome(Throwable error) {
        return settings.noRetryFor().stream().noneMatch(type -> type.isInstance(error));
    }

    /** Returns the pause after this number of failed attempts. */
    public Duration pauseAfter(int attempts) {
        return pauseAfter(attempts, null);
    }

    /**
     * Returns the pause of a stored task. A run blocks the later runs of its schedule, so a default retry pauses for at most one period.
     *
     * @param period the period of the task's schedule, or null
     */
    public Duration pauseAfter(int attempts, @Nullable Duration period) {
        return pauseAt(ThreadLocalRandom.current().nextDouble(), attempts, period);
    }

    /**
     * Returns the pause at this position, from 0 to 1, in the range of the jitter. Resilience4j's own jitter is applied before the limit,
     * so all pauses at the limit would be equal.
     */
    private Duration pauseAt(double position, int attempts, @Nullable Duration period) {
        Duration limit = period != null && settings.isDefault() ? Durations.min(longest, period) : longest;
        double limitMillis = (double) Math.max(1, limit.toMillis());
        double pause = Math.min(pauses.apply(attempts).doubleValue(), limitMillis);
        double low = pause * (1 - settings.jitter());
        double high = Math.min(pause * (1 + settings.jitter()), limitMillis);
        return Duration.ofMillis(Math.round(low + position * (high - low)));
    }

    /** Returns whether the error, which is the exception of the failure or one of its causes, has one of the types. */
    private static boolean matches(List<Class<? extends Throwable>> types, Outcome.Failed failed, Throwable error) {
        return types.stream()
                .anyMatch(type -> hasType(error, type)
                        || (error == failed.error() && failed.typeNames().contains(type.getName())));
    }

    /** A {@link RemoteTaskException} only replaces an exception that a node could not restore, so the original type names decide. */
    private static boolean hasType(Throwable error, Class<?> type) {
        // The names are null if a damaged row or message lacks them.
        return error instanceof RemoteTaskException remote
                ? remote.typeNames() != null && remote.typeNames().contains(type.getName())
                : type.isInstance(error);
    }
}
