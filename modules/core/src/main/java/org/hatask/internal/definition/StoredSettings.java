package org.hatask.internal.definition;

import static java.util.Objects.requireNonNullElse;

import java.time.Duration;
import org.hatask.HaTask;
import org.jspecify.annotations.Nullable;

/**
 * The settings of the durable tasks and scheduled runs of a task. The default time limits of direct calls do not apply to them. An
 * imported task has neither {@code then} nor {@code onFailure}, because the executing application decides them.
 *
 * @param timeout the maximum duration of one attempt, or {@link TaskDefinition#NO_LIMIT}
 * @param slowAfter the duration after which an attempt appears in the status, or {@link TaskDefinition#NO_LIMIT}
 * @param concurrency how many runs a node executes at once; null if the method sets no limit
 * @param retention how long a finished run is kept; null for the default
 * @param then the task that runs when this task and its children have finished; null if this task forms no batch
 * @param onFailure the failure handler that the task itself declares; null if it declares none
 * @param bulk how many durable tasks one run may join, at most {@link #MAX_BULK}; 0 if each task runs alone
 */
public record StoredSettings(
        Duration timeout,
        Duration slowAfter,
        @Nullable NodeConcurrency concurrency,
        @Nullable Duration retention,
        @Nullable String then,
        @Nullable String onFailure,
        int bulk) {

    /** The most tasks that one run can join, which is the most that one claim takes. */
    public static final int MAX_BULK = 100;

    static StoredSettings read(TaskMethod task) {
        TaskOverride override = task.override();
        HaTask annotation = task.annotation();
        Duration retention = task.resolveDuration("retention", override.retention(), annotation.retention());
        if (retention != null) {
            task.check(
                    "retention",
                    retention,
                    task.isDurableOrScheduled(),
                    "left out unless the task is durable or scheduled");
        }
        return new StoredSettings(
                requireNonNullElse(task.timeout(), TaskDefinition.NO_LIMIT),
                requireNonNullElse(task.slowAfter(), TaskDefinition.NO_LIMIT),
                NodeConcurrency.find(task.beanName(), task.beanClass(), task.method(), task.placeholders()),
                retention,
                task.isImported() ? null : then(task),
                task.isImported() ? null : taskName(task, override.onFailure(), annotation.onFailure()),
                bulk(task));
    }

    static int bulk(TaskMethod task) {
        int bulk = requireNonNullElse(task.override().bulk(), task.annotation().bulk());
        task.check("bulk", bulk, bulk >= 0 && bulk <= MAX_BULK, "between 0 and " + MAX_BULK);
        return bulk;
    }

    /** Returns the task that follows the batch, or null if the task is no parent. */
    static @Nullable String then(TaskMethod task) {
        return taskName(task, task.override().then(), task.annotation().then());
    }

    /** Returns the name of another task, or null for none. An empty name in the configuration overrides the annotation. */
    private static @Nullable String taskName(TaskMethod task, @Nullable String configured, String annotated) {
        String other = configured != null ? configured : task.resolve(annotated);
        return other.isBlank() ? null : other.strip();
    }
}
