package org.hatask.internal.durable.watch;

import org.hatask.internal.durable.model.SampleStore;

/**
 * A waiting task or a schedule whose values this node cannot read.
 *
 * @param why names the value and the problem
 * @param hasNewerNode whether a member with a higher version of the application has the task. That is usual in a rollout
 */
public record UnreadableWork(SampleStore.Item item, String why, boolean hasNewerNode) {}
