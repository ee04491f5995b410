package org.hatask.sample.cluster;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.hatask.sample.cluster.MasterMonitor.Observation;
import org.hatask.sample.pricing.Contracts;
import org.hatask.sample.pricing.OptionContract;
import org.hatask.support.Polling;
import tools.jackson.databind.JsonNode;

/**
 * Kills the master under load, restarts it, breaks another node, and checks that no call failed, no trade was lost, no finished step ran
 * again, and a batch and a portfolio have the right totals. The load is light, because all processes share one machine. Runs once.
 */
final class Drill {

    /** Slows the batch down to 30s, so that the kill happens in its middle on a fast machine too. */
    static final String BATCH_RATE = "--ha.limits.revalue.rate=10/1s";

    private static final int CONTRACTS = 300;
    private static final Duration TIMEOUT = Progress.TIMEOUT;
    private static final Duration BETWEEN_SCENES = Duration.ofSeconds(3);
    private static final Duration BETWEEN_BOOKINGS = Duration.ofSeconds(2);
    private static final Duration BETWEEN_VALUATIONS = Duration.ofMillis(300);

    /** The status is expensive, and its history includes the masters between two polls. */
    private static final Duration BETWEEN_STATUS_REQUESTS = Duration.ofSeconds(1);

    private final DeskCluster cluster;
    private final Timeline timeline;
    private final Verdict verdict;
    private final int pricers;
    private final int bookers;

    /**
     * The result of a drill that has reached its end.
     *
     * @param summary the main results in a few sentences, which are true only if all checks have passed
     * @param statistics tables of the calls, the accounts and the masters
     */
    record Result(List<String> summary, String statistics) {}

    /** @param verdict receives the checks */
    Drill(DeskCluster cluster, Timeline timeline, Verdict verdict, int pricers, int bookers) {
        this.cluster = cluster;
        this.timeline = timeline;
        this.verdict = verdict;
        this.pricers = pricers;
        this.bookers = bookers;
    }

    /**
     * Starts the cluster and runs the drill. Leaves the cluster running.
     *
     * @throws ClusterException if the drill cannot continue
     */
    Result run() {
        requireEmptyFence();
        timeline.add("starting " + Ports.NODES + " nodes; their logs are in " + cluster.directory());
        cluster.start();
        List<String> contracts = new Contracts()
                .all().stream().limit(CONTRACTS).map(OptionContract::id).toList();
        try (MasterMonitor watch = new MasterMonitor(cluster.targets(), BETWEEN_STATUS_REQUESTS, seen -> {});
                Rotation rotation = new Rotation(cluster.targets());
                Load load = new Load(rotation, new DeskClient(Duration.ofSeconds(20)), contracts)) {
            return drill(watch, rotation, load);
        }
    }

    private Result drill(MasterMonitor watch, Rotation rotation, Load load) {
        DeskClient client = new DeskClient(TIMEOUT);
        NodeProcess master = awaitStableCluster(watch, client);
        timeline.waitingFor("the value of a portfolio");
        PortfolioAudit portfolio = new PortfolioAudit(client, master.uri());
        timeline.add("the nodes have valued a portfolio of " + PortfolioAudit.CONTRACTS + " contracts");
        Instant start = startLoad(load);

        timeline.waitingFor("a payout and a batch to start");
        // The batch has a low priority, so on a slow machine the trades would leave it no slot.
        load.trickle(true);
        NodeProcess victim = cluster.node(awaitAgreement(watch).master());
        PayoutAudit payout = PayoutAudit.start(cluster.database(), client, victim.uri(), TIMEOUT);
        timeline.add(victim.id() + " has finished the first of the two steps of a payout");
        BatchAudit batch = new BatchAudit(cluster.database(), client, victim.uri(), CONTRACTS);
        timeline.add(victim.id() + " has submitted a batch that values " + CONTRACTS + " contracts");
        batch.awaitProgress(victim.uri(), TIMEOUT);
        NodeProcess survivor = cluster.nodes().stream()
                .filter(node -> node != victim)
                .findFirst()
                .orElseThrow();
        timeline.waitingFor(victim.id() + " to get a call of the portfolio");
        portfolio.startCallOn(victim, survivor);
        timeline.add(survivor.id() + " values the portfolio again, with calls on all nodes");
        load.trickle(false);
        long oldEpoch = watch.first().lastKey();
        Instant killed = Instant.now();
        timeline.add(killed, "kill -9 of the master " + victim.id());
        timeline.waitingFor("a new master");
        victim.kill();
        batch.recordKill();
        String takeover = awaitTakeover(watch, load, oldEpoch, killed);
        timeline.waitingFor("the value of the portfolio");
        portfolio.verify(verdict);

        Instant returned = Instant.now();
        Instant back = restart(victim, rotation, load);
        NodeProcess worker = otherWorker(watch, victim);
        Instant broken = Instant.now();
        new BrokenNodeScene(worker, victim, load, timeline).play(verdict);

        timeline.waitingFor(() -> "the remaining prices: " + load.valued() + " of " + CONTRACTS + " are done");
        Progress.until(TIMEOUT, load::valued, () -> load.valued() == CONTRACTS);
        load.close();
        Instant end = Instant.now();
        timeline.add("all callers have finished");
        timeline.waitingFor("the batch and the confirmations of the trades");
        batch.awaitTotal(victim.uri(), TIMEOUT);
        ConfirmationAudit confirmations = ConfirmationAudit.whenDone(cluster.database(), TIMEOUT);

        timeline.waitingFor("the checks");
        DrillReport report = new DrillReport(load.calls(), start, killed, back, broken, end);
        TradeAudit trades = TradeAudit.of(cluster.database());
        AccountReport accounts = new AccountReport(load.calls(), victim.id(), killed, returned);
        verify(watch, load, trades, report, oldEpoch);
        accounts.verify(verdict);
        confirmations.verify(verdict);
        batch.verify(victim.uri(), load.prices(), verdict);
        payout.verify(victim, TIMEOUT, verdict);
        FeedAudit.of(cluster.database()).verify(watch.masters(), oldEpoch, verdict);

        List<String> summary = List.of(
                "The master " + victim.id() + " was killed, and " + takeover + ".",
                "None of the " + load.calls().size() + " calls failed. The slowest call took "
                        + Timeline.seconds(report.longestCall()) + ".",
                "Each of the " + trades.rows().size() + " trades was stored once and confirmed once.",
                "The kill interrupted a portfolio's valuation, but its total is correct.",
                "A batch of " + CONTRACTS + " tasks continued after the kill, and its total is correct.",
                "A payout continued on another node, and did not repeat its finished step.",
                worker.id() + " lost its disk, and the other nodes did its work until the repair.");
        return new Result(summary, statistics(report, accounts, watch));
    }

