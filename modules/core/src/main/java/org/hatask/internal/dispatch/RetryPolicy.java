package org.hatask.internal.dispatch;

import io.github.resilience4j.core.IntervalFunction;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.hatask.RemoteTaskException;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.execute.RetrySettings;
import org.hatask.internal.text.Durations;

/** Decides whether a failed attempt is retried, and after which pause. Immutable. */
public final class RetryPolicy {

    /** The exceptions that another attempt with the same user and the same arguments would throw again. */
    private static final Set<String> REJECTIONS = Set.of(
            "jakarta.validation.ConstraintViolationException",
            "org.springframework.security.access.AccessDeniedException",
            "org.springframework.security.authentication.AuthenticationCredentialsNotFoundException",
            "org.springframework.validation.method.MethodValidationException");

    private final RetrySettings settings;
    private final IntervalFunction pauses;

    public RetryPolicy(RetrySettings settings) {
        this.settings = settings;
        this.pauses = pauses(settings);
    }

    private static IntervalFunction pauses(RetrySettings settings) {
        // Resilience4j's interval functions require at least one millisecond.
        Duration delay = Durations.max(settings.delay(), Duration.ofMillis(1));
        Duration maxDelay = Durations.max(settings.maxDelay(), delay);
        return settings.jitter() == 0
                ? IntervalFunction.ofExponentialBackoff(delay, settings.multiplier(), maxDelay)
                : IntervalFunction.ofExponentialRandomBackoff(
                        delay, settings.multiplier(), settings.jitter(), maxDelay);
    }

    /** Returns whether another attempt is allowed after this number of attempts. */
    boolean allowsAnother(int attempts) {
        return attempts < settings.maxAttempts();
    }

    /** Returns whether {@code retryFor} and {@code noRetryFor} allow a retry of this failure. */
    public boolean covers(Outcome.Failed failed) {
        return !isRejection(failed)
                && !matches(settings.noRetryFor(), failed)
                && (settings.retryFor().isEmpty() || matches(settings.retryFor(), failed));
    }

    /** Returns whether authorization or validation has rejected the call, unless {@code retryFor} names that exception. */
    private boolean isRejection(Outcome.Failed failed) {
        List<String> types = failed.typeNames();
        for (int i = 0; i < types.size(); i++) {
            if (REJECTIONS.contains(types.get(i))) {
                List<String> exactTypes = types.subList(0, i + 1);
                return settings.retryFor().stream().map(Class::getName).noneMatch(exactTypes::contains);
            }
        }
        return false;
    }

    /**
     * Returns whether an unknown outcome, which the caller would see as {@code error}, may be retried. Only
     * {@code noRetryFor} is checked, because {@code retryFor} lists exceptions of the task's method.
     */
    public boolean covers(Throwable error) {
        return settings.noRetryFor().stream().noneMatch(type -> type.isInstance(error));
    }

    /** Returns the pause after this number of failed attempts. */
    public Duration pauseAfter(int attempts) {
        return settings.delay().isZero() ? Duration.ZERO : Duration.ofMillis(pauses.apply(attempts));
    }

    private static boolean matches(List<Class<? extends Throwable>> types, Outcome.Failed failed) {
        // A RemoteTaskException only replaces an exception that this node cannot recreate, so the original type names
        // decide.
        return types.stream()
                .anyMatch(type -> type.isInstance(failed.error()) && !(failed.error() instanceof RemoteTaskException)
                        || failed.typeNames().contains(type.getName()));
    }
}
