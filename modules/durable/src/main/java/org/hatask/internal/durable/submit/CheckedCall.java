package org.hatask.internal.durable.submit;

import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;

/**
 * A call whose task and arguments were validated.
 *
 * @param arguments the serialized arguments
 * @param taskKey the text of the {@link org.hatask.TaskKey} argument; null if the task has no key
 */
public record CheckedCall(
        TaskDefinition task, String arguments, @Nullable String taskKey) {}
