package org.hatask.internal.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.hatask.integration.TestNodes;
import org.hatask.support.Proof;
import org.hatask.support.console.Browser;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that events and notices are sentences. */
@Proof
class ConsoleEventsTest extends ConsoleFixture {

    private static final String SENTENCES = "[A-Z0-9'].* .*\\.";
    private static final String LEFTOVERS = "null|undefined|NaN|\\[]|  | \\.|\\b1 (tasks|partitions|failures)";

    @BeforeAll
    static void startNode() {
        nodes.startAll("n1");
        open("n1");
    }

    @Test
    void aCommandForAPartitionNamesTheNodeAndThePartition() {
        open("n1");
        browser.awaitText("#nodes", "accounts");

        send("", "{action: 'demote', node: 'n1', group: 'accounts/7', why: 'far from the disk'}");
        send("", "{action: 'promote', node: 'n9', group: 'accounts/7'}");

        browser.awaitText(
                "#events",
                "An anonymous user asked to demote node n1 for partition accounts/7 (far from the disk). The command was refused.",
                "An anonymous user asked to promote node n9 for partition accounts/7. The command was refused."
                        + " Node n9 cannot be master of accounts/7: the node is not a member.",
                "master in epoch 1 (no earlier master is known)");
    }

    @Test
    void anEmptyCronExpressionIsReportedAsMissing() {
        open("n1");
        browser.goTo("#/schedules/schedule?task=close-books");
        browser.click(button("Change close-books"));
        browser.awaitTrue("document.querySelector('#confirm[open] [name=cron]')");
        browser.execute("document.querySelector('#confirm [name=cron]').value = ''");

        browser.click("#confirm-yes");

        browser.awaitText("#confirm-error", "'cron' is missing. Give an expression such as 0 30 2 * * *.");
        browser.click("#confirm-no");
    }

    @Test
    void theFirstAppointmentNamesNoOperator() throws Exception {
        try (TestNodes manual = new TestNodes(
                        DeskFixture.Application.class, "ha.console.enabled=true", "ha.topology=master-slave")
                .withTasksInH2()) {
            manual.startAll("m1");
            browser.open("http://127.0.0.1:" + manual.port("m1") + "/ha#/nodes");

            browser.awaitText("#mastership", "m1 was appointed automatically at ");
        } finally {
            open("n1");
        }
    }

    @Test
    void eachCommandGivesASentenceWhateverItLacks() {
        open("n1");
        for (String command : List.of(
                " promote demote drain resume dismiss",
                "/durable run cancel retry restart rerun dismiss delete pause resume",
                "/schedules run cancel dismiss pause resume change restore",
                "/batches cancel retry delete",
                "/limits change restore")) {
            List<String> words = List.of(command.split(" ", -1));
            List<String> subjects = switch (words.getFirst()) {
                case "" -> List.of("node: 'n9'", "node: 'n9', group: 'none'", "node: 'n9', group: 'imports/1'");
                case "/durable" -> List.of("id: 'none'", "task: 'desk.confirm'");
                case "/schedules" -> List.of("task: 'none'");
                case "/batches" -> List.of("id: 'none'");
                default -> List.of("name: 'none'");
            };
            for (String action : words.subList(1, words.size())) {
                assertSentences(send(words.getFirst(), "{action: '" + action + "'}"));
                for (String subject : subjects) {
                    assertSentences(send(words.getFirst(), "{action: '" + action + "', " + subject + "}"));
                }
            }
        }

        browser.awaitText("#events", "asked to restore the declared values of limit none. The command was refused.");
        browser.evaluate("[...document.querySelectorAll('.event.command span')].map(text => text.textContent)")
                .forEach(text -> assertSentences(text.asText()));
    }

    /** Covers the entries that need a certain state of the cluster, or that another version has stored. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        kind: 'DRAIN', node: 'n2', why: 'new fans' | ann asked to drain node n2 (new fans). The command was carried out.
        kind: 'PROMOTE', node: 'n2', result: 'UNDER_WAY' | ann asked to promote node n2. No result is recorded yet.
        kind: 'PROMOTE', node: 'n2', result: 'FAILED', message: 'n2 has left.' | ann asked to promote node n2. The command ended with an error. n2 has left.
        kind: 'DRAIN', section: 'groups', parameters: {node: 'n2', group: 'imports'} | ann asked to drain node n2 for group imports. The command was carried out.
        kind: 'RUN', section: 'durable', parameters: {id: 't1'}, count: 1 | ann asked to run task t1 now. The command was carried out.
        kind: 'RERUN', section: 'durable', parameters: {id: 't1', copy: 't2'}, count: 1 | ann asked to run task t1 again. The copy is task t2.
        kind: 'DELETE', section: 'durable', parameters: {key: '(hidden)', asOf: 'x'}, count: 1 | ann asked to delete tasks with a hidden key. The command changed 1 task.
        kind: 'RETRY', section: 'durable', parameters: {task: 'mail', state: 'FAILED,PARKED', key: 'k'}, count: 2000, result: 'UNDER_WAY' | ann asked to retry tasks with the name mail, the state FAILED or PARKED and the key "k". The command has changed 2,000 tasks so far.
        kind: 'CHANGE', section: 'schedules', parameters: {task: 'mail', id: '8', cron: '@daily', zone: 'UTC'}, count: 1 | ann asked to change schedule "8" of mail to "@daily" in the time zone UTC. The command was carried out.
        kind: 'DISMISS', section: 'schedules', parameters: {task: 'mail'}, count: 0 | ann asked to dismiss the failures of all schedules of mail. The command changed nothing.
        kind: 'RESUME', section: 'schedules', parameters: {task: 'mail', skipMissed: 'true'}, count: 1 | ann asked to resume the schedule of mail and to skip its missed times. The command was carried out.
        kind: 'RETRY', section: 'batches', parameters: {id: 'b1'}, count: 1 | ann asked to retry the failed tasks of batch b1. The command was carried out.
        kind: 'CHANGE', section: 'limits', parameters: {name: 'erp', concurrency: '5', rate: '9/1m'} | ann asked to change limit erp to a concurrency of 5 and a rate of 9/1m. The command was carried out.
        kind: 'PURGE', section: 'constructor' | ann sent the command "purge" to the section "constructor". The command was carried out.
        kind: '', section: 'durable', result: 'REFUSED', count: 0 | ann sent a command without an action to the section "durable". The command was refused.
        kind: 'DRAIN', section: 'groups', by: '(hidden)', why: '(hidden)', result: 'REFUSED', message: '(hidden)' | A user asked to drain a node for a group. The command was refused.
        """)
    void anEntryOfTheHistoryIsWorded(String fields, String expected) {
        assertThat(browser.evaluate("import('/ha/console.events.js')"
                                + ".then(events => events.commandText({by: 'ann', result: 'DONE', " + fields + "}))")
                        .asText())
                .isEqualTo(expected);
    }

    private static void assertSentences(String text) {
        assertThat(text).matches(SENTENCES).doesNotContainPattern(LEFTOVERS);
    }

    /** Sends a command as the page does, and returns the message of the response. */
    private static String send(String path, String command) {
        return browser.evaluate("import('/ha/console.actuator.js').then(actuator => actuator.sendCommand("
                        + Browser.quoted(path) + ", " + command + "))")
                .path("message")
                .asText();
    }
}
