/**
 * Provides the threads and queues in which attempts and callbacks run. A <em>fair share</em> is the part of a pool that
 * one task may use while other tasks wait.
 */
@NullMarked
package org.hatask.internal.execute.pool;

import org.jspecify.annotations.NullMarked;
