package org.hatask.internal.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.console.Shops.count;
import static org.hatask.internal.console.Shops.startShop;

import java.time.Duration;
import java.util.Set;
import java.util.stream.IntStream;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Limit;
import org.hatask.TaskKey;
import org.hatask.TaskState;
import org.hatask.integration.WithoutLogin;
import org.hatask.internal.durable.TaskManager;
import org.hatask.support.Proof;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/** Tests the commands for all tasks that match the filter of the list. */
@Proof
class ConsoleBulkCommandsTest extends ConsoleFixture {

    static class OrderedMail {

        @HaTask(name = "mail.send", delivery = Delivery.DURABLE, limit = @Limit(ordered = true))
        public void send(@TaskKey String customer, int order) {
            if (order == 3) {
                throw new IllegalStateException("the mailbox is full");
            }
        }
    }

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import(OrderedMail.class)
    static class OrderedShop {}

    @Test
    void thousandsOfTasksAreCountedAndCancelledInChunksAndLaterTasksAreLeftAlone() throws Exception {
        HaTasks durable = startShop();
        try {
            nodes.bean("shop", TaskManager.class).commands().pause("mail.send");
            IntStream.range(0, 2100)
                    .forEach(order ->
                            durable.prepare("mail.send", "customer", order).submit());
            open("shop");
            browser.goTo("#/tasks?task=mail.send");
            browser.click(button("Cancel all matching tasks"));
            browser.awaitText("#confirm-title", "Cancel 2,100 tasks?");
            String later = durable.prepare("mail.send", "customer", 5).submit().id();
            browser.execute("""
                window.steps = [];
                new MutationObserver(() => steps.push(document.querySelector('progress').value))
                  .observe(document.querySelector('progress'), { attributeFilter: ['value'] })\
                """);

            browser.click("#confirm-yes");

            browser.awaitText("#notice", "2,100 were changed.");
            assertThat(browser.evaluate("steps.some(part => part > 0 && part < 1)")
                            .asBoolean())
                    .isTrue();
            assertThat(durable.list("mail.send", Set.of(TaskState.PENDING), 10))
                    .extracting(task -> task.id())
                    .containsExactly(later);
        } finally {
            nodes.stop("shop");
        }
    }

    @Test
    void aCommandChangesTheTasksThatItsDialogHasCounted() throws Exception {
        HaTasks durable = startShop();
        try {
            durable.submitAll(IntStream.range(0, 75)
                    .mapToObj(order -> durable.prepare("mail.send", "ann", 0))
                    .toList());
            await().until(() -> count(durable, TaskState.FAILED) == 75);
            open("shop");
            browser.goTo("#/tasks?state=FAILED,PARKED&task=mail.send");
            changeAll("Retry", 75);
            await().until(() -> count(durable, TaskState.SUCCEEDED) == 75);

            durable.submitAll(IntStream.range(0, 100)
                    .mapToObj(order -> durable.prepare("mail.send", "ann", 5).startAfter(Duration.ofDays(1)))
                    .toList());
            browser.goTo("#/tasks?task=mail.send");
            browser.awaitText("#durable", "PENDING");
            changeAll("Cancel", 100);
            assertThat(count(durable, TaskState.CANCELLED)).isEqualTo(100);
        } finally {
            nodes.stop("shop");
        }
    }

    @Test
    void aTaskBehindAHaltedKeyNamesTheFailureAndCancellingAllLetsTheKeyContinue() throws Exception {
        HaTasks durable =
                nodes.start(OrderedShop.class, "shop", "ha.cluster=ordered").getBean(HaTasks.class);
        try {
            String failed = durable.prepare("mail.send", "ann", 3).submit().id();
            String behind = durable.prepare("mail.send", "ann", 5).submit().id();
            open("shop");
            browser.goTo("#/tasks/task?id=" + behind);
            browser.awaitText("#details", "a failed task halts this key");
            browser.click("#details a[href$='" + failed + "']");
            browser.awaitText("#title", failed);
            browser.goTo("#/tasks?task=mail.send");
            browser.awaitText("[data-key='" + behind + "']", "waits, because a failed task halts its key");
            judge("halted-key");

            changeAll("Cancel", 2);

            assertThat(count(durable, TaskState.CANCELLED)).isEqualTo(2);
            durable.prepare("mail.send", "ann", 5).submit();
            await().until(() -> count(durable, TaskState.SUCCEEDED) == 1);
        } finally {
            nodes.stop("shop");
        }
    }

