package org.hatask.internal.durable.submit;

import java.util.Optional;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskJson;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;

/**
 * Describes what follows the failure of a task. {@link TaskRecord#onFailure} stores this as JSON, because the node that writes a failure
 * may run another application, or another version, without the task or the handler.
 *
 * @param handler the handler that the submitting node declares
 * @param skipsDefault true for a task of the default handler, and for every task that follows from that task. The default handler ignores
 *     their failures. Otherwise a handler that submits an alert would loop for as long as alerts fail
 */
public record OnFailure(@Nullable Handler handler, boolean skipsDefault) {

    private static final OnFailure NOTHING = new OnFailure(null, false);

    /**
     * Holds all that a node needs to submit a handler.
     *
     * @param isDefault whether the handler is {@code ha.durable.on-failure}
     */
    public record Handler(String task, int maxAttempts, int priority, boolean isDefault) {

        /** Rejects stored values with which the insert of the handler would fail, and with it the write of the failure. */
        public Handler {
            if (!task.matches(".{1,255}")
                    || !OneLine.isClean(task)
                    || maxAttempts < 1
                    || Math.abs((long) priority) > TaskFlow.MAX_PRIORITY) {
                throw new IllegalArgumentException("The name or the settings of a failure handler are invalid");
            }
        }
    }

    /** Returns the handler that this node declares for a task. */
    static Optional<Handler> declared(TaskRegistry registry, TaskDefinition task) {
        Optional<TaskDefinition> defaultHandler = registry.defaultFailureHandler();
        return Optional.ofNullable(task.stored().onFailure())
                .flatMap(registry::find)
                .or(() -> defaultHandler)
                .map(handler -> new Handler(
                        handler.name(),
                        handler.retry().maxAttempts(),
                        handler.flow().priority(),
                        handler.equals(defaultHandler.orElse(null))));
    }

    /**
     * Returns the value of {@link TaskRecord#onFailure} for a new task.
     *
     * @param task null if this node does not have the task
     */
    public static @Nullable String describe(
            TaskRegistry registry, @Nullable TaskDefinition task, boolean skipsDefault) {
        OnFailure value =
                new OnFailure(task == null ? null : declared(registry, task).orElse(null), skipsDefault);
        return value.equals(NOTHING) ? null : TaskJson.toJson(value);
    }

    /** Reads a value of {@link TaskRecord#onFailure}. Returns empty if the JSON is invalid. */
    static Optional<OnFailure> read(@Nullable String json) {
        return json == null ? Optional.of(NOTHING) : TaskJson.read(json, OnFailure.class);
    }

    public static boolean skipsDefault(@Nullable String json) {
        return read(json).orElse(NOTHING).skipsDefault();
    }
}
