/**
 * Stores, claims and executes durable tasks and schedules.
 *
 * <p>{@link org.hatask.internal.durable.TaskManager} is the entry point, and {@link org.hatask.internal.durable.Transitions} defines the
 * state machine of a stored task. {@code TaskWorker} executes tasks on this node, and {@code TaskSupervisor} recovers the tasks of lost
 * nodes.
 *
 * <p>A <em>worker</em> in this package is a node's registration in the task store, whether or not the node is the master. A <em>step</em>
 * is a function that derives the next record of a task from the current record.
 */
@NullMarked
package org.hatask.internal.durable;

import org.jspecify.annotations.NullMarked;
