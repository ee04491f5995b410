package org.hatask.internal.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import org.hatask.HaTasks;
import org.hatask.TaskState;
import org.hatask.internal.durable.TaskManager;
import org.hatask.support.Proof;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the list of tasks while a cluster works, and the commands for one task or one name. */
@Proof
class ConsoleTasksInClusterTest extends DeskFixture {

    @Test
    void aRefreshKeepsTheFocusTypedTextTheSelectionAndTheDialog() {
        HaTasks durable = nodes.bean("n1", HaTasks.class);
        String first = durable.prepare("desk.confirm", "t-first").submit().id();
        open("n1");
        browser.goTo("#/tasks?task=desk.confirm&state=SUCCEEDED");
        browser.awaitText("#durable", first);

        browser.evaluate("getSelection().selectAllChildren(document.querySelector('[data-key=\"" + first + "\"] a'))");
        browser.awaitText(
                "#durable", durable.prepare("desk.confirm", "t-second").submit().id());
        assertThat(browser.evaluate("getSelection().toString()").asText()).isEqualTo(first);

        browser.evaluate("document.querySelector('[type=search]').focus()");
        browser.type("half a ke");
        browser.awaitText(
                "#durable", durable.prepare("desk.confirm", "t-third").submit().id());
        assertThat(browser.evaluate("document.activeElement.value").asText()).isEqualTo("half a ke");

        browser.click(button("Pause desk.confirm"));
        browser.awaitText(
                "#durable", durable.prepare("desk.confirm", "t-fourth").submit().id());
        assertThat(browser.evaluate("document.getElementById('confirm').open").asBoolean())
                .isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"n2", "n3"})
    void untrustedContentIsShownAsTextAndNeverAsMarkup(String node) {
        open(node);
        browser.goTo("#/tasks?state=FAILED");
        browser.awaitText("#errors", "<b>at all</b>");
        browser.awaitText("#durable", "<b>at all</b>");

        assertThat(browser.evaluate("document.querySelectorAll('#view table b').length")
                        .asInt())
                .isZero();
    }

    @Test
    void aSlowStoreGetsOneRequestAtATimeAndCappedCountsAreMarked() {
        open("n1", "tasks");
        browser.awaitTrue("document.getElementById('durable')");
        browser.evaluate("""
            (() => {
              const original = window.fetch;
              const seen = window.seen = { open: 0, mostOpen: 0, reports: 0 };
              const slow = new Promise(resolve => { seen.release = resolve; });
              window.fetch = async (uri, options) => {
                if (uri.endsWith('/ha')) {
                  seen.reports += seen.open;
                  return original(uri, options);
                }
                seen.mostOpen = Math.max(seen.mostOpen, ++seen.open);
                await slow;
                const body = await (await original(uri, options)).json();
                seen.open--;
                return Response.json({ ...body, byTask: { many: { PENDING: body.countCap } } });
              };
            })()\
            """);

        browser.awaitTrue("seen.reports >= 4");
        show("schedules");
        show("tasks");
        browser.evaluate("seen.release()");

        browser.awaitText("#names", "10,000+");
        assertThat(browser.evaluate("seen.mostOpen").asInt()).isOne();
    }

    @Test
    void pausedDurableTasksAreShownAndResumed() throws Exception {
        TaskManager manager = nodes.bean("n1", TaskManager.class);
        HaTasks durable = nodes.bean("n1", HaTasks.class);
        manager.commands().pause("desk.confirm");
        String waiting = durable.prepare("desk.confirm", "t-late").submit().id();
        manager.commands().pause("desk.confirm"); // Pause again, so that the status counts the waiting task.
        open("n1");
        awaitLevel("DEGRADED");
        awaitConcern("Durable tasks desk.confirm are paused, and 1 is waiting");
        browser.click("#concerns a");
        browser.awaitText("#tools", "PAUSED");
        judge("paused");

        browser.click(button("Resume desk.confirm"));
        browser.click("#confirm-yes");

        await().until(() -> durable.find(waiting).orElseThrow().state() == TaskState.SUCCEEDED);
        awaitLevel("OK");
    }

    @Test
    void aFailedDurableTaskIsRetriedAndOneThatRunsIsCancelled() {
        HaTasks durable = nodes.bean("n1", HaTasks.class);
        String failed = durable.prepare("desk.confirm", "bad-one").submit().id();
        await().until(() -> durable.find(failed).orElseThrow().state() == TaskState.FAILED);
        String running = durable.prepare("desk.report", "2026-11-27").submit().id();
        open("n2", "tasks");

        order("retry", failed);
        await().until(() -> durable.find(failed).orElseThrow().attempts() > 1);
        await().until(() -> durable.find(failed).orElseThrow().state() == TaskState.FAILED);
        awaitLevel("DEGRADED");
        order("dismiss", failed);
        awaitLevel("OK");
        browser.click("[data-key=chip-Running]");
        order("cancel", running);
        await().until(() -> durable.find(running).orElseThrow().state() == TaskState.CANCELLED);
    }

    @Test
    void aSucceededTaskRunsAgainAfterAWarningAndLinksToItsCopy() throws Exception {
        String id = nodes.bean("n1", HaTasks.class)
                .prepare("desk.confirm", "t-again")
                .submit()
                .id();
        open("n3");
        browser.goTo("#/tasks/task?id=" + id);

        browser.click(button("Run again desk.confirm"));
        browser.awaitText("#confirm-text", "runs as the original user", "repeats all effects");
        picture("run-again");
        browser.click("#confirm-yes");
        browser.awaitText("#notice", "Show the copy");
        judge("copy");
        browser.click("#notice a");

        browser.awaitText("#details", "by n3");
        browser.awaitText("#tools", "SUCCEEDED");
        assertThat(browser.text("#title")).isNotEqualTo(id);
    }
}
