package org.hatask.internal.tracing;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.micrometer.context.ContextRegistry;
import io.micrometer.context.ThreadLocalAccessor;
import io.micrometer.observation.contextpropagation.ObservationThreadLocalAccessor;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.HaTaskRejectedException;
import org.hatask.internal.codec.StateFormat;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.context.CallerContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Propagates the thread-locals for which the application has registered an accessor with Micrometer's context
 * propagation, such as a tenant. A task runs on another thread or node than its caller, so the values are copied as
 * JSON. Values of simple JDK types, collections and the application's own classes are supported, so a sender cannot
 * choose any other class to deserialize. Thread-safe.
 *
 * <p>A string, and a map of strings such as the MDC, are plain JSON. Any other value is serialized like an argument, and
 * that text is the only item of an array.
 */
public final class PropagatedContext implements CallerContext {

    private static final Logger log = LoggerFactory.getLogger(PropagatedContext.class);

    private static final ObjectMapper JSON =
            JsonMapper.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();

    /** The user and the trace travel separately. Sentry registers its accessor by itself, and its scopes cannot be copied. */
    private static final List<String> PACKAGES_NOT_COPIED =
            List.of("org.springframework.security.", "io.micrometer.tracing.", "io.sentry.");

    private final ContextRegistry registry;
    private final StateFormat.Values stateFormat;
    private final Set<String> loggedUnsupportedKeys = ConcurrentHashMap.newKeySet();
    private final Set<Object> loggedUnclearedKeys = ConcurrentHashMap.newKeySet();

    /** Creates the context with Micrometer's global registry. */
    public static CallerContext of(List<String> applicationPackages, ClassLoader loader) {
        return new PropagatedContext(ContextRegistry.getInstance(), applicationPackages, loader);
    }

    /** @param packages the application's packages, whose classes are allowed as values */
    public PropagatedContext(ContextRegistry registry, Collection<String> packages, ClassLoader loader) {
        this.stateFormat =
                new StateFormat(MAX_LENGTH, packages).values(Map.of("value", Object.class), loader, List.of());
        this.registry = registry;
    }

    @Override
    public String capture(String taskName) {
        ObjectNode values = null;
        for (ThreadLocalAccessor<?> accessor : registry.getThreadLocalAccessors()) {
            Object value = isCopied(accessor) ? accessor.getValue() : null;
            if (value != null) {
                values = values == null ? JSON.createObjectNode() : values;
                put(taskName, values, String.valueOf(accessor.key()), value);
            }
        }
        return values == null || values.isEmpty() ? "" : toJson(taskName, values);
    }

    /** Returns false for the values that belong to TaskObservations, to UserContext, or to a library's own state. */
    private static boolean isCopied(ThreadLocalAccessor<?> accessor) {
        return !accessor.key().equals(ObservationThreadLocalAccessor.KEY)
                && PACKAGES_NOT_COPIED.stream().noneMatch(accessor.getClass().getName()::startsWith);
    }

    private void put(String taskName, ObjectNode values, String key, Object value) {
        if (isPlain(value)) {
            values.set(key, JSON.valueToTree(value));
            return;
        }
        try {
            String state = new String(stateFormat.write(value), StandardCharsets.UTF_8);
            values.putArray(key).add(state);
        } catch (ValueCodecException e) {
            if (loggedUnsupportedKeys.add(key + " " + taskName)) {
                log.warn(
                        "Task {} runs without the context value '{}': {}. Register an accessor that returns a string, number,"
                                + " date, locale or a small object of the application's own classes",
                        taskName,
                        key,
                        e.getMessage());
            }
        }
    }

    private static boolean isPlain(Object value) {
        return value instanceof Map<?, ?> map
                ? map.entrySet().stream()
                        .allMatch(entry -> entry.getKey() instanceof String && entry.getValue() instanceof String)
                : value instanceof String;
    }

