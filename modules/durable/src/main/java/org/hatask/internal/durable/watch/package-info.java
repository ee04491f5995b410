/**
 * Finds the problems of stored work that the status reports. {@code WorkWatch} runs the detectors, and combines their results into a
 * {@code DurableStatus}.
 *
 * <p>A <em>detector</em> reads the task store periodically, and keeps its last result. Every node runs all detectors for the whole cluster.
 * Their state is only in memory, so a node that has just started needs some checks to report a problem. Only the results of
 * {@code UnreadableWorkDetector} depend on the version of the node.
 *
 * <p>A failure is <em>unresolved</em> until a later success or an operator clears it.
 */
@NullMarked
package org.hatask.internal.durable.watch;

import org.jspecify.annotations.NullMarked;
