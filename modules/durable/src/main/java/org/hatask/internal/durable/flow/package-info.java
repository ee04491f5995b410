/**
 * Decides how many tasks may start, and in which order.
 *
 * <p>A <em>limit</em> bounds the concurrency or the rate of tasks in the cluster. A <em>queue</em> holds the waiting tasks of one name and
 * priority, and a <em>lane</em> those of one key in a queue.
 */
@NullMarked
package org.hatask.internal.durable.flow;

import org.jspecify.annotations.NullMarked;
