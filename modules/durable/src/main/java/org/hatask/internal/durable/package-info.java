/**
 * Contains the entry points to durable tasks and schedules, and assembles the sub-packages, which do not use this package.
 *
 * <p>{@code DurableTasks} and {@code DurableSchedules} implement the public API, {@code TaskManager} serves the lifecycle and the operators,
 * and {@code DurableRuntime} creates the running parts.
 */
@NullMarked
package org.hatask.internal.durable;

import org.jspecify.annotations.NullMarked;
