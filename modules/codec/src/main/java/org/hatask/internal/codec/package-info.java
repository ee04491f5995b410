/**
 * Serializes values as JSON by their fields, and deserializes them. Task arguments, results and exceptions use this
 * format between nodes and in the task store. This package does not depend on tasks. {@link
 * org.hatask.internal.codec.StateFormat} is the entry point.
 */
@NullMarked
package org.hatask.internal.codec;

import org.jspecify.annotations.NullMarked;
