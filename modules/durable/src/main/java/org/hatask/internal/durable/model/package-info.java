/**
 * Contains the interface of the task store, the records that the store reads and writes, and their state machine, {@code Transitions}.
 */
@NullMarked
package org.hatask.internal.durable.model;

import org.jspecify.annotations.NullMarked;
