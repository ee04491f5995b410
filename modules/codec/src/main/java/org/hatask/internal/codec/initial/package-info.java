/**
 * Finds the values of fields and parameters that are missing from the input, because an older version lacked them.
 *
 * <p>A field gets the constant that the constructor without arguments leaves in it. Without that constructor, and for a parameter, the
 * value is null if the declaration allows null and has no <em>initializer</em>: a default that the source code gives it.
 *
 * <p>Only a <em>constant</em> is used: a value that is the same on each node and at each time, such as {@code 1}, an enum
 * constant, {@code Duration.ofDays(3)} or a new empty list. Running the constructor cannot tell a constant from the clock or
 * a thread-local, so this package reads the constructor's bytecode. Code is <em>pure</em> if it reads only constants and
 * changes nothing outside its new object. Only pure code is ever run.
 */
@NullMarked
package org.hatask.internal.codec.initial;

import org.jspecify.annotations.NullMarked;
