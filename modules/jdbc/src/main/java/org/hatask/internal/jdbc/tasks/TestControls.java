package org.hatask.internal.jdbc.tasks;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.hatask.internal.durable.model.StoredTimes;
import org.hatask.internal.jdbc.rows.StoreTime;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;

/** Moves the clock of a {@link JdbcTaskStore} and empties its tables, for the test kit. Thread-safe. */
public record TestControls(TaskStoreConnections connections) {

    /** Sets the time of the store ahead of the clock of the database. The test kit does this on all nodes to move the clock. */
    public void setClockOffset(Duration offset) {
        connections.setTime(new StoreTime(offset, null));
    }

    /** Stops the clock of the store at this time. */
    public void stopClockAt(Instant time) {
        connections.setTime(new StoreTime(Duration.ZERO, StoredTimes.normalize(time)));
    }

    /** Deletes the tasks, schedules, batches and limits of this cluster. The workers stay registered. */
    public void deleteAll() {
        // The schedules and batches come first, because a job that is still running can submit their tasks.
        deleteRows("schedules", "batches", "tasks", "history", "keys", "checkpoints", "steps", "progress");
        deleteRows("lanes", "signals", "rates", "control");
    }

    /** Deletes every row of the cluster of a test that has ended. */
    void deleteCluster() {
        deleteAll();
        deleteRows("keyLocks", "workers", "activity", "secrets", "markers");
    }

    private void deleteRows(String... tables) {
        for (String table : tables) {
            connections.update("DELETE FROM {" + table + "} WHERE cluster = {cluster}", Map.of());
        }
    }
}
