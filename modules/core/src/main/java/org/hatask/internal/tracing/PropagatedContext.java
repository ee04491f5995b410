package org.hatask.internal.tracing;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hatask.HaException;
import org.hatask.HaTaskRejectedException;
import org.hatask.internal.codec.StateFormat;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.context.Bindings;
import org.hatask.internal.context.CallbackContext;
import org.hatask.internal.context.CallerContext;
import org.hatask.internal.definition.InvalidTaskException;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;
import tools.jackson.core.JacksonException;
import tools.jackson.core.json.JsonWriteFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Propagates the {@linkplain RegisteredValue registered values}, such as a tenant. A task runs on another thread or node than its
 * caller, so the values are copied as JSON. Values of simple JDK types, collections and the application's own classes are supported, so
 * a sender cannot choose any other class to deserialize. Thread-safe.
 *
 * <p>A string, and a map of strings such as the MDC, are plain JSON. Any other value is serialized like an argument, and
 * that text is the only item of an array.
 */
public final class PropagatedContext implements CallerContext {

    private static final Logger log = LoggerFactory.getLogger(PropagatedContext.class);

    private static final ObjectMapper JSON = JsonMapper.builderWithJackson2Defaults()
            .enable(JsonWriteFeature.ESCAPE_NON_ASCII)
            .build();

    /** Applications often register these holders of Spring with accessors of their own. */
    private static final List<String> FRAMEWORK_TYPES = List.of(
            "org.springframework.context.i18n.LocaleContext",
            "org.springframework.security.core.context.SecurityContext",
            "org.springframework.web.context.request.RequestAttributes");

    private static final String MDC_KEY = ThreadLocalValue.MDC_KEY;

    private static final String INVALID = "the caller's context cannot be read: the data is too long or no JSON object";

    private final List<ScopedBean> scopedBeans;
    private final Supplier<List<ThreadLocalValue>> threadLocals;
    private final StateFormat.Values stateFormat;
    private final List<Class<?>> frameworkTypes;
    private final Set<String> loggedUnsupportedKeys = ConcurrentHashMap.newKeySet();
    private final Set<String> loggedUnclearedKeys = ConcurrentHashMap.newKeySet();

    /**
     * @param threadLocals is called for each use, because the application can register a thread-local at any time
     * @param packages the application's packages, whose classes are allowed as values
     */
    public PropagatedContext(
            List<ScopedBean> scopedBeans,
            Supplier<List<ThreadLocalValue>> threadLocals,
            Collection<String> packages,
            ClassLoader loader) {
        this.stateFormat =
                new StateFormat(MAX_LENGTH, packages).values(Map.of("value", Object.class), loader, List.of());
        this.scopedBeans = scopedBeans;
        this.threadLocals = threadLocals;
        this.frameworkTypes = FRAMEWORK_TYPES.stream()
                .filter(name -> ClassUtils.isPresent(name, loader))
                .<Class<?>>map(name -> ClassUtils.resolveClassName(name, loader))
                .toList();
    }

    /** Looks up the scoped values at the start, and refuses a thread-local with the key of one of them. */
    public void prepare() {
        scopedBeans.forEach(ScopedBean::read);
        for (ThreadLocalValue threadLocal : threadLocals.get()) {
            String key = threadLocal.key();
            if (scopedBeans.stream().anyMatch(bean -> bean.key().equals(key))) {
                throw new InvalidTaskException(
                        "The ScopedValue bean '" + key + "' and a ThreadLocalAccessor have the same key."
                                + " A task would get only one of the two values.",
                        "Remove the accessor if the bean replaces it. Otherwise rename the bean.");
            }
        }
    }

    private List<? extends RegisteredValue> registrations() {
        return scopedBeans.isEmpty()
                ? threadLocals.get()
                : Stream.<RegisteredValue>concat(scopedBeans.stream(), threadLocals.get().stream())
                        .toList();
    }

    @Override
    public String capture(String taskName) {
        ObjectNode values = null;
        for (RegisteredValue registered : registrations()) {
            JsonNode value = serialize(taskName, registered);
            if (value != null) {
                values = values == null ? JSON.createObjectNode() : values;
                values.set(registered.key(), value);
            }
        }
        return values == null ? "" : toJson(taskName, values);
    }

    @Override
    public String captureValues(String taskName) {
        ObjectNode values = JSON.createObjectNode();
        for (RegisteredValue registered : registrations()) {
            JsonNode value = isMdc(registered) ? null : serialize(taskName, registered);
            if (value != null) {
                values.set(registered.key(), value);
            }
        }
        return toSortedJson(taskName, values);
    }

