/** Writes values by their state, as JSON, and makes them again: what travels between nodes and into records. Knows no tasks. */
@NullMarked
package org.hatask.internal.codec;

import org.jspecify.annotations.NullMarked;
