package org.hatask.internal.jdbc.fence;

import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import org.hatask.internal.cluster.FenceFloors;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.jdbc.ConnectionPool;
import org.hatask.internal.jdbc.ConnectionSource;
import org.hatask.internal.jdbc.DedicatedConnection;
import org.hatask.internal.jdbc.SqlDialect;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.fence.FenceMonitor.Waiter;
import org.hatask.spi.FenceBlockedException;
import org.jspecify.annotations.Nullable;

/**
 * Raises the fences of earlier application versions to their {@link FenceFloors}, once per process and fence name. A
 * frozen node of such a version is then rejected, and its transaction is terminated if the node has already passed the
 * fence.
 *
 * <p>The rows are raised on one of HA Task's own connections and committed one by one. In the caller's transaction,
 * their locks would block the current masters of other partitions. Thread-safe.
 *
 * <p>A <em>floor</em> is the lowest epoch that a fence may still accept. To <em>raise</em> a fence is to store a higher
 * epoch in its row.
 */
final class FormerFences {

    private static final Duration NETWORK_TIMEOUT = Duration.ofSeconds(30);
    private static final int LOCK_WAIT_SECONDS = 10;

    private final ConnectionSource source;
    private final String table;
    private final FenceMonitor monitor;
    private final Map<String, FenceFloors> raisedFloors = new ConcurrentHashMap<>();
    private final ReentrantLock raiseLock = new ReentrantLock();

    FormerFences(ConnectionSource source, String table, FenceMonitor monitor) {
        this.source = source;
        this.table = table;
        this.monitor = monitor;
    }

    /**
     * Raises the fences, and returns when no former master can pass a fence of this name.
     *
     * @param name the name of the fence, without a partition
     * @param durable whether the caller is a durable task, which waits for a blocked fence instead of failing
     */
    void raise(String name, FenceFloors floors, boolean durable) throws SQLException {
        if (floors.groups().isEmpty() || floors.equals(raisedFloors.get(name))) {
            return;
        }
        lock(name, durable);
        try (ConnectionPool pool = new ConnectionPool(source, 1, ConnectionPool.BorrowPolicy.ON_DEMAND)) {
            if (!floors.equals(raisedFloors.get(name))) {
                pool.execute(NETWORK_TIMEOUT, own -> raiseRows(own, name, floors, durable));
            }
            raisedFloors.put(name, floors);
        } finally {
            raiseLock.unlock();
        }
    }

    private void lock(String name, boolean durable) {
        try {
            if (!raiseLock.tryLock(durable ? Long.MAX_VALUE : LOCK_WAIT_SECONDS, TimeUnit.SECONDS)) {
                throw notRaised(name, null);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw notRaised(name, e);
        }
    }

    private static FenceBlockedException notRaised(String name, @Nullable Throwable cause) {
        return new FenceBlockedException(
                "Fence '" + name + "' cannot be passed yet, because this node is still raising the fences of an earlier"
                        + " version of the application. The calling transaction writes nothing.",
                "Try again later.",
                cause);
    }

    private boolean raiseRows(DedicatedConnection own, String name, FenceFloors floors, boolean durable)
            throws SQLException {
        Map<String, Long> committed = committedEpochs(own, name);
        Map<String, Long> rows = new TreeMap<>();
        floors.groups().forEach((group, epochs) -> {
            for (int number = 0; number < epochs.size(); number++) {
                rows.put(group.isEmpty() ? name : name + "/" + new Partition(group, number), epochs.get(number));
            }
        });
        for (Map.Entry<String, Long> row : rows.entrySet()) {
            long floor = row.getValue();
            if (row.getKey().length() <= TableFence.MAX_NAME_LENGTH
                    && committed.getOrDefault(row.getKey(), -1L) < floor) {
                raiseRow(own, row.getKey(), floor, durable);
            }
        }
        return true;
    }

    /** Raises one row. Also creates a missing row, which a frozen node could otherwise create with its old epoch. */
    private void raiseRow(DedicatedConnection own, String name, long floor, boolean durable) throws SQLException {
        FenceLock lock = new FenceLock(own.jdbc(), own.database(), table, name);
        Waiter waiter = monitor.enter(name, floor, durable);
        try {
            own.inTransaction(same -> {
                lock.create(waiter, floor);
                return lock.raise(waiter, floor);
            });
        } finally {
            waiter.leave();
        }
    }

    /**
     * Returns the committed epochs of the rows whose names start with the name. LIKE wildcards in the name are
     * harmless, because a row that this query misses is only raised again.
     */
    private Map<String, Long> committedEpochs(DedicatedConnection own, String name) throws SQLException {
        SqlSession session =
                new SqlSession(own.jdbc(), new SqlDialect(own.database(), table, Map.of("table", table)), 0, true);
        String sql = "SELECT name, epoch FROM {table} WHERE name LIKE :prefix";
        Map<String, Long> epochs = new HashMap<>();
        own.inTransaction(same -> session.query(
                        sql, Map.of("prefix", name + "%"), row -> Map.entry(row.getString(1), row.getLong(2))))
                .forEach(row -> epochs.put(row.getKey(), row.getValue()));
        return epochs;
    }
}
