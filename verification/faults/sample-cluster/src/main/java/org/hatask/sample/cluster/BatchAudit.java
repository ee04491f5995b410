package org.hatask.sample.cluster;

import java.io.IOException;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.net.URI;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import tools.jackson.databind.JsonNode;

/** Starts a revaluation, which is a batch with one task per contract, and checks its total. Used by one thread. */
final class BatchAudit {

    private final Database database;
    private final DeskClient client;
    private final int contracts;
    private final String id;
    private long valued;
    private long valuedAtKill;

    /** @throws ClusterException if the node does not start the batch */
    BatchAudit(Database database, DeskClient client, URI node, int contracts) {
        this.database = database;
        this.client = client;
        this.contracts = contracts;
        try {
            DeskClient.Response response = client.revalue(node, contracts);
            if (!response.isOk()) {
                throw new IOException(response.toString());
            }
            this.id = response.body().path("id").asString();
        } catch (IOException e) {
            throw new ClusterException("Cannot start the revaluation: " + e.getMessage());
        }
    }

    /** Waits until some contracts are valued. */
    void awaitProgress(URI node, Duration timeout) {
        Progress.until(timeout, () -> countValued(node), () -> countValued(node) >= contracts * 0.05);
    }

    /** Waits until the batch has its total. */
    void awaitTotal(URI node, Duration timeout) {
        Progress.until(
                timeout,
                () -> countValued(node),
                () -> client.revaluation(node, id).hasNonNull("total"));
    }

    /** Reads the counts of the batch, because counting its tasks would slow the database. Keeps the count if there is no response. */
    private long countValued(URI node) {
        valued = Math.max(
                valued, contracts - client.revaluation(node, id).path("open").asInt(contracts));
        return valued;
    }

    /** Records the progress right after the kill. */
    void recordKill() {
        valuedAtKill = tasks("revalue").getOrDefault("SUCCEEDED", 0L);
    }

    /** Compares the total with the prices that direct calls have returned. */
    void verify(URI node, Collection<Double> prices, Verdict verdict) {
        JsonNode revaluation = client.revaluation(node, id);
        BigDecimal expected = prices.stream()
                .map(BigDecimal::valueOf)
                .reduce(BigDecimal.ZERO, BigDecimal::add)
                .setScale(6, RoundingMode.HALF_EVEN);
        verdict.check(
                valuedAtKill > 0 && valuedAtKill < contracts,
                "the node was killed in the middle of the batch",
                valuedAtKill + " of " + contracts + " contracts were valued");
        boolean isRight = revaluation.at("/total/sum").decimalValue().compareTo(expected) == 0
                && revaluation.at("/total/contracts").asInt() == contracts;
        verdict.check(
                isRight,
                "the total of the batch is the sum of all prices",
                isRight ? expected.toString() : "expected " + expected + " in " + revaluation);
        Map<String, Long> parts = tasks("revalue");
        Map<String, Long> totals = tasks("revalue.total");
        verdict.check(
                parts.equals(Map.of("SUCCEEDED", (long) contracts)) && totals.equals(Map.of("SUCCEEDED", 1L)),
                "one task per contract, and one for the total",
                "tasks " + parts + " and " + totals);
    }

    private Map<String, Long> tasks(String name) {
        try (Connection connection = database.connect()) {
            return ConfirmationAudit.tasks(connection, name);
        } catch (SQLException e) {
            throw new ClusterException("Cannot read the tasks of the revaluation: " + e.getMessage());
        }
    }
}
