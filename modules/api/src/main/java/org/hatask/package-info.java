/**
 * Contains the API of HA Task. Start with {@link org.hatask.HaTask}, which turns a bean method into a task of the cluster.
 *
 * <ul>
 *   <li>{@link org.hatask.TaskContext} describes the running attempt to the method.
 *   <li>{@link org.hatask.HaCluster}, {@link org.hatask.HaTasks} and {@link org.hatask.HaSchedules} are beans for membership, durable
 *       tasks and schedules.
 *   <li>The subtypes of {@link org.hatask.HaEvent} are Spring application events. Receive them with {@code @EventListener}. They are published
 *       asynchronously on a thread of HA Task, so a slow listener delays later events.
 *   <li>{@link org.hatask.HaException} is the base class of the exceptions.
 * </ul>
 *
 * <p>The values that HA Task returns or publishes, such as {@link org.hatask.DurableTask} and the events, are immutable, and equal if
 * their contents are equal. A controller can return them as JSON. Their interfaces may gain methods in any version, so do not implement
 * them. In a unit test, create a value with the static method {@code of}, or with a mocking library.
 *
 * <p>A parameter or result may be null only if it is marked {@code @Nullable}.
 */
@NullMarked
package org.hatask;

import org.jspecify.annotations.NullMarked;
