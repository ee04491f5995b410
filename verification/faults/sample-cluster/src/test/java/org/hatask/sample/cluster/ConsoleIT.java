package org.hatask.sample.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.hatask.sample.booking.TradeOrder;
import org.hatask.sample.cluster.MasterMonitor.Observation;
import org.hatask.sample.pricing.Contracts;
import org.hatask.support.Proof;
import org.hatask.support.console.Browser;
import org.hatask.support.process.JavaProcess;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Watches the console of one node while other nodes are killed and paused. */
@Timeout(400)
@Proof
class ConsoleIT extends ProcessTest {

    /** Generous, because a busy machine stalls for seconds. The report has the measured times. */
    private static final Duration BOUND = Duration.ofSeconds(30);

    private static final DeskClient CLIENT = new DeskClient(TIMEOUT);
    private static final String CONTRACT =
            new Contracts().all().iterator().next().id();

    /** Records in the page when a change and the new master first become visible. */
    private static final String WATCH = """
            window.seen = {};
            new MutationObserver(() => {
              const level = document.getElementById('level').textContent;
              const summary = document.getElementById('summary').textContent;
              if (level !== 'OK' || !summary.startsWith('%s is master')) window.seen.change ??= Date.now();
              if (summary.includes('is master in epoch %d ')) window.seen.master ??= Date.now();
            }).observe(document.getElementById('state'), {subtree: true, childList: true, characterData: true});
            """;

    @Test
    void theEndOfTheMasterAndTheNextOneAreSeenWithinSeconds() throws Exception {
        assumeTrue(Browser.isAvailable(), "there is no Chromium on this machine");
        startCluster(Duration.ofSeconds(6), "--ha.console.enabled=true");
        Observation old = awaitAgreement();
        load.pricing(4, Duration.ofMillis(200)).booking(2, Duration.ofMillis(200));
        awaitBooking(old.epoch(), Instant.now());
        NodeProcess witness = cluster.nodes().stream()
                .filter(node -> !node.id().equals(old.master()))
                .findFirst()
                .orElseThrow();

        try (Browser browser = Browser.start()) {
            browser.resize(1920, 1080);
            browser.open(witness.uri() + "/ha");
            browser.awaitTrue("document.getElementById('level').textContent === 'OK'");
            browser.evaluate(WATCH.formatted(old.master(), old.epoch() + 1));

            Instant killed = Instant.now();
            cluster.node(old.master()).kill();
            browser.awaitTrue("window.seen.change && window.seen.master");
            JsonNode seen = browser.evaluate("window.seen");
            Instant change = Instant.ofEpochMilli(seen.path("change").asLong());
            Instant master = Instant.ofEpochMilli(seen.path("master").asLong());

            report(
                    "FIGURE kill -9 of the master, session 6 s: the page shows a change after %s, the next master after %s",
                    millis(killed, change), millis(killed, master));
            assertThat(Duration.between(killed, change)).isLessThan(BOUND);
            assertThat(Duration.between(killed, master)).isLessThan(BOUND);
            // The node is no longer a member, and is shown as missing.
            browser.awaitTrue("document.getElementById('nodes').innerText.includes('unexpectedly')");
            browser.awaitText("#level", "DEGRADED");
            assertThat(browser.text("#concerns")).contains(old.master() + " left the cluster unexpectedly");
            browser.screenshot(Path.of("target/console/after-kill.png"));
            assertThat(browser.errors()).isEmpty();
        }
        stopLoadAndVerify();
        assertThat(log(witness))
                .containsOnlyOnce("left the cluster unexpectedly")
                .containsPattern("WARN .* " + old.master() + " .*left the cluster unexpectedly");
    }

    @Test
    void itTellsTheTruthThroughABadNight() throws Exception {
        assumeTrue(Browser.isAvailable(), "there is no Chromium on this machine");
        startClusterWithItsOwnQuorum(
                Duration.ofSeconds(6), "--ha.console.enabled=true", "--management.endpoint.ha.access=unrestricted");
        String master = awaitAgreement().master();
        NodeProcess asked = cluster.nodes().stream()
                .filter(node -> !node.id().equals(master))
                .findFirst()
                .orElseThrow();
        List<NodeProcess> others =
                cluster.nodes().stream().filter(node -> node != asked).toList();
        Browser page = console(asked);

        callsThroughOthersAreSeen(page, others);
        aPausedNameIsSeenAndResumed(page, asked, others.get(0));
        aLostMajorityIsRedUntilItIsBack(page, asked, others);
        aDeadDatabaseIsRedUntilItIsBack(page, asked);
        aDeadWorkerIsMissed();

        Files.writeString(Path.of("target/console/bad-night.log"), log(asked));
    }

