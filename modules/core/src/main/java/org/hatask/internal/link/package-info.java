/** The wire between two nodes. */
@NullMarked
package org.hatask.internal.link;

import org.jspecify.annotations.NullMarked;
