package org.hatask.internal.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.hatask.internal.actuator.endpoint.HaReporter;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.Assignment.Leader;
import org.hatask.internal.cluster.Assignment.PartitionState;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.link.LinkTransport;
import org.hatask.internal.node.ClusterParts;
import org.hatask.internal.node.Engine;
import org.hatask.support.Proof;
import org.hatask.support.console.Axe;
import org.junit.jupiter.api.Test;

/** Tests the view of the nodes, groups and components, and its commands. */
@Proof
class ConsoleNodesTest extends DeskFixture {

    @Test
    void aNodeIsDrainedAndResumedWithTheKeyboardAfterConfirmation() throws Exception {
        String worker = nodes.workerIds().get(0);
        open("n1", "nodes");
        awaitLevel("OK");
        // On a busy machine, a late report hides the commands, and a hidden button takes no key.
        browser.execute("document.styleSheets[0].insertRule('[data-action] { visibility: visible !important }')");

        focus(button("Drain " + worker));
        browser.press("Enter");
        browser.awaitTrue("document.getElementById('confirm').open");
        assertThat(browser.text("#confirm-title")).isEqualTo("Drain " + worker + "?");
        assertThat(browser.text("#confirm-text")).contains("gets no new tasks").doesNotContain("Warning");
        Axe.assertAccessible(browser, "confirmation");
        picture("confirmation");
        // The close event reaches the page some time after the dialog has closed.
        browser.evaluate("document.getElementById('confirm').addEventListener('close', () => window.dismissed = true)");
        browser.press("Escape");
        browser.awaitTrue("window.dismissed");
        assertThat(isDrained(worker)).isFalse();
        // The focus returns to the previously focused element.
        browser.press("Enter");
        browser.awaitTrue("document.activeElement.matches('#confirm input')");
        browser.type("new fans");
        browser.press("Enter");

        awaitConcern(worker + " was drained by anonymous: new fans");
        assertThat(isDrained(worker)).isTrue();
        browser.awaitTrue("document.getElementById('notice').dataset.kind === 'done'");
        awaitLevel("OK"); // An operator requested the drain.
        browser.awaitTrue("document.activeElement.ariaLabel === 'Resume " + worker + "'");
        judge("drained");

        for (String other : List.of(nodes.workerIds().get(1), nodes.masterId())) {
            browser.click(button("Drain " + other));
            browser.awaitText("#confirm-text", "Warning", "no node is left to execute desk.price.");
            picture("drain-warning");
            browser.execute("window.dismissed = false");
            browser.click("#confirm-no");
            browser.awaitTrue("window.dismissed");
            assertThat(isDrained(other)).isFalse();
        }

        browser.click(button("Resume " + worker));
        browser.click("#confirm-yes");
        browser.awaitTrue("document.getElementById('concerns').hidden");
        assertThat(isDrained(worker)).isFalse();
        show("overview");
        browser.awaitText("#events", "asked to drain node " + worker + " (new fans). The command was carried out.");
    }

    @Test
    void promotingTheOnlyWorkerWarnsIfTheMasterCannotTakeItsTasks() {
        String master = nodes.masterId();
        String drained = nodes.workerIds().get(0);
        String only = nodes.workerIds().get(1);
        ClusterParts parts = nodes.bean(master, ClusterParts.class);
        Map<String, Integer> tasks = parts.state().view().self().tasks();
        open(master, "nodes");
        browser.click(button("Drain " + drained));
        browser.click("#confirm-yes");
        try {
            awaitConcern(drained + " was drained");
            assertThat(promotionText(only)).contains("hands over").doesNotContain("Warning");

            parts.state().updateSelf(self -> self.withTasks(Map.of()));
            parts.membership().publishSelf();

            await().until(() -> promotionText(only).contains("no node is left to execute desk.price."));
        } finally {
            parts.state().updateSelf(self -> self.withTasks(tasks));
            parts.membership().publishSelf();
            browser.click(button("Resume " + drained));
            browser.click("#confirm-yes");
            await().until(() -> !isDrained(drained));
        }
    }

    private String promotionText(String node) {
        browser.click(button("Promote " + node));
        browser.awaitTrue("document.getElementById('confirm').open");
        String text = browser.text("#confirm-text");
        browser.execute("window.dismissed = false");
        browser.execute("document.getElementById('confirm').addEventListener('close', () => window.dismissed = true)");
        browser.click("#confirm-no");
        browser.awaitTrue("window.dismissed");
        return text;
    }

