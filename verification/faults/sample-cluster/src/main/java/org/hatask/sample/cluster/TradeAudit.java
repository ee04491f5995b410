package org.hatask.sample.cluster;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/** Checks the trades in the database for gaps, duplicates, losses and writes of a stale master. */
final class TradeAudit {

    /** A row of the table {@code trade}. */
    record Row(String account, long number, String reference, long epoch, String node) {

        /** Returns the account and the number, such as ACC-1/17. */
        String name() {
            return account + "/" + number;
        }
    }

    private final List<Row> rows;

    TradeAudit(List<Row> rowsByAccountAndNumber) {
        this.rows = List.copyOf(rowsByAccountAndNumber);
    }

    static TradeAudit of(Database database) {
        List<Row> rows = new ArrayList<>();
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement();
                ResultSet result =
                        statement.executeQuery("SELECT account, trade_number, reference, epoch, node FROM trade"
                                + " ORDER BY account, trade_number")) {
            while (result.next()) {
                rows.add(new Row(
                        result.getString(1),
                        result.getLong(2),
                        result.getString(3),
                        result.getLong(4),
                        result.getString(5)));
            }
        } catch (SQLException e) {
            throw new ClusterException("Cannot read the trades: " + e.getMessage());
        }
        return new TradeAudit(rows);
    }

    List<Row> rows() {
        return rows;
    }

    /** Returns the trades whose number does not follow the account's previous number. */
    List<String> numbersOutOfSequence() {
        List<String> wrong = new ArrayList<>();
        Map<String, Long> last = new HashMap<>();
        for (Row row : rows) {
            Long before = last.put(row.account, row.number);
            if (row.number != (before == null ? 1 : before + 1)) {
                wrong.add(row.name());
            }
        }
        return wrong;
    }

    /** Returns the references that were booked more than once. */
    Set<String> duplicates() {
        Set<String> seen = new HashSet<>();
        Set<String> duplicates = new TreeSet<>();
        for (Row row : rows) {
            if (!seen.add(row.reference)) {
                duplicates.add(row.reference);
            }
        }
        return duplicates;
    }

    /** Returns the acknowledged bookings that are missing or have another number. */
    Set<String> lost(Map<String, Long> acknowledged) {
        Map<String, Long> numbers = new HashMap<>();
        rows.forEach(row -> numbers.put(row.reference, row.number));
        Set<String> lost = new TreeSet<>();
        acknowledged.forEach((reference, number) -> {
            if (!number.equals(numbers.get(reference))) {
                lost.add(reference);
            }
        });
        return lost;
    }

    /** Returns the trades that an older epoch wrote after a newer epoch, in the same account. */
    List<String> epochsOutOfOrder() {
        List<String> wrong = new ArrayList<>();
        Map<String, Long> newest = new HashMap<>();
        for (Row row : rows) {
            if (row.epoch < newest.merge(row.account, row.epoch, Math::max)) {
                wrong.add(row.name());
            }
        }
        return wrong;
    }

    /** Returns the trades that a second node wrote for the same account in the same epoch. */
    List<String> secondWriters() {
        Map<String, String> writers = new HashMap<>();
        return rows.stream()
                .filter(row -> !writers.computeIfAbsent(row.account + " " + row.epoch, epoch -> row.node)
                        .equals(row.node))
                .map(Row::name)
                .toList();
    }

    /** Returns the nodes that wrote in each epoch. */
    SortedMap<Long, Set<String>> writers() {
        SortedMap<Long, Set<String>> writers = new TreeMap<>();
        rows.forEach(row ->
                writers.computeIfAbsent(row.epoch, epoch -> new TreeSet<>()).add(row.node));
        return writers;
    }

    /** Adds the checks that must pass after every run. */
    void verify(Map<String, Long> acknowledged, Set<String> sent, Verdict verdict) {
        List<String> outOfSequence = numbersOutOfSequence();
        verdict.check(
                outOfSequence.isEmpty(),
                "trade numbers have no gaps or duplicates",
                outOfSequence.isEmpty() ? rows.size() + " trades" : "out of sequence: " + summary(outOfSequence));
        Set<String> duplicates = duplicates();
        verdict.check(
                duplicates.isEmpty(),
                "no trade is booked twice",
                duplicates.isEmpty() ? "0 duplicates" : summary(duplicates));
        Set<String> lost = lost(acknowledged);
        verdict.check(
                lost.isEmpty(),
                "no acknowledged trade is lost",
                lost.isEmpty() ? acknowledged.size() + " acknowledged, all stored" : "lost: " + summary(lost));
        Set<String> unexpected = new TreeSet<>();
        rows.forEach(row -> unexpected.add(row.reference));
        unexpected.removeAll(sent);
        verdict.check(unexpected.isEmpty(), "every stored trade was sent by a caller", summary(unexpected));
        List<String> second = secondWriters();
        verdict.check(second.isEmpty(), "one node wrote for an account in each epoch", summary(second));
        List<String> outOfOrder = epochsOutOfOrder();
        verdict.check(
                outOfOrder.isEmpty(),
                "no older epoch wrote after a newer one",
                outOfOrder.isEmpty() ? "epochs " + writers().keySet() : "trades " + summary(outOfOrder));
    }

    private static String summary(java.util.Collection<?> wrong) {
        List<?> all = List.copyOf(wrong);
        return all.size() + (all.isEmpty() ? "" : " " + all.subList(0, Math.min(5, all.size())));
    }
}
