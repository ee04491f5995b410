package org.hatask.internal.durable.submit;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Supplier;
import org.hatask.TaskArgumentException;
import org.hatask.internal.attempt.CodecException;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.intercept.SubmissionCheck;
import org.hatask.internal.text.Surrogates;
import org.jspecify.annotations.Nullable;

/** Validates and authorizes the calls of durable tasks, and serializes their arguments. Stateless. */
public record CallChecker(Supplier<TaskRegistry> registry, TaskCodec codec, SubmissionCheck submissionCheck) {

    /** Rejects null. The application may be compiled without a null checker. */
    @SuppressWarnings("ConstantValue")
    public static void requireArgument(Object value, String description) {
        if (value == null) {
            throw new IllegalArgumentException("The " + description + " must not be null.");
        }
    }

    /** Checks a call that has passed the proxy of its bean, which has authorized the call. */
    public CheckedCall checkInterceptedCall(TaskDefinition task, @Nullable Object[] arguments) {
        return new CheckedCall(
                task, serializeArguments(task, arguments), task.flow().key(arguments));
    }

    /**
     * Checks a call by task name.
     *
     * @throws IllegalArgumentException if this node has no such durable task, or the arguments do not match its parameters
     */
    public CheckedCall checkCall(String task, @Nullable Object[] arguments) {
        TaskDefinition definition = requireDurable(task);
        requireArgument(arguments, "array of arguments (to pass a single null argument, write (Object) null)");
        int expected = definition.signature().parameterTypes().size();
        if (arguments.length != expected) {
            throw new IllegalArgumentException("Task '" + task + "' takes " + expected
                    + (expected == 1 ? " argument" : " arguments") + ", not " + arguments.length + ".");
        }
        return checkArguments(definition, ArgumentWidening.widen(definition, arguments));
    }

    /** Works like {@link #checkCall(String, Object[])}, for a call that a schedule will make. */
    public CheckedCall checkScheduledCall(String task, @Nullable Object[] arguments) {
        requireArgument(task, "name of the task");
        registry.get().find(task).ifPresent(submissionCheck::requireSchedulable);
        return checkCall(task, arguments);
    }

    /**
     * Checks the call of a stored task, without authorizing it.
     *
     * @throws IllegalStateException if this node cannot read the arguments
     */
    public CheckedCall checkStoredCall(TaskRecord stored) {
        TaskDefinition task = registry.get().find(stored.task()).orElseThrow();
        try {
            codec.readStoredArguments(task, stored.arguments());
        } catch (CodecException e) {
            throw new IllegalStateException("The task is unreadable on this node. " + e.getMessage(), e);
        }
        return new CheckedCall(task, stored.arguments(), stored.flow().key());
    }

    /** Refuses a wrong name or type, because the result would otherwise say that the key has no tasks. */
    public TaskQuery.Key checkKey(String task, Object key) {
        requireArgument(key, "key");
        String text = ArgumentWidening.keyOf(requireDurable(task), key);
        if (text.isEmpty()) {
            throw new IllegalArgumentException(
                    "The key must not be empty, because it would select all tasks whose @TaskKey argument is null.");
        }
        Surrogates.requireWhole(text, "The key");
        return TaskQuery.Key.taskKey(text);
    }

    private TaskDefinition requireDurable(String task) {
        requireArgument(task, "name of the task");
        TaskDefinition definition = registry.get()
                .find(task)
                .orElseThrow(() -> new IllegalArgumentException(
                        "There is no task '" + task + "' on this node; durable tasks are " + durableNames() + "."));
        if (!definition.isDurable()) {
            throw new IllegalArgumentException("Task '" + task
                    + "' is not durable: annotate it with @HaTask(delivery = DURABLE). Durable tasks are "
                    + durableNames() + ".");
        }
        return definition;
    }

    /** Checks a call that nothing has authorized yet. */
    public CheckedCall checkArguments(TaskDefinition definition, @Nullable Object[] arguments) {
        String serialized;
        try {
            serialized = serializeArguments(definition, arguments);
        } catch (TaskArgumentException e) {
            throw new IllegalArgumentException(
                    ArgumentWidening.describeMismatch(definition, arguments)
                            .orElseGet(() -> String.valueOf(e.getMessage())),
                    e);
        }
        submissionCheck.requirePassed(definition, arguments);
        return new CheckedCall(definition, serialized, definition.flow().key(arguments));
    }

    public List<String> durableNames() {
        return registry.get().all().stream()
                .filter(TaskDefinition::isDurable)
                .map(TaskDefinition::name)
                .toList();
    }

    /** Serializes the arguments and deserializes them as a test, so that arguments that no node could read are never stored. */
    private String serializeArguments(TaskDefinition task, @Nullable Object[] arguments) {
        String json = new String(codec.writeArguments(task, arguments), StandardCharsets.UTF_8);
        try {
            codec.readStoredArguments(task, json);
        } catch (CodecException e) {
            throw new TaskArgumentException(String.valueOf(e.getMessage()), task.name(), e);
        }
        return json;
    }
}