    @Test
    void aNodeThatDoesNotRespondIsNotPromoted() {
        String master = nodes.masterId();
        String worker = nodes.workerIds().get(0);
        LinkTransport transport = nodes.bean(worker, Engine.class).transport();
        CompletableFuture<byte[]> resumed = new CompletableFuture<>();
        transport.setStatisticsSupplier(resumed::join);
        try {
            open(master, "nodes");
            browser.click(button("Promote " + worker));
            browser.click("#confirm-yes");

            browser.awaitText("#notice", worker + " does not respond");
            show("overview");
            browser.awaitText("#events", "promote node " + worker + ". The command was refused.");
            assertThat(nodes.masterId()).isEqualTo(master);
        } finally {
            transport.setStatisticsSupplier(nodes.bean(worker, HaReporter.class)::statistics);
            resumed.complete(new byte[0]);
        }
    }

    @Test
    void aWorkerShowsWhereAComponentRuns() throws Exception {
        nodes.makeMaster("n1");
        open("n2", "nodes");

        browser.awaitTrue("document.getElementById('components').innerText.includes('RUNNING')");
        assertThat(browser.text("#components")).contains("feed", "n1", "epoch");
    }

    @Test
    void groupMastersAreShownClearlyForFewAndForHundredsOfGroups() throws Exception {
        awaitLeaders();
        open("n2", "nodes");
        for (String node : List.of("n1", "n2", "n3")) {
            browser.awaitTrue("document.getElementById('groups').innerText.includes('" + node + " 4')");
        }
        assertThat(browser.text("#groups")).contains("accounts", "12 partitions", "imports");
        assertThat(browser.text("#nodes")).contains("master of accounts (4)");

        ClusterState cluster = nodes.bean("n2", ClusterParts.class).state();
        Assignment few = cluster.view().assignment();
        PartitionState accounts = few.groups().get("accounts").get(0);
        Map<String, List<PartitionState>> many = IntStream.range(0, 200)
                .boxed()
                .collect(Collectors.toMap(
                        i -> "feed-" + i, i -> i == 100 ? List.of(PartitionState.NONE) : List.of(accounts, accounts)));
        cluster.setAssignment(few.with(many));
        try {
            browser.awaitTrue("document.getElementById('groups').innerText.includes('190 more')");
            assertThat(browser.text("#groups tbody tr")).contains("feed-100", "NO MASTER");
            judge("200-groups");
        } finally {
            cluster.setAssignment(few);
        }
    }

    @Test
    void aPartitionIsFoundAndGivenToAnotherNode() throws Exception {
        awaitLeaders();
        ClusterState cluster = nodes.bean("n1", ClusterParts.class).state();
        Supplier<String> master = () -> cluster.view()
                .assignment()
                .state(new Partition("accounts", 7))
                .master()
                .nodeId();
        String former = master.get();
        open("n3", "nodes");
        browser.click("[data-key=group-accounts] th a");
        browser.awaitText("#partitions", "accounts/0", "accounts/11");
        judge("partitions");
        focus("[name=partition]");
        browser.type("0");
        browser.press("Enter");
        browser.awaitTrue("document.querySelectorAll('#partitions tbody tr').length === 1");
        search("accounts/7");
        browser.click("#by-group a");
        browser.awaitText("#partitions tbody [data-label=Master]", former);

        order("promote", "partition-7");

        String next = browser.evaluate("document.querySelector('#confirm-node select').value")
                .asText();
        await().until(() -> master.get().equals(next));
        browser.awaitText("#partitions tbody tr", "accounts/7", next, "promote");
        show("nodes");
        browser.awaitText("#groups", "handed over");
        picture("groups");
        assertThat(browser.evaluate("document.querySelector('#groups [data-label=Cause]').clientWidth")
                        .asInt())
                .isGreaterThan(150);
    }

    @Test
    void aGroupIsGivenToAnotherNode() {
        awaitLeaders();
        ClusterState cluster = nodes.bean("n1", ClusterParts.class).state();
        open("n1", "nodes");
        browser.awaitTrue("document.querySelector('[data-key=\"group-imports\"] [data-action=promote]') !== null");

        browser.click("[data-key=\"group-imports\"] [data-action=promote]");
        String next = browser.evaluate("document.querySelector('#confirm-node select').value")
                .asText();
        assertThat(browser.text("#confirm-title")).isEqualTo("Promote a node for imports?");
        browser.click("#confirm-yes");

        browser.awaitTrue("document.getElementById('notice').dataset.kind === 'done'");
        assertThat(cluster.view()
                        .assignment()
                        .state(new Partition("imports", 0))
                        .master())
                .extracting(Leader::nodeId)
                .isEqualTo(next);
    }
}
