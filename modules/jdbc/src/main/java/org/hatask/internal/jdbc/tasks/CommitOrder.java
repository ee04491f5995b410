package org.hatask.internal.jdbc.tasks;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.hatask.internal.durable.Lane;
import org.hatask.internal.jdbc.Database;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.spi.TaskRecord;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Gives the ordered tasks of an application's transaction new {@linkplain LaneSignals positions} just before the commit, so that their
 * order is that of the commits and not that of the calls. A task that is submitted later during the commit keeps the position of its
 * insert, which is higher. The thread of the transaction owns the instance.
 */
final class CommitOrder implements TransactionSynchronization {

    private static final String SET_POSITION = "UPDATE {tasks} SET place = :place WHERE id = :id";

    /** PostgreSQL would scan a small table, and then reject one of any two SERIALIZABLE transactions that overlap. */
    private static final String AVOID_TABLE_SCAN = """
            SELECT set_config('enable_seqscan', 'off', TRUE)
            WHERE current_setting('transaction_isolation') = 'serializable' AND current_setting('enable_seqscan') = 'on'
            """;

    private static final String ALLOW_TABLE_SCAN = "SELECT set_config('enable_seqscan', 'on', TRUE)";

    private final ApplicationTransaction.Joinable transaction;
    private final String task;
    private final Lane.Id lane;

    /** Includes the tasks that a rollback to a savepoint has removed. Their updates find no row. */
    private final List<String> ids = new ArrayList<>();

    private CommitOrder(ApplicationTransaction.Joinable transaction, TaskRecord first) {
        this.transaction = transaction;
        task = first.task();
        lane = Lane.Id.of(first);
    }

    /** Registers tasks that the transaction has tried to insert. A task that was not inserted has no row, and changes nothing. */
    static void register(ApplicationTransaction.Joinable transaction, List<TaskRecord> tasks) {
        List<TaskRecord> ordered =
                tasks.stream().filter(task -> task.flow().ordered()).toList();
        if (!ordered.isEmpty() && TransactionSynchronizationManager.isSynchronizationActive()) {
            CommitOrder order = TransactionSynchronizationManager.getSynchronizations().stream()
                    .filter(each -> each instanceof CommitOrder other && other.transaction.isSameAs(transaction))
                    .map(CommitOrder.class::cast)
                    .findFirst()
                    .orElseGet(() -> new CommitOrder(transaction, ordered.get(0)));
            ordered.forEach(task -> order.ids.add(task.id()));
            TransactionSynchronizationManager.registerSynchronization(order);
        }
    }

    @Override
    public void beforeCommit(boolean readOnly) {
        transaction.write(task, this::setPositions);
    }

    private boolean setPositions(SqlSession session) throws SQLException {
        boolean avoidsScan = session.database() == Database.POSTGRESQL
                && !session.query(AVOID_TABLE_SCAN, Map.of(), row -> true).isEmpty();
        Map<String, Long> positions = LaneSignals.positions(session, new LaneSignals.Signal(lane, null), ids);
        session.batch(
                SET_POSITION, positions.entrySet(), each -> Map.of("id", each.getKey(), "place", each.getValue()));
        if (avoidsScan) {
            session.query(ALLOW_TABLE_SCAN, Map.of(), row -> true);
        }
        return true;
    }
}
