/**
 * Binds and checks the properties below {@code ha}. {@code HaProperties} is the root. A <em>section</em>, such as
 * {@code ha.node}, is a record that checks its values in its constructor. The {@code @param} texts of the records
 * become the descriptions that an IDE shows.
 *
 * <p>{@code PropertyNameCheck} and {@code TaskPropertyCheck} reject unknown names. {@code NamedProperties} applies
 * environment variables to the tasks and limits that they name.
 */
@NullMarked
package org.hatask.internal.autoconfigure.properties;

import org.jspecify.annotations.NullMarked;
