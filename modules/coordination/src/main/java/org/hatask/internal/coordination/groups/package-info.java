/**
 * Assigns a master to each partition of each group, and tracks the partitions that this node owns. Also keeps nodes with conflicting task
 * declarations out of the cluster.
 */
@NullMarked
package org.hatask.internal.coordination.groups;

import org.jspecify.annotations.NullMarked;
