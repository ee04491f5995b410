/**
 * Stores durable tasks in the application's database. {@link org.hatask.internal.jdbc.tasks.JdbcTaskStore} is the entry
 * point.
 */
@NullMarked
package org.hatask.internal.jdbc.tasks;

import org.jspecify.annotations.NullMarked;
