/** Keeps masters of the past out of a database. */
@NullMarked
package org.hatask.internal.jdbc.fence;

import org.jspecify.annotations.NullMarked;