    /** Waits until the nodes agree on a master and share the accounts evenly. Returns the master. */
    private NodeProcess awaitStableCluster(MasterMonitor watch, DeskClient client) {
        timeline.waitingFor("the nodes to elect a master and to share the accounts");
        NodeProcess master = cluster.node(awaitAgreement(watch).master());
        timeline.add("all nodes are ready, and " + master.id() + " is the master");
        if (!Polling.until(
                TIMEOUT, () -> client.ha(master.uri()).filter(Drill::isSpread).isPresent())) {
            throw new ClusterException(
                    "The accounts are not evenly distributed over the nodes after " + TIMEOUT.toSeconds() + "s.");
        }
        return master;
    }

    /** Starts the callers, and returns that time after each account has a trade. */
    private Instant startLoad(Load load) {
        Instant start = Instant.now();
        load.pricing(pricers, BETWEEN_VALUATIONS).booking(bookers, BETWEEN_BOOKINGS);
        timeline.add(pricers + " callers price contracts, and " + bookers + " callers book trades");
        awaitBookings(load, start);
        letCallsRun();
        return start;
    }

    /** Waits for the next master and for new trades. Returns the result in words. */
    private String awaitTakeover(MasterMonitor watch, Load load, long oldEpoch, Instant killed) {
        Optional<Observation> next = Polling.untilPresent(TIMEOUT, () -> watch.after(oldEpoch));
        Instant since = next.flatMap(Observation::since).orElseGet(Instant::now);
        String takeover = next.map(
                        seen -> seen.master() + " took over after " + Timeline.seconds(Duration.between(killed, since)))
                .orElse("no node took over");
        timeline.add(since, takeover);
        if (awaitBookings(load, killed)) {
            timeline.add("the remaining nodes book trades for all accounts");
        }
        letCallsRun();
        return takeover;
    }

    private void letCallsRun() {
        timeline.waitingFor("more calls");
        Polling.pause(BETWEEN_SCENES);
    }

    private boolean awaitBookings(Load load, Instant since) {
        timeline.waitingFor(() ->
                "a new trade in each account; " + load.countBookedAccounts(since) + " of " + bookers + " have one");
        return Progress.until(
                TIMEOUT, () -> load.countBookedAccounts(since), () -> load.countBookedAccounts(since) == bookers);
    }

    /** Returns when the node accepted calls again. The callers slow down meanwhile, to leave the processors to the starting JVM. */
    private Instant restart(NodeProcess node, Rotation rotation, Load load) {
        timeline.add(node.id() + " is restarting");
        timeline.waitingFor(() -> node.id() + " to start; " + load.calls().size() + " calls so far");
        load.trickle(true);
        node.start();
        DeskCluster.awaitReady(List.of(node));
        Polling.until(TIMEOUT, () -> rotation.contains(node.id()));
        load.trickle(false);
        Instant back = Instant.now();
        timeline.add(back, node.id() + " accepts calls again");
        awaitBookings(load, back);
        letCallsRun();
        return back;
    }

