package org.hatask.internal.attempt;

import java.lang.reflect.Parameter;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.hatask.RemoteTaskException;
import org.hatask.TaskArgumentException;
import org.hatask.TaskResultException;
import org.hatask.internal.codec.ApplicationBeans;
import org.hatask.internal.codec.StateFormat;
import org.hatask.internal.codec.StateFormat.Layout;
import org.hatask.internal.codec.format.UnknownField;
import org.hatask.internal.codec.format.UnknownField.Policy;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.codec.initial.InitialValues;
import org.hatask.internal.definition.Signature;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.text.Surrogates;
import org.hatask.spi.TaskMigration;
import org.hatask.spi.TaskMigration.Kind;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.ObjectUtils;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.io.JsonStringEncoder;
import tools.jackson.core.json.JsonFactory;

/**
 * Serializes the arguments, results, checkpoints and exceptions of tasks, for other nodes and for the task store.
 * {@link StateFormat} writes the <em>state</em> of an object, which is the values of its fields, as JSON. Thread-safe.
 *
 * <p>In the arguments and results of direct calls, long arrays and strings follow the JSON as raw bytes. The task store holds only text,
 * so the methods that read stored values refuse that form.
 */
public class TaskCodec {

    private static final Logger log = LoggerFactory.getLogger(TaskCodec.class);

    /** The bytes of a message that are reserved for names, the task's method signature and authentication. */
    private static final int ENVELOPE_BYTES = 16 * 1024;

    /** The maximum length of the exception message that is sent in addition to the serialized exception. */
    private static final int MAX_MESSAGE_LENGTH = 8192;

    /** Matches a class name of any JVM language. */
    private static final Pattern TYPE_NAME = Pattern.compile("[\\p{L}\\p{N}_$.\\-/]{1,1024}");

    /** Follows the type names of a failure that {@linkplain Outcome.Failed#followsCommit follows a commit}. No class has this name. */
    private static final String AFTER_COMMIT = "after-commit";

    private static final JsonFactory JSON =
            JsonFactory.builderWithJackson2Defaults().build();

    private final StateFormat format;
    private final StateFormat storeFormat;
    private final Iterable<TaskMigration> migrations;
    private final Set<String> tasksWithLostExceptions = ConcurrentHashMap.newKeySet();
    private final Set<String> tasksWithFailedMigrations = ConcurrentHashMap.newKeySet();
    private final Map<String, TaskFormats> formats = new ConcurrentHashMap<>();

    /** The formats for the values of one task, which are created once. */
    private record TaskFormats(
            StateFormat.Values arguments,
            StateFormat.Values result,
            StateFormat.Values checkpoint,
            StateFormat.Values errors) {}

    /**
     * @param maxMessageSize the maximum size of a message between nodes in bytes, which limits the values of direct calls
     * @param maxPayload the limit of the task store in characters, which limits the values of durable tasks
     * @param packages the application's packages; classes in these packages and their subpackages are allowed even if
     *     the task's method does not declare them
     * @param beans the beans, which are omitted from exceptions and provide the mappings of JPA entities
     * @param migrations iterated only when a value cannot be read
     */
    public TaskCodec(
            int maxMessageSize,
            int maxPayload,
            Collection<String> packages,
            ApplicationBeans beans,
            Iterable<TaskMigration> migrations) {
        this.format = new StateFormat(maxMessageSize - ENVELOPE_BYTES, packages, beans);
        this.storeFormat = format.forPayloadsOf(maxPayload);
        this.migrations = migrations;
    }

    /** Creates a codec for an application whose task store takes a quarter of a message. */
    public TaskCodec(
            int maxMessageSize,
            Collection<String> packages,
            ApplicationBeans beans,
            Iterable<TaskMigration> migrations) {
        this(maxMessageSize, maxMessageSize / 4, packages, beans, migrations);
    }

    private TaskFormats formats(TaskDefinition task) {
        return formats.computeIfAbsent(task.name(), name -> createFormats(task));
    }

