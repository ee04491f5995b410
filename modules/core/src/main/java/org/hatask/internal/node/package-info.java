/**
 * Assembles the engine of one node, and connects it to the start and the stop of the application. {@link
 * org.hatask.internal.node.ClusterParts} makes the node a member, and {@link org.hatask.internal.node.Engine} runs its tasks.
 */
@NullMarked
package org.hatask.internal.node;

import org.jspecify.annotations.NullMarked;