    private static String toJson(String taskName, ObjectNode values) {
        String text;
        try {
            // DEL is the only unprintable ASCII character that Jackson does not escape. DEL occurs only inside strings.
            text = JSON.writeValueAsString(values).replace("\u007f", "\\u007f");
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("The caller's context for task " + taskName + " cannot be serialized", e);
        }
        if (text.length() > MAX_LENGTH) {
            throw new HaTaskRejectedException(
                    "The task was not started: the caller's context has " + text.length() + " characters, but at most "
                            + MAX_LENGTH + " are allowed. Shorten or remove some of these values: "
                            + String.join(", ", (Iterable<String>) values::fieldNames),
                    taskName,
                    null);
        }
        return text;
    }

    @Override
    public void restore(String captured) {
        if (captured.length() > MAX_LENGTH) {
            log.warn(
                    "The caller's context is longer than {} characters; the task runs without it."
                            + " The context holds the propagated thread-local values. Check whether the stored task was modified",
                    MAX_LENGTH);
            return;
        }
        JsonNode values;
        try {
            values = JSON.readTree(captured);
        } catch (JsonProcessingException | NumberFormatException e) {
            log.warn(
                    "The caller's context is not valid JSON; the task runs without it."
                            + " The context holds the propagated thread-local values. Check whether the stored task was modified");
            return;
        }
        for (ThreadLocalAccessor<?> accessor : registry.getThreadLocalAccessors()) {
            JsonNode value = values.get(String.valueOf(accessor.key()));
            if (value != null && isCopied(accessor)) {
                set(accessor, value);
            }
        }
    }

    @Override
    public Runnable captureForCallbacks(@Nullable String captured) {
        String values = captured != null ? captured : captureWithoutCall();
        return values.isEmpty() ? () -> {} : () -> restore(values);
    }

    /** Throws nothing, because the caller only waits for a result, and may attach no callback at all. */
    private String captureWithoutCall() {
        try {
            return capture("HaTasks.result");
        } catch (RuntimeException e) {
            log.warn(
                    "The caller's context cannot be copied, so the callbacks on the future of HaTasks.result(…) run without it."
                            + " Check the registered ThreadLocalAccessors, and the length of their values",
                    e);
            return "";
        }
    }

    @Override
    public void clear() {
        for (ThreadLocalAccessor<?> accessor : registry.getThreadLocalAccessors()) {
            try {
                if (accessor instanceof ObservationThreadLocalAccessor observations) {
                    // The setValue() of this accessor would open another scope instead of removing one.
                    observations.getObservationRegistry().setCurrentObservationScope(null);
                } else if (accessor.getValue() != null) {
                    // Without an argument, setValue removes the value.
                    accessor.setValue();
                }
            } catch (RuntimeException | Error e) {
                if (loggedUnclearedKeys.add(accessor.key())) {
                    log.warn(
                            "The context value '{}' could not be cleared after a task; the next task may see it."
                                    + " Implement setValue() without parameters in its ThreadLocalAccessor",
                            accessor.key(),
                            e);
                }
            }
        }
    }

    @SuppressWarnings("unchecked")
    private <V> void set(ThreadLocalAccessor<V> accessor, JsonNode json) {
        try {
            boolean isState = json.isArray();
            Object value = isState
                    ? stateFormat.read(json.path(0).asText().getBytes(StandardCharsets.UTF_8), null)[0]
                    : JSON.treeToValue(json, Object.class);
            if (value == null || (!isState && !isPlain(value))) {
                throw new IllegalArgumentException();
            }
            accessor.setValue((V) value);
        } catch (JsonProcessingException | ValueCodecException | RuntimeException e) {
            // Log only the type of the exception, because its message could contain the value.
            log.warn(
                    "The caller's context value '{}' cannot be restored ({}); the task or callback runs without it."
                            + " Check that its ThreadLocalAccessor uses the same type on all nodes",
                    accessor.key(),
                    e.getClass().getName());
        }
    }
}