    private static void changeAll(String verb, int count) {
        browser.click(button(verb + " all matching tasks"));
        browser.awaitText("#confirm-title", verb + " " + count + " tasks?");
        browser.click("#confirm-yes");
        browser.awaitText("#notice", count + " were changed.");
    }

    @Test
    void waitingTasksAreRunNowOneByOneAndByTheThousand() throws Exception {
        HaTasks durable = startShop("ha.tasks[mail.send].retry.delay=1h", "ha.tasks[mail.send].retry.max-delay=1h");
        try {
            String one = durable.prepare("mail.send", "ann", 3).submit().id();
            durable.prepare("mail.send", "bob", 3).submit();
            durable.prepare("mail.send", "eve", 3).submit();
            await().until(() -> count(durable, TaskState.RETRY_WAIT) == 3);
            durable.prepare("mail.send", "joe", 5)
                    .startAfter(Duration.ofDays(1))
                    .submit();
            open("shop");
            browser.goTo("#/tasks?task=mail.send&state=PENDING,RETRY_WAIT");
            browser.awaitText("#durable", "Run all delayed");
            judgeFully("waiting");

            browser.goTo("#/tasks/task?id=" + one);
            browser.awaitText("#title", one);
            confirm(button("Run now: mail.send"));
            await().until(() -> count(durable, TaskState.FAILED) == 1);
            browser.goTo("#/tasks?task=mail.send&state=PENDING,RETRY_WAIT");
            browser.click(button("Run all retries"));
            browser.awaitText("#confirm-title", "Run 2 tasks?");
            browser.click("#confirm-yes");
            browser.awaitText("#notice", "2 were changed.");
            await().until(() -> count(durable, TaskState.FAILED) == 3);

            nodes.bean("shop", TaskManager.class).commands().pause("mail.send");
            durable.submitAll(IntStream.range(0, 2099)
                    .mapToObj(
                            order -> durable.prepare("mail.send", "joe", order).startAfter(Duration.ofDays(1)))
                    .toList());
            browser.click(button("Run all delayed"));
            browser.awaitText("#confirm-title", "Run 2,100 tasks?");
            browser.click("#confirm-yes");
            browser.awaitText("#notice", "2,100 were changed.");
            browser.awaitTrue("!document.querySelector('#durable tbody [data-action=run]')");
        } finally {
            nodes.stop("shop");
        }
    }

    @Test
    void aCommandForAllMatchesStopsAfterTheCurrentChunk() throws Exception {
        HaTasks durable = startShop();
        try {
            nodes.bean("shop", TaskManager.class).commands().pause("mail.send");
            IntStream.range(0, 1100)
                    .forEach(order ->
                            durable.prepare("mail.send", "customer", order).submit());
            open("shop");
            browser.goTo("#/tasks?task=mail.send");
            browser.click(button("Cancel all matching tasks"));
            browser.awaitText("#confirm-title", "Cancel 1,100 tasks?");
            // Press Stop as soon as the first chunk has returned.
            browser.evaluate(
                    "document.addEventListener('ha-command', () => document.getElementById('notice-button').click())");

            browser.click("#confirm-yes");

            browser.awaitText("#notice", "changed. Then you stopped the command.");
            assertThat(count(durable, TaskState.PENDING)).isBetween(100, 1000);
        } finally {
            nodes.stop("shop");
        }
    }
}
