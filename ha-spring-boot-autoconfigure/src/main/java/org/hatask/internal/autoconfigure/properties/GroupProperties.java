package org.hatask.internal.autoconfigure.properties;

import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties of a group.
 *
 * @param partitions number of partitions into which the group's keys are divided. Each partition has its own
 *     master. Applies to tasks with a @TaskKey parameter and must be the same on every node. Defaults to 1
 */
public record GroupProperties(@DefaultValue("1") int partitions) {}
