/** Durable tasks in ZooKeeper. */
@NullMarked
package org.hatask.internal.zookeeper.tasks;

import org.jspecify.annotations.NullMarked;
