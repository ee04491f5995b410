package org.hatask.sample.cluster;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.hatask.support.Polling;

/**
 * Compares the booked trades with their confirmations, and with the durable tasks that write those.
 *
 * @param trades the reference of each booked trade, by account and number
 * @param confirmed the reference of each confirmed trade, by account and number
 * @param repeated the trades that have several confirmations
 * @param tasks the number of tasks in each state
 */
record ConfirmationAudit(
        Map<String, String> trades, Map<String, String> confirmed, Set<String> repeated, Map<String, Long> tasks) {

    /** Reads the tasks first. If all of them have finished, the tables that are read next contain all their confirmations. */
    static ConfirmationAudit of(Database database) {
        try (Connection connection = database.connect()) {
            Map<String, Long> tasks = tasks(connection, "confirm");
            return new ConfirmationAudit(
                    references(connection, "trade"),
                    references(connection, "confirmation"),
                    repeated(connection),
                    tasks);
        } catch (SQLException e) {
            throw new ClusterException("Cannot read the confirmations: " + e.getMessage());
        }
    }

    /**
     * Waits until all tasks have finished. Booking must have stopped before.
     *
     * @param timeout the longest time without a new confirmation
     */
    static ConfirmationAudit whenDone(Database database, Duration timeout) {
        ConfirmationAudit last = of(database);
        long progress = System.nanoTime();
        while (!last.isDone() && System.nanoTime() - progress < timeout.toNanos()) {
            Polling.pause(Duration.ofMillis(200));
            ConfirmationAudit next = of(database);
            if (next.confirmed.size() > last.confirmed.size()) {
                progress = System.nanoTime();
            }
            last = next;
        }
        return last;
    }

    private static Map<String, String> references(Connection connection, String table) throws SQLException {
        Map<String, String> references = new TreeMap<>();
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT account, trade_number, reference FROM " + table)) {
            while (row.next()) {
                references.put(row.getString(1) + "/" + row.getLong(2), row.getString(3));
            }
        }
        return references;
    }

    private static Set<String> repeated(Connection connection) throws SQLException {
        Set<String> repeated = new TreeSet<>();
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(
                        "SELECT account, trade_number FROM confirmation GROUP BY account, trade_number HAVING COUNT(*) > 1")) {
            while (row.next()) {
                repeated.add(row.getString(1) + "/" + row.getLong(2));
            }
        }
        return repeated;
    }

    /** Counts the tasks of a name by state. UNION counts a task once even while it moves to the history table. */
    static Map<String, Long> tasks(Connection connection, String name) throws SQLException {
        Map<String, Long> tasks = new TreeMap<>();
        try (PreparedStatement statement =
                connection.prepareStatement("SELECT state, COUNT(*) FROM (SELECT id, state FROM ha_task WHERE task = ?"
                        + " UNION SELECT id, state FROM ha_task_history WHERE task = ?) all_tasks GROUP BY state")) {
            statement.setString(1, name);
            statement.setString(2, name);
            ResultSet row = statement.executeQuery();
            while (row.next()) {
                tasks.put(row.getString(1), row.getLong(2));
            }
        }
        return tasks;
    }

    private boolean isDone() {
        return tasks.keySet().stream().allMatch(Set.of("SUCCEEDED", "FAILED", "CANCELLED", "PARKED")::contains);
    }

    /** Adds the checks that must pass after all tasks have finished. */
    void verify(Verdict verdict) {
        Set<String> lost = new TreeSet<>(trades.keySet());
        lost.removeAll(confirmed.keySet());
        verdict.check(
                lost.isEmpty(),
                "every booked trade is confirmed",
                lost.isEmpty() ? confirmed.size() + " confirmed" : summary(lost));
        verdict.check(repeated.isEmpty(), "no trade is confirmed twice, without idempotency code", summary(repeated));
        Set<String> wrong = confirmed.keySet().stream()
                .filter(trade -> !confirmed.get(trade).equals(trades.get(trade)))
                .collect(Collectors.toCollection(TreeSet::new));
        verdict.check(wrong.isEmpty(), "every confirmation matches a booked trade", summary(wrong));
        long submitted = tasks.values().stream().mapToLong(Long::longValue).sum();
        verdict.check(
                submitted == trades.size() && tasks.getOrDefault("SUCCEEDED", 0L) == submitted,
                "one confirmation task per trade, and all succeeded",
                "tasks " + tasks);
    }

    private static String summary(Set<String> names) {
        return names.size()
                + (names.isEmpty() ? "" : " " + names.stream().limit(5).toList());
    }
}
