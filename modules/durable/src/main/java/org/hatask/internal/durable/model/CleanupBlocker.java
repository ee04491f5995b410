package org.hatask.internal.durable.model;

import java.time.Duration;

/**
 * Describes an old snapshot that keeps the database from removing many dead rows of tasks. Every scan of an index must then pass these
 * rows again.
 *
 * @param holder names the session, standby, replication slot or prepared transaction. Never contains the text of a query
 * @param age a lower bound of the age of the holder's transaction
 * @param deadRows the database's estimate for the task table
 */
public record CleanupBlocker(String holder, Duration age, long deadRows) {}