    @Override
    public String registeredValues(String captured) {
        if (captured.isEmpty() || captured.startsWith("\t")) {
            return "";
        }
        ObjectNode values = parse(captured);
        if (values == null) {
            return captured;
        }
        values.remove(MDC_KEY);
        try {
            return toSortedJson("", values);
        } catch (HaTaskRejectedException | JacksonException _) {
            // Escaping can make the text of a modified row too long.
            return captured;
        }
    }

    private static String toSortedJson(String taskName, ObjectNode values) {
        Map<String, JsonNode> sorted = new TreeMap<>();
        values.forEachEntry((key, value) -> sorted.put(key, value.isObject() ? sortByKey(value) : value));
        return sorted.isEmpty() ? "" : toJson(taskName, JSON.createObjectNode().setAll(sorted));
    }

    private static JsonNode sortByKey(JsonNode map) {
        Map<String, JsonNode> sorted = new TreeMap<>();
        map.properties().forEach(entry -> sorted.put(entry.getKey(), entry.getValue()));
        return JSON.createObjectNode().setAll(sorted);
    }

    @Override
    public String merge(String taskName, String prepared, String submitter) {
        ObjectNode first = prepared.equals(submitter) ? null : parse(prepared);
        ObjectNode second = first == null ? null : parse(submitter);
        if (first == null || second == null) {
            return prepared.isEmpty() ? submitter : prepared;
        }
        if (first.path(MDC_KEY).isEmpty() && second.has(MDC_KEY)) {
            first.remove(MDC_KEY);
        }
        second.properties().forEach(entry -> first.putIfAbsent(entry.getKey(), entry.getValue()));
        return toJson(taskName, first);
    }

    @Override
    public Optional<String> findConflict(String prepared, String submitter) {
        ObjectNode first = prepared.equals(submitter) ? null : parse(prepared);
        ObjectNode second = first == null ? null : parse(submitter);
        if (first == null || second == null) {
            return Optional.empty();
        }
        return first.properties().stream()
                .map(Map.Entry::getKey)
                .filter(key -> second.has(key) && !isFrameworkKey(key) && !areEqual(first.get(key), second.get(key)))
                .findFirst()
                .map(PropagatedContext::describe);
    }

    private boolean isFrameworkKey(String key) {
        return RegisteredValue.isFrameworkKey(key)
                || registrations().stream().anyMatch(value -> value.key().equals(key) && value.belongsToFramework());
    }

    /** The texts of equal values can differ: in the order of a set, or because another release has written one of them. */
    private boolean areEqual(JsonNode first, JsonNode second) {
        if (first.equals(second)) {
            return true;
        }
        try {
            Object one = deserialize(first);
            Object other = deserialize(second);
            return Objects.deepEquals(one, other)
                    || stateFormat.haveSameState(new Object[] {one}, new Object[] {other});
        } catch (ValueCodecException | RuntimeException e) {
            return false;
        }
    }

    @Override
    public Optional<String> findUnreadable(TaskDefinition task, String captured) {
        if (captured.isEmpty() || CallerContext.isFailureHandler(task)) {
            return Optional.empty();
        }
        ObjectNode values = parse(captured);
        if (values == null) {
            return Optional.of(INVALID);
        }
        for (RegisteredValue registered : registrations()) {
            JsonNode value = values.remove(registered.key());
            if (value != null && registered.isCopied() && !registered.belongsToFramework()) {
                try {
                    deserialize(value);
                } catch (ValueCodecException e) {
                    return Optional.of(describe(registered.key()) + " cannot be read: " + e.getMessage());
                }
            }
        }
        return findMissingAccessor(values);
    }

    /** @param unregistered the captured values that this node has not registered */
    private static Optional<String> findMissingAccessor(ObjectNode unregistered) {
        return unregistered.propertyNames().stream()
                .filter(key -> !RegisteredValue.isFrameworkKey(key))
                .findFirst()
                .map(key -> "this node has no ScopedValue bean and no ThreadLocalAccessor for " + describe(key)
                        + ". Register it on all nodes, at the latest while the beans are created. Keep it until its tasks"
                        + " have finished, and its schedules were removed");
    }

    /** Returns null if the text is empty or invalid. */
    private static @Nullable ObjectNode parse(String captured) {
        // A user follows a tab. It reaches this class if only the caller's node has Spring Security.
        int tab = captured.indexOf('\t');
        String text = tab < 0 ? captured : tab == 0 ? "{}" : captured.substring(0, tab);
        try {
            return !text.isEmpty() && text.length() <= MAX_LENGTH && JSON.readTree(text) instanceof ObjectNode values
                    ? values
                    : null;
        } catch (JacksonException | NumberFormatException e) {
            return null;
        }
    }

