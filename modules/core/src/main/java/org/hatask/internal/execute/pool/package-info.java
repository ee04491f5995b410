/**
 * Provides the threads and queues in which attempts and callbacks run. A <em>fair share</em> is the part of a pool that
 * one task may use while other tasks wait. A <em>throttle</em> lowers that part while the calls of the task overload the node.
 * A <em>round</em> is one check of all attempts by the watchdog.
 */
@NullMarked
package org.hatask.internal.execute.pool;

import org.jspecify.annotations.NullMarked;
