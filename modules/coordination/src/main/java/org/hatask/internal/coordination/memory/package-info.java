/** The memory of a process as the store of coordination: for nodes that all live in it. */
@NullMarked
package org.hatask.internal.coordination.memory;

import org.jspecify.annotations.NullMarked;