    private Object deserialize(JsonNode json) throws ValueCodecException {
        Object value = json.isArray()
                ? stateFormat.read(json.path(0).asString("").getBytes(StandardCharsets.UTF_8), null)[0]
                : json.isString() ? json.stringValue(null) : JSON.convertValue(json, Object.class);
        if (value == null || (!json.isArray() && !isPlain(value))) {
            throw new ValueCodecException("the data is no serialized value");
        }
        return value;
    }

    private static String describe(String key) {
        return "the context value '" + OneLine.of(key) + "'";
    }

    private static boolean isMdc(RegisteredValue registered) {
        return registered.key().equals(MDC_KEY);
    }

    /** Returns null if the current thread has no value to pass on. An exception of the application's accessor reaches the caller. */
    private @Nullable JsonNode serialize(String taskName, RegisteredValue registered) {
        Object value = registered.read();
        try {
            return value == null ? null : serialize(value);
        } catch (ValueCodecException e) {
            String name = describe(registered.key());
            if (!isFrameworkState(registered, value)) {
                throw new HaTaskRejectedException(
                        "Task " + taskName + " was not started, because " + name + " cannot be copied: "
                                + e.getMessage()
                                + ". For a context value, only the application's packages count, and not the signature. You can also "
                                + (registered instanceof ScopedBean
                                        ? "bind an id instead, or remove the bean if no task needs the value."
                                        : "register an accessor that converts the value to a string."),
                        taskName,
                        null);
            }
            if (loggedUnsupportedKeys.add(name + " " + taskName)) {
                log.warn(
                        "Task {} runs without {}, which belongs to a framework and cannot be copied. If the task needs its"
                                + " data, pass that as an argument",
                        taskName,
                        name);
            }
            return null;
        }
    }

    private boolean isFrameworkState(RegisteredValue registered, @Nullable Object value) {
        return registered.belongsToFramework() || frameworkTypes.stream().anyMatch(type -> type.isInstance(value));
    }

    private JsonNode serialize(Object value) throws ValueCodecException {
        return isPlain(value)
                ? JSON.valueToTree(value)
                : JSON.createArrayNode().add(new String(stateFormat.write(value), StandardCharsets.UTF_8));
    }

    private static boolean isPlain(Object value) {
        return value instanceof Map<?, ?> map
                ? map.entrySet().stream()
                        .allMatch(entry -> entry.getKey() instanceof String && entry.getValue() instanceof String)
                : value instanceof String;
    }

    private static String toJson(String taskName, ObjectNode values) {
        // DEL is the only unprintable ASCII character that Jackson does not escape. DEL occurs only inside strings.
        String text = JSON.writeValueAsString(values).replace("\u007f", "\\u007f");
        if (text.length() > MAX_LENGTH) {
            throw new HaTaskRejectedException(
                    "The task was not started: the caller's context has " + text.length() + " characters, but at most "
                            + MAX_LENGTH + " are allowed. Shorten or remove some of these values: "
                            + String.join(", ", values.propertyNames()),
                    taskName,
                    null);
        }
        return text;
    }

    @Override
    public void restore(String captured) {
        restore(captured, true);
    }

    @Override
    public void restoreFromStore(TaskDefinition task, String captured) {
        restore(captured, !CallerContext.isFailureHandler(task));
    }

    /** @param required whether to throw if a value of the application cannot be set */
    private void restore(String captured, boolean required) {
        if (captured.isEmpty()) {
            return;
        }
        ObjectNode values = parse(captured);
        if (values == null) {
            if (required) {
                throw new HaException("The task was not executed, because " + INVALID + ".");
            }
            log.warn(
                    "A failure handler runs without context values, because {}. Check whether the stored task was modified",
                    INVALID);
            return;
        }
        for (ThreadLocalValue threadLocal : threadLocals.get()) {
            JsonNode value = values.remove(threadLocal.key());
            if (value != null && threadLocal.isCopied()) {
                try {
                    threadLocal.accessor().setValue(deserialize(value));
                } catch (ValueCodecException | RuntimeException e) {
                    reportUnset(threadLocal, e, required);
                }
            }
        }
        scopedBeans.forEach(bean -> values.remove(bean.key()));
        findMissingAccessor(values)
                .ifPresent(problem -> log.warn("A failure handler or a callback lacks a value, because {}", problem));
    }