    private TaskFormats createFormats(TaskDefinition task) {
        Map<String, Type> arguments = new LinkedHashMap<>();
        Parameter[] parameters = task.signature().method().getParameters();
        for (int i = 0; i < task.signature().parameterTypes().size(); i++) {
            arguments.put(
                    parameters[i].getName(), task.signature().parameterTypes().get(i));
        }
        Map<String, Type> error = new LinkedHashMap<>();
        error.put("types", String[].class);
        error.put("text", String.class);
        error.put("exception", Throwable.class);
        Map<Integer, Boolean> optional = new ConcurrentHashMap<>();
        StateFormat ofCalls = task.isDurable() ? storeFormat : format;
        StateFormat.Values argumentFormat = values(ofCalls, task, arguments)
                .with(new Layout.Parameters(
                        !arguments.isEmpty() && parameters[0].isNamePresent(),
                        index -> optional.computeIfAbsent(
                                index,
                                _ -> InitialValues.mayBeMissing(task.signature().method(), index))));
        StateFormat.Values resultFormat = values(
                ofCalls,
                task,
                isVoid(task) ? Map.of() : Map.of("result", task.signature().resultType()));
        return new TaskFormats(
                task.isDurable() ? argumentFormat.forStore() : argumentFormat,
                task.isDurable() ? resultFormat.forStore() : resultFormat,
                values(storeFormat, task, Map.of("checkpoint", Object.class)).forStore(),
                values(format, task, error));
    }

    /** Returns a serializer that allows the classes of the task's signature and packages, and those that further types declare. */
    private static StateFormat.Values values(
            StateFormat format, TaskDefinition task, Map<String, Type> types, Type... further) {
        Signature signature = task.signature();
        List<Type> declared = new ArrayList<>(signature.parameterTypes());
        if (!isVoid(task)) {
            declared.add(signature.resultType());
        }
        declared.addAll(List.of(further));
        return format.values(types, signature.method().getDeclaringClass(), declared, signature.sharedPackages());
    }

    /** Returns the format in which this node writes arguments or a result. A disabled schedule counts, because a test can run it. */
    private static StateFormat.Values forWriting(TaskDefinition task, StateFormat.Values values) {
        return task.isDurable() || task.schedule().isDeclared() ? values : values.withRawArrays();
    }

    private static boolean isVoid(TaskDefinition task) {
        return task.signature().resultType() == void.class || task.signature().resultType() == Void.class;
    }

    /** Reads the values as they are, or else as the migrations rewrite them. */
    private @Nullable Object[] read(String task, Kind kind, StateFormat.Values values, byte[] json) {
        try {
            return values.read(json, null);
        } catch (ValueCodecException e) {
            if (!migrations.iterator().hasNext()) {
                throw unreadable(task, kind, e.getMessage() + remedy(task, e), e);
            }
            try {
                return values.readMigrated(json, tree -> migrate(task, kind, tree));
            } catch (ValueCodecException remaining) {
                throw unreadable(task, kind, remaining.getMessage() + remedy(task, remaining), remaining);
            } catch (RuntimeException failure) {
                if (tasksWithFailedMigrations.add(task)) {
                    log.warn(
                            "A TaskMigration failed for task {}. This is logged once for each task name",
                            task,
                            failure);
                }
                // The message of the failure may contain data, which the status must not show.
                String type = failure.getClass().getName();
                throw unreadable(
                        task, kind, e.getMessage() + ", and the migration threw " + type + remedy(task, e), failure);
            }
        }
    }

    private static String remedy(String task, ValueCodecException problem) {
        if (!(problem instanceof UnknownField.RefusedException refused)) {
            return ". Run a version that can read the value, or convert it in a TaskMigration bean";
        }
        return ". Run a version that has the field. If the task is right without it, remove it in a TaskMigration bean"
                + (refused.removal() == null
                        ? ""
                        : ": if (task.equals(\"" + task + "\")) { " + refused.removal() + " }");
    }

