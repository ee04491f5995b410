/** How a node joins, drains and leaves. */
@NullMarked
package org.hatask.internal.lifecycle;

import org.jspecify.annotations.NullMarked;
