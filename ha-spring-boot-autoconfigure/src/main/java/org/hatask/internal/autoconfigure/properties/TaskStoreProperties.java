package org.hatask.internal.autoconfigure.properties;

import static org.hatask.internal.autoconfigure.properties.ValueChecks.require;
import static org.hatask.internal.autoconfigure.properties.ValueChecks.requireSecondToDay;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * Properties of the task store.
 *
 * @param type store for durable tasks. Defaults to jdbc with ha.coordination.type=jdbc, and otherwise to none
 * @param dataSource bean name of a separate data source for the tasks. Defaults to ha.jdbc.data-source
 * @param maxPayload maximum size of a task's arguments, of its result and of its checkpoint.
 *     One character counts as one byte
 * @param statementTimeout timeout of one SQL statement, for type jdbc
 * @param metricsRefresh how long the task counts are cached before a scrape of the metrics queries the store again
 * @param encrypt whether to encrypt and authenticate the values of tasks in the database with ha.security.key
 * @param acceptUnencrypted whether a node that encrypts also runs and encrypts unencrypted tasks. Use only while
 *     turning encryption on or off, because anyone who can write to the tables can submit such a task
 */
public record TaskStoreProperties(
        @Nullable TaskStoreType type,
        @Nullable String dataSource,
        @DefaultValue("1MB") DataSize maxPayload,
        @DefaultValue("10s") Duration statementTimeout,
        @DefaultValue("10s") Duration metricsRefresh,
        boolean encrypt,
        boolean acceptUnencrypted) {

    /** The kind of task store. */
    public enum TaskStoreType {
        /** No store. Direct calls and schedules work, but durable tasks do not. */
        NONE,
        /** The application's database. Submitting a task joins the caller's transaction. */
        JDBC
    }

    public TaskStoreProperties {
        require(
                maxPayload.toBytes() >= 1024 && maxPayload.toBytes() <= 256L * 1024 * 1024,
                "ha.task-store.max-payload",
                maxPayload,
                "between 1KB and 256MB");
        requireSecondToDay("ha.task-store.statement-timeout", statementTimeout);
        requireSecondToDay("ha.task-store.metrics-refresh", metricsRefresh);
    }

    public int maxCharacters() {
        return (int) maxPayload.toBytes();
    }
}