    private static CodecException unreadable(String task, Kind kind, String explanation, Exception cause) {
        return new CodecException(
                "The " + kind.name().toLowerCase(Locale.ROOT) + " of task " + task + " cannot be deserialized: "
                        + explanation,
                cause);
    }

    private Map<String, @Nullable Object> migrate(String task, Kind kind, Map<String, @Nullable Object> stored) {
        Map<String, @Nullable Object> tree = stored;
        for (TaskMigration migration : migrations) {
            tree = new LinkedHashMap<>(migration.migrate(task, kind, tree));
        }
        return tree;
    }

    // Arguments

    /**
     * Serializes the arguments of a call.
     *
     * @param arguments one value for each parameter of the task
     * @throws org.hatask.TaskArgumentException if an argument is not serializable
     */
    public byte[] writeArguments(TaskDefinition task, @Nullable Object[] arguments) {
        try {
            return forWriting(task, formats(task).arguments()).write(arguments);
        } catch (ValueCodecException e) {
            throw new TaskArgumentException(
                    "Task " + task + " was not started, because an argument cannot be serialized: " + e.getMessage()
                            + ".",
                    task.name(),
                    e);
        }
    }

    /**
     * Deserializes the arguments of a call. Accepts raw arrays for any task, because the caller's version may declare the task differently.
     *
     * <p>Drops an unknown field that is zero, false or empty. A call cannot wait for a newer node, so a release could otherwise not add a
     * primitive field while the master is older.
     *
     * @throws CodecException if the arguments do not match the declared types, or if a field would be lost or is missing
     */
    public @Nullable Object[] readArguments(TaskDefinition task, byte[] json) {
        StateFormat.Values values = formats(task).arguments().withRawArrays().with(Policy.DROP_IF_EMPTY);
        return read(task.name(), Kind.ARGUMENTS, values, json);
    }

    /**
     * Deserializes arguments from the task store.
     *
     * @throws CodecException if the arguments do not match the declared types, or if a field would be lost or is missing
     */
    public @Nullable Object[] readStoredArguments(TaskDefinition task, String json) {
        StateFormat.Values values = formats(task).arguments().with(Policy.REFUSE);
        return read(task.name(), Kind.ARGUMENTS, values, json.getBytes(StandardCharsets.UTF_8));
    }

    /** Compares two deserialized argument lists by their state, without {@code equals}. */
    public boolean areSameArguments(TaskDefinition task, @Nullable Object[] first, @Nullable Object[] second) {
        return formats(task).arguments().haveSameState(first, second);
    }

    /**
     * Returns whether the value is immutable and certainly serializable, so that the caller and the method may share
     * the object. All other values are copied, even in a local call.
     */
    public boolean isImmutable(@Nullable Object value) {
        return format.isImmutable(value);
    }

    // Results

    /**
     * Serializes a result, and never throws. A result that is not serializable is replaced as by
     * {@link #writeLostResult}.
     */
    public byte[] writeResult(TaskDefinition task, @Nullable Object result) {
        if (isVoid(task)) {
            return new byte[0];
        }
        try {
            return forWriting(task, formats(task).result()).write(result);
        } catch (ValueCodecException e) {
            log.debug("The result of task {} cannot be serialized; the caller receives a TaskResultException", task, e);
            return writeLostResult("Task " + task
                    + " was executed and is not retried, but its result cannot be serialized: " + e.getMessage() + ".");
        }
    }

    /**
     * Writes a marker for a method that has returned, but whose result cannot be delivered.
     *
     * @param why the message of the exception that {@link #readResult} throws for this marker
     */
    public byte[] writeLostResult(String why) {
        String escaped = new String(JsonStringEncoder.getInstance().quoteAsCharArray(why));
        return ('"' + escaped + '"').getBytes(StandardCharsets.UTF_8);
    }

    private static String readLostMessage(byte[] json) {
        try (JsonParser parser = JSON.createParser(ObjectReadContext.empty(), json)) {
            return String.valueOf(parser.nextStringValue());
        } catch (JacksonException e) {
            return "The result of the task is lost";
        }
    }

