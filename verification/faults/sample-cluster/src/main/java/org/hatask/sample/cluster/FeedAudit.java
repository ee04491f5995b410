package org.hatask.sample.cluster;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Checks which nodes ran the price feed.
 *
 * @param writers the writer of each quote, in the order of the quotes
 */
record FeedAudit(List<Writer> writers) {

    record Writer(long epoch, String node) {}

    static FeedAudit of(Database database) {
        List<Writer> writers = new ArrayList<>();
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT epoch, node FROM quote ORDER BY quote_number")) {
            while (row.next()) {
                writers.add(new Writer(row.getLong(1), row.getString(2)));
            }
        } catch (SQLException e) {
            throw new ClusterException("Cannot read the quotes: " + e.getMessage());
        }
        return new FeedAudit(writers);
    }

    /**
     * @param masters the observed masters by epoch. Epochs that ended before the observation started are absent
     * @param killedEpoch the epoch of the killed master
     */
    void verify(Map<Long, Set<String>> masters, long killedEpoch, Verdict verdict) {
        long before =
                writers.stream().filter(writer -> writer.epoch == killedEpoch).count();
        long after =
                writers.stream().filter(writer -> writer.epoch > killedEpoch).count();
        verdict.check(
                before > 0 && after > 0,
                "the price feed ran before and after the kill",
                before + " and " + after + " quotes");
        List<Writer> intruders = IntStream.range(0, writers.size())
                .filter(i ->
                        !isMaster(writers.get(i), masters) || i > 0 && !mayFollow(writers.get(i - 1), writers.get(i)))
                .mapToObj(writers::get)
                .distinct()
                .toList();
        verdict.check(
                intruders.isEmpty(),
                "only the current master ran the price feed",
                intruders.isEmpty() ? writers.size() + " quotes" : intruders.toString());
    }

    private static boolean isMaster(Writer writer, Map<Long, Set<String>> masters) {
        return masters.getOrDefault(writer.epoch, Set.of(writer.node)).contains(writer.node);
    }

    private static boolean mayFollow(Writer earlier, Writer later) {
        return earlier.equals(later) || earlier.epoch < later.epoch;
    }
}