    @Override
    public Bindings readBindings(String captured, boolean required) {
        ObjectNode values = scopedBeans.isEmpty() ? null : parse(captured);
        return bind(bean -> {
            JsonNode value = values == null ? null : values.get(bean.key());
            try {
                return value == null ? null : deserialize(value);
            } catch (ValueCodecException | RuntimeException e) {
                reportUnset(bean, e, required);
                return null;
            }
        });
    }

    @Override
    public Bindings captureBindings() {
        return bind(this::copyForCallback);
    }

    private Bindings bind(Function<ScopedBean, @Nullable Object> valueOf) {
        return scopedBeans.isEmpty()
                ? Bindings.NONE
                : new Bindings(scopedBeans.stream()
                        .map(scoped -> new Bindings.Binding(scoped.bean().get(), valueOf.apply(scoped)))
                        .toList());
    }

    @Override
    public Runnable captureForCompletion(@Nullable String captured) {
        String values = captured != null ? captured : captureWithoutCall();
        return values.isEmpty() ? () -> {} : () -> restore(values, false);
    }

    /** Throws nothing, because the caller only waits for a result, and may attach no callback at all. */
    private String captureWithoutCall() {
        try {
            return capture("HaTasks.result");
        } catch (RuntimeException e) {
            log.warn(
                    "The caller's context cannot be copied, so the future of HaTasks.result(…) completes without it."
                            + " Check that the registered values can be copied, and their length",
                    e);
            return "";
        }
    }

    @Override
    public @Nullable CallbackContext captureForCallback(boolean hasUser) {
        if (!hasUser && !hasValueOtherThanMdc()) {
            return null;
        }
        CallbackValues values = new CallbackValues();
        for (ThreadLocalValue threadLocal : threadLocals.get()) {
            if (threadLocal.isCopied()) {
                values.add(
                        threadLocal.accessor(), !threadLocal.belongsToFramework(), () -> copyForCallback(threadLocal));
            }
        }
        return values;
    }

    /** Operators such as {@code subscribeOn} and {@code retryWhen} subscribe on a thread without the caller's values. */
    @Override
    public Mono<?> deferCall(Function<ContextView, Mono<?>> unbound) {
        Function<ContextView, Mono<?>> call = captureBindings().asFallback(unbound);
        CallbackContext caller = captureForCallback(false);
        return Mono.deferContextual(context -> {
            if (caller == null || hasValueOtherThanMdc()) {
                return call.apply(context);
            }
            AtomicReference<Mono<?>> result = new AtomicReference<>();
            caller.run(failure -> result.set(failure == null ? call.apply(context) : Mono.error(failure)));
            return Objects.requireNonNull(result.get());
        });
    }

    private boolean hasValueOtherThanMdc() {
        for (RegisteredValue registered : registrations()) {
            try {
                Object value = isMdc(registered) ? null : registered.read();
                if (value != null && (!isFrameworkState(registered, value) || copyForCallback(registered) != null)) {
                    return true;
                }
            } catch (RuntimeException | Error e) {
                // The thread may have a value, and the callback must then not run with that of the call.
                return true;
            }
        }
        return false;
    }

    /** Copies the value, because the application may reuse the object for its next tenant. */
    private @Nullable Object copyForCallback(RegisteredValue registered) {
        Object value = registered.read();
        try {
            return value == null || value instanceof String ? value : deserialize(serialize(value));
        } catch (ValueCodecException e) {
            // The callback runs in this process, so the object itself will do. A web request may have ended by then.
            return isFrameworkState(registered, value) ? null : value;
        }
    }

    @Override
    public void clear() {
        for (ThreadLocalValue threadLocal : threadLocals.get()) {
            try {
                threadLocal.clear();
            } catch (RuntimeException | Error e) {
                if (loggedUnclearedKeys.add(threadLocal.key())) {
                    log.warn(
                            "The context value '{}' could not be cleared after a task; the next task may see it."
                                    + " Implement setValue() without parameters in its ThreadLocalAccessor",
                            threadLocal.key(),
                            e);
                }
            }
        }
    }

    /** @param required whether to throw if the value belongs to the application */
    private static void reportUnset(RegisteredValue registered, Exception cause, boolean required) {
        // Name only the type of the exception, because its message could contain the value.
        String problem = describe(registered.key()) + " cannot be set ("
                + cause.getClass().getName() + ")";
        String remedy =
                "Check that all nodes use the same type, and that a ThreadLocalAccessor with this key accepts the value";
        if (required && !registered.belongsToFramework()) {
            throw new HaException("The task was not executed, because " + problem + ". " + remedy + ".", cause);
        }
        log.warn("A task or the completion of a future continues although {}. {}", problem, remedy);
    }
}
