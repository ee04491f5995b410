/**
 * Defines the coordination store, which ZooKeeper, the database and the memory implement. A <em>record</em> is a
 * versioned value at a path. An <em>ephemeral</em> record is deleted when the session of its node ends. The
 * <em>loop</em> is the one thread that runs a node's coordination work.
 */
@NullMarked
package org.hatask.internal.coordination.store;

import org.jspecify.annotations.NullMarked;
