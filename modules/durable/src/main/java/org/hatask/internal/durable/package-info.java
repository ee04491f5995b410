/**
 * Contains the entry points to durable tasks and schedules, and assembles the sub-packages, which do not use this package.
 *
 * <p>{@code DurableTasks} and {@code DurableSchedules} implement the public API. {@code TaskReads} and {@code TaskCommands} read and change
 * stored tasks, for that API and for operators. {@code DurableTasks} is a facade: {@code Submitter} stores the calls, {@code TaskFutures}
 * delivers their results, and {@code ApplicationCommands} ties a command to the application's transaction.
 *
 * <p>{@code TaskManager} serves the lifecycle. At its start, it chooses the <em>mode</em>, which is a {@code DurableMode}:
 *
 * <ul>
 *   <li>{@code DurableRuntime} runs durable tasks, schedules and batches on a node with a task store.
 *   <li>{@code SchedulesOnlyMode} runs the declared schedules on a node without a task store.
 *   <li>{@code ManualRuntime.TestMode} has a task store too, but runs a task only when a test asks for it.
 * </ul>
 *
 * <p>The classes have no circle. From the top: {@code TaskManager} creates the modes and their users.
 * The API, the commands and the reads use {@code CurrentMode}, which leads to the running mode, or to the {@code IdleMode}.
 * All of them get the store from {@code TaskStoreAccess}.
 * So a submission flows from {@code Submitter} to the store, and then through {@code CurrentMode} to the wake-up of a node.
 */
@NullMarked
package org.hatask.internal.durable;

import org.jspecify.annotations.NullMarked;
