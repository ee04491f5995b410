/** Durable tasks in the application's database. */
@NullMarked
package org.hatask.internal.jdbc.tasks;

import org.jspecify.annotations.NullMarked;