    /**
     * Deserializes a result.
     *
     * @throws org.hatask.TaskResultException if the result was lost or does not match the declared type
     */
    public @Nullable Object readResult(TaskDefinition task, byte[] json) {
        return readResult(
                task.name(), json, isVoid(task) ? null : formats(task).result().withRawArrays());
    }

    /** Works like {@link #readResult(TaskDefinition, byte[])}, for a result from the task store. */
    public @Nullable Object readStoredResult(TaskDefinition task, String json) {
        return readResult(
                task.name(),
                json.getBytes(StandardCharsets.UTF_8),
                isVoid(task) ? null : formats(task).result());
    }

    /**
     * Deserializes a stored result of a task that this node lacks, or declares with another result type.
     *
     * @param reader the task that needs the result; its allowed classes apply, together with those that {@code type} declares
     * @param task the name of the task that has returned the result
     * @throws org.hatask.TaskResultException if the result was lost or does not match the type
     */
    public @Nullable Object readResultAs(TaskDefinition reader, String task, String json, Class<?> type) {
        return readResult(
                task, json.getBytes(StandardCharsets.UTF_8), values(storeFormat, reader, Map.of("result", type)));
    }

    private @Nullable Object readResult(String task, byte[] json, StateFormat.@Nullable Values result) {
        if (json.length == 0) {
            return null;
        }
        if (json[0] == '"') {
            throw new TaskResultException(readLostMessage(json), task, null, null, null);
        }
        try {
            // The method has run, so the caller gets the fields that its version knows.
            return result == null ? null : read(task, Kind.RESULT, result, json)[0];
        } catch (CodecException e) {
            throw new TaskResultException(
                    "Task " + task + " was executed and is not retried. " + e.getMessage() + ".", task, null, null, e);
        }
    }

    // Checkpoints

    /**
     * Serializes a checkpoint, which is the value that a durable task saves so that its next attempt can resume.
     *
     * @throws CodecException if the value is not serializable
     */
    public byte[] writeCheckpoint(TaskDefinition task, Object value) {
        try {
            return formats(task).checkpoint().write(value);
        } catch (ValueCodecException e) {
            throw new CodecException("The checkpoint of task " + task + " cannot be serialized: " + e.getMessage(), e);
        }
    }

    /**
     * Deserializes a checkpoint.
     *
     * @throws CodecException if the checkpoint does not match the type
     */
    public <T> T readCheckpoint(TaskDefinition task, byte[] json, Class<T> type) {
        Object checkpoint = readSaved(task, "checkpoint", json, type);
        if (!type.isInstance(checkpoint)) {
            throw new CodecException(
                    "The checkpoint of task " + task + " cannot be deserialized as " + type.getName(), null);
        }
        return type.cast(checkpoint);
    }

    /** Returns why no value of this type can be the result of a step, or null. */
    public @Nullable String findStepProblem(Class<?> type) {
        return format.findProblem("result", type);
    }

    /**
     * Serializes the result of a step like a checkpoint, and also allows the classes that its type declares.
     *
     * @throws CodecException if the result is not serializable
     */
    public byte[] writeStep(TaskDefinition task, Class<?> type, @Nullable Object result) {
        try {
            return values(storeFormat, task, Map.of("result", Object.class), type)
                    .forStore()
                    .write(result);
        } catch (ValueCodecException e) {
            throw new CodecException(e.getMessage(), e);
        }
    }

    /**
     * Deserializes a checkpoint or the result of a step.
     *
     * @param name the key of the value in the tree of a migration
     * @throws CodecException if the value does not match the type
     */
    public @Nullable Object readSaved(TaskDefinition task, String name, byte[] json, Class<?> type) {
        StateFormat.Values values =
                values(storeFormat, task, Map.of(name, type)).with(new Layout.Undeclared());
        return read(task.name(), Kind.CHECKPOINT, values.with(Policy.REFUSE), json)[0];
    }

