package org.hatask.internal.jdbc.tasks;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.hatask.internal.durable.ControlledClaim;
import org.hatask.internal.durable.TaskQueue;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.TaskRecord;

/** Runs the work that needs the {@link FlowLock}: claims of tasks with a key or a limit, and the maintenance of lanes. Thread-safe. */
final class JdbcFlowControl {

    private static final String IS_USED = """
            (SELECT 1 FROM {lock} WHERE cluster = {cluster})
            UNION ALL ({first 1 SELECT 1 FROM {signals} {index signal_lane} WHERE cluster = {cluster} ORDER BY {h2 cluster,} lane})
            """;

    private final TaskStoreConnections connections;
    private final CorruptRowQuarantine quarantine;
    private final FlowLock lock;
    private final LaneSignals signals = new LaneSignals();

    /** Whether the last maintenance has left work. */
    private volatile boolean hasBacklog;

    JdbcFlowControl(TaskStoreConnections connections, CorruptRowQuarantine quarantine) {
        this.connections = connections;
        this.quarantine = quarantine;
        lock = new FlowLock(connections);
    }

    /** Claims from the queues. Returns nothing if the lock is not available. */
    List<TaskRecord> claim(ClaimRequest request, Map<TaskQueue, Instant> dueQueues) {
        return lock.run((session, now) -> {
                    JdbcLaneStorage storage =
                            new JdbcLaneStorage(connections, new LaneTables(session, signals, now), request);
                    new ControlledClaim<>(storage, request, dueQueues, now).run();
                    return storage.claimed();
                })
                .map(quarantine::filter)
                .orElse(List.of());
    }

    /** Applies the signals that no claim has read, and deletes old rows. Returns whether more may be left to do. */
    boolean runMaintenance() {
        if (connections.query(IS_USED, Map.of(), row -> true).isEmpty()) {
            return false;
        }
        if (hasBacklog) {
            FlowLock.yieldToWaiters();
        }
        hasBacklog = lock.run((session, now) -> {
                    LaneTables tables = new LaneTables(session, signals, now);
                    boolean hasSignals = tables.applySignals();
                    boolean hasMore = tables.pruneStarts() || hasSignals;
                    if (!hasMore) {
                        tables.repair();
                    }
                    return hasMore;
                })
                // A busy lock must not postpone the rest of a backlog until the next regular maintenance.
                .orElse(hasBacklog);
        return hasBacklog;
    }
}
