/**
 * Implements the coordination store on ZooKeeper, with Curator's leader latch for the election. Also contains the embedded development
 * server. Comments use "znode" for an entry in ZooKeeper, and "node" for a member of the cluster.
 */
@NullMarked
package org.hatask.internal.zookeeper;

import org.jspecify.annotations.NullMarked;
