/**
 * The executing side of a task call: admits attempts, runs their methods on bounded thread pools, stops them on a
 * timeout or demotion, and drains them before a shutdown.
 */
@NullMarked
package org.hatask.internal.execute;

import org.jspecify.annotations.NullMarked;