    /** Returns whether the accounts are evenly distributed. Until then they move between nodes without any failure. */
    private static boolean isSpread(JsonNode report) {
        IntSummaryStatistics shares = report.at("/groups/0/masters").findValues("partitions").stream()
                .mapToInt(JsonNode::asInt)
                .summaryStatistics();
        return shares.getCount() == Ports.NODES && shares.getMax() - shares.getMin() <= 1;
    }

    private NodeProcess otherWorker(MasterMonitor watch, NodeProcess except) {
        String master = awaitAgreement(watch).master();
        return cluster.nodes().stream()
                .filter(node -> node != except && !node.id().equals(master))
                .findFirst()
                .orElseThrow();
    }

    private Observation awaitAgreement(MasterMonitor watch) {
        return watch.awaitAgreement(ids(), 0, TIMEOUT)
                .orElseThrow(() -> new ClusterException(
                        "The nodes do not agree on a master within " + TIMEOUT.toSeconds() + "s."));
    }

    private String statistics(DrillReport report, AccountReport accounts, MasterMonitor watch) {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(text, true, StandardCharsets.UTF_8);
        report.print(out, ids());
        accounts.print(out);
        out.println();
        out.println("Masters");
        watch.first()
                .forEach((epoch, seen) -> out.println("  epoch " + epoch + "  "
                        + String.join(", ", watch.masters().get(epoch))
                        + seen.since().map(since -> "  since " + since).orElse("")));
        return text.toString(StandardCharsets.UTF_8);
    }

    private void verify(MasterMonitor watch, Load load, TradeAudit audit, DrillReport report, long oldEpoch) {
        verdict.check(
                report.failures(Load.Kind.PRICE).isEmpty(), "no price call failed", failures(report, Load.Kind.PRICE));
        verdict.check(
                load.valued() == CONTRACTS,
                "all contracts were priced",
                load.valued() + " of " + CONTRACTS + " contracts");
        verdict.check(
                load.differing().isEmpty(),
                "all nodes computed the same prices",
                load.differing().size() + " differ");
        verdict.check(report.failures(Load.Kind.BOOK).isEmpty(), "no booking failed", failures(report, Load.Kind.BOOK));
        audit.verify(load.acknowledged(), load.sent().keySet(), verdict);
        Set<Long> split = watch.masters().entrySet().stream()
                .filter(epoch -> epoch.getValue().size() != 1)
                .map(epoch -> epoch.getKey())
                .collect(Collectors.toCollection(TreeSet::new));
        verdict.check(
                split.isEmpty(),
                "exactly one master of the cluster per epoch",
                split.isEmpty() ? watch.masters().toString() : "not in epochs " + split + ": seen " + watch.masters());
        verifyReport(watch, audit);
        verdict.check(
                watch.after(oldEpoch).isPresent(),
                "another master took over",
                "epoch " + watch.first().lastKey());
    }

    /** Checks that the report, a WORKER task, is complete and does not run on the master. */
    private void verifyReport(MasterMonitor watch, TradeAudit audit) {
        String master =
                watch.awaitAgreement(ids(), 0, TIMEOUT).map(Observation::master).orElse("");
        for (NodeProcess node : cluster.nodes()) {
            try {
                DeskClient.Response response = new DeskClient(Duration.ofSeconds(20)).report(node.uri());
                String by = response.body().path("node").asString();
                boolean complete =
                        response.body().path("trades").asLong() == audit.rows().size();
                verdict.check(
                        response.isOk() && complete && !by.equals(master),
                        "a worker created a complete report for " + node.id(),
                        response.isOk() ? "by " + by + ", master is " + master : response.toString());
            } catch (IOException e) {
                verdict.check(false, "a worker created a complete report for " + node.id(), e.toString());
            }
        }
    }

    private static String failures(DrillReport report, Load.Kind kind) {
        var failures = report.failures(kind);
        return failures.size() + " of " + report.calls(kind)
                + (failures.isEmpty() ? "" : ", the first: " + failures.get(0).failure());
    }

    private Set<String> ids() {
        return cluster.nodes().stream().map(NodeProcess::id).collect(Collectors.toCollection(TreeSet::new));
    }

    /** A new cluster counts epochs from 1, so the fence of an earlier cluster would reject its writes. */
    private void requireEmptyFence() {
        try (Connection connection = cluster.database().connect();
                Statement statement = connection.createStatement();
                ResultSet fence = statement.executeQuery("SELECT MAX(epoch) FROM ha_fence")) {
            if (fence.next() && fence.getLong(1) > 0) {
                throw new ClusterException("The database " + cluster.database().url()
                        + " contains the trades of another cluster. Set DESK_DB_URL to an empty database, or drop the tables"
                        + " trade, confirmation, quote, payout_action and ha_*.");
            }
        } catch (SQLException e) {
            // The table does not exist yet, or the database is unreachable. Starting the cluster handles both cases.
        }
    }
}
