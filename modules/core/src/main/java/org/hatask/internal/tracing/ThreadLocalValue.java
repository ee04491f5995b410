package org.hatask.internal.tracing;

import io.micrometer.context.ContextRegistry;
import io.micrometer.context.ThreadLocalAccessor;
import io.micrometer.context.integration.Slf4jThreadLocalAccessor;
import io.micrometer.observation.contextpropagation.ObservationThreadLocalAccessor;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A thread-local that is registered with Micrometer's context propagation, which is an optional library. */
public record ThreadLocalValue(ThreadLocalAccessor<Object> accessor) implements RegisteredValue {

    static final String MDC_KEY = Slf4jThreadLocalAccessor.KEY;

    private static final Logger log = LoggerFactory.getLogger(ThreadLocalValue.class);

    /** The user and the trace travel separately. Sentry registers its accessor by itself, and its scopes cannot be copied. */
    private static final List<String> PACKAGES_NOT_COPIED =
            List.of("org.springframework.security.", "io.micrometer.tracing.", "io.sentry.");

    /** Returns the thread-locals that Micrometer's global registry has now. */
    public static List<ThreadLocalValue> findAll() {
        return findAll(ContextRegistry.getInstance());
    }

    /** Returns the thread-locals that the registry has now. */
    @SuppressWarnings("unchecked")
    public static List<ThreadLocalValue> findAll(ContextRegistry registry) {
        List<ThreadLocalValue> values = new ArrayList<>();
        for (ThreadLocalAccessor<?> accessor : registry.getThreadLocalAccessors()) {
            values.add(new ThreadLocalValue((ThreadLocalAccessor<Object>) accessor));
        }
        return values;
    }

    @Override
    public String key() {
        return String.valueOf(accessor.key());
    }

    @Override
    public @Nullable Object read() {
        try {
            return isCopied() ? accessor.getValue() : null;
        } catch (RuntimeException e) {
            if (!belongsToFramework()) {
                throw e;
            }
            log.debug("The accessor of the context value '{}' threw, so its value is omitted", key(), e);
            return null;
        }
    }

    @Override
    public boolean isCopied() {
        return !accessor.key().equals(ObservationThreadLocalAccessor.KEY) && !isIn(PACKAGES_NOT_COPIED);
    }

    @Override
    public boolean belongsToFramework() {
        return isIn(FRAMEWORK_PACKAGES);
    }

    private boolean isIn(List<String> packages) {
        String name = accessor.getClass().getName();
        for (String prefix : packages) {
            if (name.startsWith(prefix)) {
                return true;
            }
        }
        return false;
    }

    /** Removes the value from the current thread. */
    void clear() {
        if ((ThreadLocalAccessor<?>) accessor instanceof ObservationThreadLocalAccessor observations) {
            // The setValue() of this accessor would open another scope instead of removing one.
            observations.getObservationRegistry().setCurrentObservationScope(null);
        } else if (accessor.getValue() != null) {
            // Without an argument, setValue removes the value.
            accessor.setValue();
        }
    }
}
