/**
 * The executing side of a task call: admits attempts, runs their methods on bounded thread pools, stops them on a
 * timeout or demotion, and drains them before a shutdown. Also contains the task definitions and outcomes that the
 * caller's side uses.
 */
@NullMarked
package org.hatask.internal.execute;

import org.jspecify.annotations.NullMarked;
