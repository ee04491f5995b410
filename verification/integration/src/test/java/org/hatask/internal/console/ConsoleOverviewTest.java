package org.hatask.internal.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.Map;
import org.hatask.support.Proof;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;

/** Tests the overview, and the status line above each view. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Proof
class ConsoleOverviewTest extends DeskFixture {

    private static final String HAS_COMMANDS = "[...document.querySelectorAll('[data-action]')]"
            + ".some(button => button.checkVisibility({visibilityProperty: true}))";

    @Test
    void aHealthyClusterShowsOneStatusLineAndItsNodesTasksAndMasters() throws Exception {
        nodes.awaitAgreement();
        int before = browser.errors().size();
        open("n1");
        awaitLevel("OK");

        await().untilAsserted(() -> assertThat(browser.text("#summary"))
                .startsWith(nodes.masterId() + " is master in epoch ")
                .endsWith("3 nodes"));
        assertThat(browser.text("#nodes")).contains("n1", "n2", "n3", "version 7.4.1", "MASTER", "WORKER", "UP");
        browser.awaitTrue("document.querySelectorAll('.term').length >= 3");
        browser.awaitText("#running", "× the usual", "desk.report", "desk.price");
        browser.awaitText("#work", "calls", "unresolved failures", "Succeeded", "Backlog");
        assertThat(browser.text("#events")).contains(" master in epoch");
        browser.awaitTrue("document.title === 'Overview · OK · test'");
        assertThat(edge("bottom", "#work"))
                .as("the end of the work, which belongs on the first screen")
                .isLessThan(900);
        judgeFully("overview");

        show("tasks");
        browser.awaitText("#durable", "page 7 of 40");
        assertThat(browser.text("#durable")).doesNotContain("close-books");
        browser.awaitText("#calls", "desk.price", "/s");
        assertThat(browser.text("#calls")).doesNotContain("desk.confirm");
        browser.awaitTrue("document.querySelector('.spark polyline')");
        judgeFully("tasks");

        show("nodes");
        browser.awaitText("#changes", "no earlier master is known", "n1", "n2");
        judgeFully("nodes");
        // A page from an earlier test may have polled a node that has been stopped.
        assertThat(browser.errors().stream().skip(before))
                .noneMatch(complaint -> complaint.contains("//127.0.0.1:" + nodes.port("n1") + "/"));
    }

    @Test
    void aMissingFieldCountsAsNullAndAnUnusableReportIsShownAsAnError() {
        open("n1", "tasks");
        // The page reports the expected error with reportError, which would fail this test.
        browser.execute("""
            const parse = Response.prototype.json;
            window.reportError = () => {};
            window.omitted = ['inFlight', 'gapMillis', 'p50Millis'];
            Response.prototype.json = async function () {
              return JSON.parse(JSON.stringify(await parse.call(this)), (name, value) =>
                (name === 'cluster' ? 'changed' : value === null || omitted.includes(name) ? undefined : value));
            }\
            """);
        browser.awaitText("#cluster", "changed");
        Map.of("tasks", "Median", "nodes", "Gap before", "overview", "In flight")
                .forEach((view, column) -> {
                    show(view);
                    browser.awaitTrue("document.querySelector('td[data-label=\"" + column + "\"]')");
                    assertThat(browser.text("#view")).doesNotContain("NaN", "undefined");
                });

        show("overview");
        browser.evaluate("omitted = ['events']");
        browser.awaitText("#problem", "The response of the node cannot be shown");

        browser.evaluate("omitted = []");
        browser.awaitTrue("document.getElementById('problem').hidden && document.getElementById('events')");
    }

    @Test
    void aListThatCannotBeReadAgainLosesItsCommandsUntilItIsRead() {
        open("n1", "tasks");
        browser.awaitText("#durable", "page 7 of 40");
        browser.goTo("#/tasks?state=RUNNING");
        browser.click("#durable tbody th a");
        browser.awaitText("#attempts", "RUNNING");
        browser.awaitTrue("(found => (found?.focus(), document.activeElement === found))"
                + "(document.querySelector('#tools [data-action=cancel]'))");

        browser.execute("""
            window.realFetch = fetch;
            window.fetch = (url, options) => realFetch(url.replace('/durable', '/errors?state=unknown&'), options);\
            """);
        browser.awaitText("#problem", "may be old");
        assertThat(browser.evaluate(HAS_COMMANDS).asBoolean()).isFalse();
        assertClocksStandStill();
        browser.awaitTrue("document.activeElement === document.body");

        browser.execute("window.fetch = realFetch");
        browser.awaitTrue(HAS_COMMANDS);
        browser.awaitTrue("document.activeElement.matches('#tools [data-action=cancel]')");
    }

    /** Compares the view before and after two changes of the status line, whose clock keeps running. */
    private static void assertClocksStandStill() {
        String view = browser.text("#view");
        for (int i = 0; i < 2; i++) {
            String summary = browser.text("#summary");
            await().until(() -> !browser.text("#summary").equals(summary));
        }
        assertThat(browser.text("#view")).isEqualTo(view);
    }

    @Test
    void dataIsMarkedStaleWhenTheNodeDoesNotAnswer() throws Exception {
        nodes.start("leaving");
        nodes.awaitAgreement();
        open("leaving", "nodes");
        awaitLevel("OK");
        browser.awaitTrue(HAS_COMMANDS);

        nodes.stop("leaving");
        awaitLevel("OLD DATA");
        browser.awaitText("#summary", "The node cannot be reached.", "old");
        assertThat(browser.evaluate(HAS_COMMANDS).asBoolean()).isFalse();
        assertClocksStandStill();
        assertThat(browser.text("[data-label='Up for']")).containsPattern("\\d\u00a0(ms|s|min)");
        judge("old");

        open("n1");
        browser.awaitTrue("document.getElementById('nodes').innerText.includes('LEFT')");
        awaitLevel("OK");
    }

    @Test
    @Order(Order.DEFAULT + 1) // Runs last, because sessions may expire and masters may change afterwards.
    void aMissingMasterIsShownWithTheTimeAndThePreviousMaster() throws Exception {
        String master = nodes.masterId();
        open(master);
        awaitLevel("OK");

        nodes.zooKeeper().stop();
        awaitLevel("OUTAGE");
        awaitConcern("There is no master. The last one was " + master + ", in epoch");
        awaitConcern("ZooKeeper is unreachable");
        await().untilAsserted(() ->
                assertThat(browser.text("#summary")).startsWith("MASTER ").contains(" cannot run", " since "));
        try {
            judge("no-master");
            show("nodes");
            browser.awaitText("#groups", "Commands");
            awaitCommands("#view", "");
            browser.awaitText("#nodes", "not connected");
        } finally {
            nodes.zooKeeper().restart();
        }
        nodes.awaitAgreement();
        awaitLeaders();
        browser.awaitTrue("document.getElementById('summary').textContent.includes('is master in epoch')");
    }
}
