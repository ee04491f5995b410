/** The masters of groups and of their partitions: who is to be one, and being it. */
@NullMarked
package org.hatask.internal.coordination.groups;

import org.jspecify.annotations.NullMarked;
