/**
 * Measures nodes that get more calls than they can finish, and healthy loads that must not suffer from the protection against that.
 *
 * <p>A {@code Cluster} starts each {@code OverloadNode} as a process. A node makes the calls of a {@code Load} itself, in a
 * {@code Run}, and responds with a {@code Score}.
 */
@NullMarked
package org.hatask.benchmarks.overload;

import org.jspecify.annotations.NullMarked;
