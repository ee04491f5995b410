/** Implements the task store on ZooKeeper. Each node keeps all tasks in a local cache, and writes with version checks. */
@NullMarked
package org.hatask.internal.zookeeper.tasks;

import org.jspecify.annotations.NullMarked;
