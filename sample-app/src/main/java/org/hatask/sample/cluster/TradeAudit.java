package org.hatask.sample.cluster;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/** The book as it stands in the database, and what is wrong with it. */
final class TradeAudit {

    /** A row. */
    record Row(String account, long number, String reference, long epoch, String node, Instant bookedAt) {

        /** Such as ACC-1/17. */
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
                ResultSet result = statement.executeQuery(
                        "SELECT account, trade_number, reference, epoch, node, booked_at FROM trade"
                                + " ORDER BY account, trade_number")) {
            while (result.next()) {
                rows.add(new Row(
                        result.getString(1),
                        result.getLong(2),
                        result.getString(3),
                        result.getLong(4),
                        result.getString(5),
                        result.getObject(6, OffsetDateTime.class).toInstant()));
            }
        } catch (SQLException e) {
            throw new ClusterException("The trades cannot be read: " + e.getMessage());
        }
        return new TradeAudit(rows);
    }

    List<Row> rows() {
        return rows;
    }

    /** Trades whose number does not follow that of the one before. */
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

    /** References that were booked more than once. */
    Set<String> duplicates() {
        Set<String> seen = new HashSet<>();
        Set<String> doubled = new TreeSet<>();
        for (Row row : rows) {
            if (!seen.add(row.reference)) {
                doubled.add(row.reference);
            }
        }
        return doubled;
    }

    /** Acknowledged bookings that are not there, or under another number. */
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

    /** Trades that an older epoch wrote after a newer one for the same account. */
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

    /** Trades of another node than the first that wrote for the account in the same epoch. */
    List<String> secondWriters() {
        Map<String, String> writers = new HashMap<>();
        return rows.stream()
                .filter(row -> !writers.computeIfAbsent(row.account + " " + row.epoch, epoch -> row.node)
                        .equals(row.node))
                .map(Row::name)
                .toList();
    }

    /** The nodes that wrote, by epoch. */
    SortedMap<Long, Set<String>> writers() {
        SortedMap<Long, Set<String>> writers = new TreeMap<>();
        rows.forEach(row ->
                writers.computeIfAbsent(row.epoch, epoch -> new TreeSet<>()).add(row.node));
        return writers;
    }

    /** Adds what must hold of every book to the verdict. */
    void verify(Map<String, Long> acknowledged, Set<String> sent, Verdict verdict) {
        List<String> outOfLine = numbersOutOfSequence();
        verdict.check(
                outOfLine.isEmpty(),
                "each account's trades have no gap or double",
                outOfLine.isEmpty() ? rows.size() + " trades" : "after a gap or double: " + summary(outOfLine));
        Set<String> doubled = duplicates();
        verdict.check(doubled.isEmpty(), "no trade is booked twice", doubled.isEmpty() ? "0 doubled" : summary(doubled));
        Set<String> lost = lost(acknowledged);
        verdict.check(
                lost.isEmpty(),
                "no acknowledged trade is lost",
                lost.isEmpty() ? acknowledged.size() + " acknowledged, all there" : "lost: " + summary(lost));
        Set<String> strange = new TreeSet<>();
        rows.forEach(row -> strange.add(row.reference));
        strange.removeAll(sent);
        verdict.check(strange.isEmpty(), "no trade is there that nobody sent", summary(strange));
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
