/**
 * Describes the tables of the task store, and converts between their rows and the records of tasks, batches and
 * schedules. This includes encryption and the database's time.
 */
@NullMarked
package org.hatask.internal.jdbc.rows;

import org.jspecify.annotations.NullMarked;
