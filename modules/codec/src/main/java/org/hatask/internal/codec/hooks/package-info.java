/**
 * Runs the hooks of Java serialization for values that are copied by their fields.
 *
 * <p>A <em>hook</em> is a method that Java serialization calls, such as {@code readObject} or {@code readResolve}. The
 * <em>default data</em> of a class are its own fields that are neither static nor transient. <em>Extra data</em> is
 * whatever else a hook writes to its stream or reads from it. Extra data is never stored or sent.
 */
@NullMarked
package org.hatask.internal.codec.hooks;

import org.jspecify.annotations.NullMarked;
