/** Runs a task on this node. */
@NullMarked
package org.hatask.internal.execute;

import org.jspecify.annotations.NullMarked;
