package org.hatask.sample.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.hatask.sample.booking.TradeOrder;
import org.hatask.sample.cluster.DeskClient.Response;
import org.hatask.sample.cluster.MasterMonitor.Observation;
import org.hatask.sample.cluster.Rotation.Target;
import org.hatask.sample.pricing.Contracts;
import org.hatask.support.Polling;
import org.hatask.support.Proof;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/** ZooKeeper is down for a while under load. The server restarts first with its data, then without. */
@Timeout(400)
@Proof
@Isolated("a booking that is held up looks like one after the end of the lease")
class ZooKeeperRestartIT extends ProcessTest {

    private static final Duration SESSION = Duration.ofSeconds(2);
    private static final Duration ELECTION_WAIT = Duration.ofSeconds(3);

    /** Use a longer outage for a figure to publish: {@code -Dzookeeper.outage=60}, in seconds. */
    private static final Duration OUTAGE = Duration.ofSeconds(Integer.getInteger("zookeeper.outage", 12));

    private static final Duration SHORT_OUTAGE = SESSION.multipliedBy(3);

    private final DeskClient client = new DeskClient(Duration.ofSeconds(20));
    private final Contracts contracts = new Contracts();

    @Test
    void onlyTasksForTheMasterMissZooKeeperAndAllHealsWhenItIsBackEvenEmpty() throws Exception {
        startCluster(SESSION, "--ha.election.wait=" + ELECTION_WAIT.toMillis() + "ms");
        Observation old = awaitAgreement();
        load.pricing(8, Duration.ofMillis(150)).booking(3, Duration.ofMillis(100));
        awaitBooking(old.epoch(), Instant.now());
        awaitValuations(100);
        NodeProcess victim = cluster.nodes().stream()
                .filter(node -> !node.id().equals(old.master()))
                .findFirst()
                .orElseThrow();

        zooKeeper.process().kill();
        Instant gone = Instant.now();
        Polling.pause(SESSION);
        Instant killed = Instant.now();
        victim.kill();
        Polling.pause(Duration.ofSeconds(1));
        Instant avoided = Instant.now();
        bookingWaitsAndFailsClearly(target(old.master()));
        victim.start();
        int reports = reportsUntil(gone.plus(OUTAGE), target(old.master()));
        Instant restarted = Instant.now();
        assertThat(Polling.until(TIMEOUT, () -> client.ha(victim.uri()).isPresent()))
                .as("the node that was started without ZooKeeper answers")
                .isTrue();
        assertThat(victim.isReady()).as("it is ready before it could join").isFalse();
        List<Load.Call> valued = valuations(gone, Instant.now());
        Instant returned = Instant.now();
        zooKeeper.startAndAwait();
        Observation after = healed(old, returned, "with its data");

        assertThat(valued).as("valuations while ZooKeeper was away").hasSizeGreaterThan(50);
        assertThat(valued).noneMatch(Load.Call::failed);
        assertThat(valued)
                .as("valuations on the dead node, sent after its death was known")
                .noneMatch(
                        call -> call.ranOn().equals(victim.id()) && call.start().isAfter(avoided));
        report(
                "FIGURE ZooKeeper away for %s: %d valuations and %d reports meanwhile, none failed; the slowest after a node"
                        + " had been killed took %d ms",
                millis(gone, returned), valued.size(), reports, slowest(valued, killed));

        zooKeeper.process().kill();
        Instant goneAgain = Instant.now();
        zooKeeper.wipe();
        Polling.pause(SHORT_OUTAGE);
        Instant empty = Instant.now();
        zooKeeper.startAndAwait();
        Observation last = healed(after, empty, "empty");
        assertThat(last.epoch()).as("epochs go on").isGreaterThan(after.epoch());

        TradeAudit audit = stopLoadAndVerify();
        assertThat(audit.rows())
                .as("trades after the master's lease had run out and before ZooKeeper was back")
                .noneMatch(row -> isBetween(row.bookedAt(), gone.plus(SESSION), restarted)
                        || isBetween(row.bookedAt(), goneAgain.plus(SESSION), empty));
    }

    private static boolean isBetween(Instant at, Instant from, Instant to) {
        return at.isAfter(from) && at.isBefore(to);
    }

    private Target target(String id) {
        return new Target(id, cluster.node(id).uri());
    }

    private void bookingWaitsAndFailsClearly(Target node) throws IOException {
        TradeOrder order =
                new TradeOrder("without-zookeeper", contracts.all().get(0).id(), 1, BigDecimal.TEN);
        Instant sent = Instant.now();
        Response answer = client.book(node.uri(), "ACC-1", order);
        Duration waited = Duration.between(sent, Instant.now());
        String detail = answer.body().path("detail").asText();
        report("a booking without ZooKeeper was answered after %d ms: %s", waited.toMillis(), detail);
        assertThat(answer.status()).as(detail).isEqualTo(503);
        assertThat(detail).contains("was not executed").containsIgnoringCase("master");
        assertThat(waited).isGreaterThanOrEqualTo(ELECTION_WAIT);
    }

    /** Calls WORKER tasks, reports their number, and checks that none failed. */
    private int reportsUntil(Instant end, Target node) throws IOException {
        List<Response> answers = new ArrayList<>();
        do {
            answers.add(client.report(node.uri()));
            Polling.pause(Duration.ofMillis(200));
        } while (Instant.now().isBefore(end));
        assertThat(answers).allMatch(Response::isOk);
        return answers.size();
    }

    private List<Load.Call> valuations(Instant from, Instant to) {
        return load.calls().stream()
                .filter(call -> call.kind() == Load.Kind.PRICE)
                .filter(call -> call.start().isAfter(from) && call.end().isBefore(to))
                .toList();
    }

    private static long slowest(List<Load.Call> calls, Instant from) {
        return calls.stream()
                .filter(call -> call.end().isAfter(from))
                .mapToLong(call -> call.duration().toMillis())
                .max()
                .orElse(0);
    }

    /** Checks the state after only ZooKeeper was restarted. */
    private Observation healed(Observation before, Instant returned, String how) {
        Load.Call booked = awaitBooking(before.epoch(), Instant.now());
        Observation after = awaitAgreement();
        assertThat(Polling.until(TIMEOUT, () -> cluster.nodes().stream().allMatch(NodeProcess::isReady)))
                .as("every node is ready again")
                .isTrue();
        Instant ready = Instant.now();
        awaitValuations(100);
        report(
                "FIGURE ZooKeeper back %s: first booking %s after its start, all ready %s after it, master %s of epoch %d",
                how, millis(returned, booked.end()), millis(returned, ready), after.master(), after.epoch());
        return after;
    }
}
