/**
 * Membership, master election and operator commands. The logic is shared by all stores and uses only the {@link
 * org.hatask.internal.coordination.CoordinationStore} interface. Each store has an adapter in a package of its own.
 *
 * <p>This package uses the following terms:
 *
 * <ul>
 *   <li>The <em>store</em> is the coordination store, not the task store. A <em>record</em> is a versioned value at a path in the store.
 *   <li>An <em>ephemeral</em> record is deleted when the session of the node that created the record ends.
 *   <li>The <em>loop</em> is the one thread that runs a node's coordination work; see {@link org.hatask.internal.coordination.Loop}.
 *   <li>To <em>lead</em> means to be master. A <em>candidate</em> is a node that takes part in the election.
 *   <li>A master is <em>deposed</em> when another node deletes the master's records without a hand-over.
 *   <li>A node is <em>appointed</em> when an operator has chosen the node as master.
 * </ul>
 */
@NullMarked
package org.hatask.internal.coordination;

import org.jspecify.annotations.NullMarked;
