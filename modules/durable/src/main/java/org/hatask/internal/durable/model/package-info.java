/** Contains the interface of the task store, and the immutable records that the store reads and writes. */
@NullMarked
package org.hatask.internal.durable.model;

import org.jspecify.annotations.NullMarked;
