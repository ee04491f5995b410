/**
 * Implements the database fence, which rejects the writes of a former master. {@link
 * org.hatask.internal.jdbc.fence.TableFence} is the entry point.
 */
@NullMarked
package org.hatask.internal.jdbc.fence;

import org.jspecify.annotations.NullMarked;