    // Errors

    /** Serializes an exception with those of its fields and causes that are serializable. Never throws. */
    public byte[] writeError(TaskDefinition task, Outcome.Failed failure) {
        return writeError(formats(task).errors(), failure);
    }

    /** Works like {@link #writeError}, but omits the fields that the exception classes of libraries declare. */
    public byte[] writeErrorForStore(TaskDefinition task, Outcome.Failed failure) {
        return writeError(formats(task).errors().forStore(), failure);
    }

    private static byte[] writeError(StateFormat.Values errors, Outcome.Failed failure) {
        Throwable error = failure.error();
        String[] types = failure.typeNames().toArray(String[]::new);
        if (failure.followsCommit()) {
            types = ObjectUtils.addObjectToArray(types, AFTER_COMMIT);
        }
        try {
            return errors.write(types, safeMessage(error), error);
        } catch (ValueCodecException e) {
            log.debug("An exception cannot be serialized; only its type and message are sent", e);
        }
        try {
            return errors.write(types, safeMessage(error), null);
        } catch (ValueCodecException e) {
            throw new IllegalStateException("Failed to serialize the type and message of an exception", e);
        }
    }

    /** Returns the truncated message, or null if there is none or {@code getMessage} throws. */
    private static @Nullable String safeMessage(Throwable error) {
        try {
            String text = error.getMessage();
            return text == null || text.length() <= MAX_MESSAGE_LENGTH
                    ? text
                    : Surrogates.cut(text, MAX_MESSAGE_LENGTH) + "…";
        } catch (RuntimeException e) {
            return null;
        }
    }

    /**
     * Recreates an exception, or creates a {@link org.hatask.RemoteTaskException} if this node lacks the exception's
     * class.
     *
     * @param nodeId the node that executed the task, which is named in the stack trace
     * @throws CodecException if the bytes are not a serialized exception
     */
    public Outcome.Failed readError(TaskDefinition task, byte[] json, String nodeId) {
        @Nullable Object[] parts;
        try {
            parts = formats(task).errors().readErrors(json, nodeId);
        } catch (ValueCodecException e) {
            throw new CodecException(
                    "The exception of task " + task + " from node " + nodeId + " cannot be deserialized", e);
        }
        // The parts are those of writeError: the type names, the message and the exception.
        List<String> types = new ArrayList<>(typeNames((String[]) parts[0]));
        boolean followsCommit = types.remove(AFTER_COMMIT);
        if (types.isEmpty()) {
            throw new CodecException("The exception of task " + task + " from node " + nodeId + " has no type", null);
        }
        if (parts[2] instanceof Throwable error && error.getClass().getName().equals(types.get(0))) {
            return new Outcome.Failed(error, types, followsCommit);
        }
        if (tasksWithLostExceptions.add(task.name())) {
            log.warn(
                    "Task {} threw {}, which cannot be restored on this node. The caller gets a RemoteTaskException, so"
                            + " catch blocks and exception handlers for the original class do not apply. Catch the exception"
                            + " in the task, and throw an exception of the application",
                    task,
                    types.get(0));
        }
        RemoteTaskException remote = new RemoteTaskException(
                "Task " + task + " failed on node " + nodeId + " with " + types.get(0)
                        + (parts[1] == null ? "" : ": " + parts[1]),
                task.name(),
                nodeId,
                types,
                parts[2] instanceof RemoteTaskException unknown ? unknown.getCause() : null);
        if (parts[2] instanceof RemoteTaskException unknown) {
            remote.setStackTrace(unknown.getStackTrace());
        }
        return new Outcome.Failed(remote, types, followsCommit);
    }

    /** Returns the names, or an empty list if any of them is not a valid class name. */
    private static List<String> typeNames(String @Nullable [] names) {
        boolean areNames = names != null
                && Arrays.stream(names)
                        .allMatch(
                                name -> name != null && TYPE_NAME.matcher(name).matches());
        return names != null && areNames ? List.of(names) : List.of();
    }
}
