/** An in-memory coordination store, for clusters whose nodes all run in one process. */
@NullMarked
package org.hatask.internal.coordination.memory;

import org.jspecify.annotations.NullMarked;