    private static void callsThroughOthersAreSeen(Browser page, List<NodeProcess> others) throws Exception {
        for (int call = 0; call < 70; call++) {
            assertThat(get(others.get(call % 2), "/price/" + CONTRACT)).isEqualTo(200);
        }

        page.goTo("#/tasks");
        page.awaitText("[data-key=price] [data-label=Calls]", "70");
        page.click("[data-key=price] summary");
        for (NodeProcess node : others) {
            page.awaitText("[data-key=price] details", node.id() + " called 35");
        }
        page.goTo("#/nodes");
        for (NodeProcess node : others) {
            page.awaitText("#nodes [data-key=" + node.id() + "] [data-label=Heap]", "MB");
        }
        page.screenshot(Path.of("target/console/whole-cluster.png"));
    }

    private static void aPausedNameIsSeenAndResumed(Browser page, NodeProcess asked, NodeProcess other)
            throws Exception {
        post(other, "/actuator/ha/durable", "{\"action\": \"pause\", \"task\": \"confirm\"}");
        for (int trade = 0; trade < 300; trade++) {
            assertThat(book(asked, "trade-" + trade).status()).isEqualTo(200);
        }

        page.awaitText("#concerns", "Durable tasks confirm are paused; waiting: 300");
        page.awaitText("#level", "DEGRADED");
        page.goTo("#/tasks");
        page.awaitText("#names [data-key=confirm] [data-label=Waiting]", "300");
        page.click("#names [data-key=confirm] th a");
        page.click("#tools [data-action=resume]");
        page.click("#confirm-yes");
        page.goTo("#/tasks");
        page.awaitText("#names [data-key=confirm] [data-label=Succeeded]", "300");
        page.awaitText("#level", "OK");
    }

    private void aLostMajorityIsRedUntilItIsBack(Browser page, NodeProcess asked, List<NodeProcess> others)
            throws Exception {
        Instant paused = Instant.now();
        others.forEach(NodeProcess::pause);

        page.awaitText("#state", "OUTAGE", "MASTER", "cannot run");
        report("FIGURE two of three nodes paused: the page is red after %s", millis(paused, Instant.now()));
        assertThat(get(asked, "/actuator/ha/status")).isEqualTo(503);
        await().until(() -> log(asked).contains("tasks cannot run"));
        FutureTask<DeskClient.Response> waiting = new FutureTask<>(() -> book(asked, "waits"));
        new Thread(waiting).start();
        page.awaitText("#calls-note", "no response");
        page.goTo("#/overview");
        page.awaitText("#blocked", "book", asked.id());
        page.screenshot(Path.of("target/console/no-majority.png"));

        others.forEach(NodeProcess::resume);
        page.awaitText("#level", "OK");
        await().until(() ->
                get(asked, "/actuator/ha/status") == 200 && log(asked).contains("tasks can run again"));
        waiting.get();
    }

    private void aDeadDatabaseIsRedUntilItIsBack(Browser page, NodeProcess asked) throws Exception {
        JavaProcess database = cluster.processes().get(cluster.nodes().size());
        Instant killed = Instant.now();
        database.kill();

        page.awaitText("#state", "OUTAGE", "DURABLE");
        report("FIGURE the database killed: the page is red after %s", millis(killed, Instant.now()));
        page.awaitText("#concerns", "The task store does not respond");
        int before = log(asked).length();
        String allClear = "The task store responds again";
        await().during(Duration.ofSeconds(6))
                .until(() -> !log(asked).substring(before).contains(allClear));

        database.start();
        page.awaitText("#level", "OK");
        await().until(() -> log(asked).substring(before).contains(allClear));
    }

    private void aDeadWorkerIsMissed() throws IOException {
        NodeProcess master = cluster.node(awaitAgreement().master());
        NodeProcess worker = cluster.nodes().stream()
                .filter(node -> node != master && !cluster.leadsQuorum(node))
                .findFirst()
                .orElseThrow();
        int before = log(master).length();

        worker.kill();

        await().untilAsserted(() -> assertThat(log(master).substring(before))
                .containsPattern("WARN .* " + worker.id() + " left the cluster unexpectedly"));
    }

    private static DeskClient.Response book(NodeProcess node, String reference) throws IOException {
        return CLIENT.book(node.uri(), "ACC-1", new TradeOrder(reference, CONTRACT, 1, BigDecimal.TEN));
    }

    private static String log(NodeProcess node) throws IOException {
        return Files.readString(node.process().logFile(), StandardCharsets.ISO_8859_1);
    }
}
