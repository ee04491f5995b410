/**
 * Holds the lease and the claimed tasks of this node, executes these tasks, and recovers the tasks of lost nodes. The package {@code claim}
 * decides which tasks to claim, and the package {@code transaction} commits their state with the application's data. The child of a batch
 * and the run of a schedule are ordinary tasks here.
 *
 * <p>A <em>worker</em> is a node's registration in the task store, whether or not the node is the master. A <em>claim</em> reserves a task for
 * a worker, and a <em>slot</em> is the capacity to execute one {@code Run}, which has one task unless the method has {@code bulk}. A <em>transition</em> is a function that derives the next record
 * of a task from the current one.
 */
@NullMarked
package org.hatask.internal.durable.worker;

import org.jspecify.annotations.NullMarked;
