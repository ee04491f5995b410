package org.hatask.sample.cluster;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.hatask.sample.pricing.Contracts;
import org.hatask.sample.pricing.PricingService;
import org.hatask.support.Polling;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.StringNode;

/** Values a portfolio twice, once undisturbed and once while a node is killed, and compares the totals. Used by one thread. */
final class PortfolioAudit {

    /** More than the nodes, so that each node gets a call. A contract takes up to a second without the optimizing compiler. */
    static final int CONTRACTS = 4;

    private final DeskClient client;
    private final String csv = firstContracts();
    private final JsonNode undisturbed;
    private CompletableFuture<JsonNode> disturbed;
    private boolean hasCallOnVictim;

    /**
     * Values the portfolio without a disturbance.
     *
     * @throws ClusterException if the node does not value the portfolio
     */
    PortfolioAudit(DeskClient client, URI node) {
        this.client = client;
        this.undisturbed = value(node);
        if (!undisturbed.has("total")) {
            throw new ClusterException("Cannot value the portfolio: " + undisturbed);
        }
    }

    /**
     * Sends the portfolio to the survivor, and returns when one of the calls hangs on the victim. The request cannot end before the victim
     * is killed. On a slow machine, the survivor can leave out the victim for a while, and then gets the portfolio again.
     */
    void startCallOn(NodeProcess victim, NodeProcess survivor) {
        Path untilCall = victim.hangNextCall(PricingService.PORTFOLIO_TASK);
        Instant deadline = Instant.now().plus(Progress.TIMEOUT);
        do {
            disturbed = CompletableFuture.supplyAsync(() -> value(survivor.uri()));
            Polling.until(Progress.TIMEOUT, () -> disturbed.isDone() || Files.notExists(untilCall));
        } while (disturbed.isDone()
                && disturbed.join().has("total")
                && Files.exists(untilCall)
                && Instant.now().isBefore(deadline));
        hasCallOnVictim = Files.notExists(untilCall) && !disturbed.isDone();
    }

    /** Waits for the response to the disturbed request, and checks it. */
    void verify(Verdict verdict) {
        JsonNode response = disturbed.join();
        verdict.check(
                hasCallOnVictim,
                "the node was killed while it ran a call of the portfolio",
                "results by node: " + response.path("calls"));
        boolean isEqual = response.path("total").equals(undisturbed.path("total"));
        verdict.check(
                isEqual,
                "the total of the portfolio equals the undisturbed one",
                isEqual
                        ? response.path("total").asString()
                        : "expected " + undisturbed.path("total") + " in " + response);
    }

    /** Returns the body of the response, or the reason why there was none. */
    private JsonNode value(URI node) {
        try {
            return client.valuePortfolio(node, csv).body();
        } catch (IOException e) {
            return StringNode.valueOf(e.toString());
        }
    }

    private static String firstContracts() {
        try (InputStream file = Contracts.class.getResourceAsStream("/contracts.csv")) {
            return new String(file.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .limit(1 + CONTRACTS)
                    .collect(Collectors.joining("\n"));
        } catch (IOException e) {
            throw new ClusterException("Cannot read contracts.csv: " + e);
        }
    }
}
