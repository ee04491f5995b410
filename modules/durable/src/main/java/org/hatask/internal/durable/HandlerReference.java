package org.hatask.internal.durable;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskRegistry;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;

/**
 * Holds all that a node needs to submit a failure handler. {@link TaskRecord#onFailure} stores these values, because the node that
 * writes a failure may run another application, or another version, without the task or the handler.
 *
 * @param isDefault whether the handler is {@code ha.durable.on-failure}
 */
public record HandlerReference(boolean isDefault, int maxAttempts, int priority, String task) {

    private static final Pattern TEXT =
            Pattern.compile("(default|own) ([1-9]\\d{0,8}) (-?(?:\\d{1,3}|1000)) (.{1,255})");
    private static final int MAX_ATTEMPTS = 999_999_999;

    /** Returns the handler that this node declares for a task. */
    static Optional<HandlerReference> of(TaskRegistry registry, TaskDefinition task) {
        Optional<TaskDefinition> defaultHandler = registry.defaultFailureHandler();
        return Optional.ofNullable(task.onFailure())
                .flatMap(registry::find)
                .or(() -> defaultHandler)
                .map(handler -> new HandlerReference(
                        handler.equals(defaultHandler.orElse(null)),
                        Math.min(handler.retry().maxAttempts(), MAX_ATTEMPTS),
                        handler.flow().priority(),
                        handler.name()));
    }

    /** Returns the value of {@link TaskRecord#onFailure} for a task of this node. */
    public static @Nullable String describe(TaskRegistry registry, TaskDefinition task) {
        return of(registry, task)
                .map(handler -> (handler.isDefault ? "default " : "own ") + handler.maxAttempts + " " + handler.priority
                        + " " + handler.task)
                .orElse(null);
    }

    /** Reads a value of {@link TaskRecord#onFailure}. Returns empty if the text is invalid. */
    static Optional<HandlerReference> parse(String text) {
        Matcher parts = TEXT.matcher(text);
        return parts.matches() && OneLine.isClean(text)
                ? Optional.of(new HandlerReference(
                        parts.group(1).equals("default"),
                        Integer.parseInt(parts.group(2)),
                        Integer.parseInt(parts.group(3)),
                        parts.group(4)))
                : Optional.empty();
    }
}
