package org.hatask.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import org.springframework.jdbc.datasource.DataSourceUtils;

/**
 * Switches off the <em>snapshot check</em> of a session, which rolls a transaction back if it locks a row that is newer than its snapshot.
 * HA Task's statements depend only on the rows that they have locked, so they need no such check. With the check, a transaction that
 * reads first could never lock a busy row, such as a fence.
 *
 * <p>{@link #close} switches the check on again for the application's statements. The thread of the connection owns the instance.
 */
public final class SnapshotCheck implements AutoCloseable {

    /** The physical connections that had no check to switch off. They are not asked again. */
    private static final Set<Object> UNCHECKED =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    private final Connection connection;
    private final List<String> restore;

    private SnapshotCheck(Connection connection, List<String> restore) {
        this.connection = connection;
        this.restore = restore;
    }

    /** Switches the check off, if the session has one and the database allows that. */
    public static SnapshotCheck suspend(Connection connection, Dialect dialect) throws SQLException {
        // Spring's proxies refuse statements after the timeout of the transaction, also the one that restores the
        // check.
        Connection target = DataSourceUtils.getTargetConnection(connection);
        Object physical = DriverTypes.physical(target);
        if (UNCHECKED.contains(physical)) {
            return new SnapshotCheck(target, List.of());
        }
        Dialect.Scope scope = dialect.withoutSnapshotCheck(target);
        if (scope.equals(Dialect.Scope.NONE)) {
            UNCHECKED.add(physical);
        }
        SqlSession.execute(target, scope.enter());
        return new SnapshotCheck(target, scope.leave());
    }

    @Override
    public void close() throws SQLException {
        SqlSession.execute(connection, restore);
    }
}
