package org.hatask.internal.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.console.Shops.sendMails;
import static org.hatask.internal.console.Shops.startShop;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Limit;
import org.hatask.SnoozeException;
import org.hatask.TaskKey;
import org.hatask.TaskState;
import org.hatask.integration.FlakyDatabase;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.internal.actuator.stored.TaskCountsCache;
import org.hatask.internal.console.Shops.Mail;
import org.hatask.internal.console.Shops.Printer;
import org.hatask.internal.console.Shops.Printing;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.support.Proof;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.stereotype.Component;

/** Tests the list of tasks: its layout, its filters, the reasons for waiting, and the limits. */
@Proof
class ConsoleTaskListTest extends ConsoleFixture {

    /** Declares the tasks {@code mail0.send} to {@code mail19.send}. */
    static class TwentyMails implements ImportBeanDefinitionRegistrar {

        @Override
        public void registerBeanDefinitions(AnnotationMetadata metadata, BeanDefinitionRegistry registry) {
            for (int i = 0; i < 20; i++) {
                registry.registerBeanDefinition("mail" + i, new RootBeanDefinition(Mail.class));
            }
        }
    }

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import(TwentyMails.class)
    static class ManyNames {}

    @Component("ledger")
    static class Ledger {

        @HaTask(
                delivery = Delivery.DURABLE,
                priority = 3,
                limit = @Limit(name = "books", concurrency = 2, ordered = true))
        public void apply(@TaskKey String account, int amount) {
            if (amount < 0) {
                throw new IllegalStateException("the account is empty");
            }
            if (amount == 0) {
                throw new SnoozeException(Duration.ofHours(1), "the bank is closed");
            }
        }
    }

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import(Ledger.class)
    static class Limited {}

    @Test
    void theFirstTasksAreOnTheFirstScreenAlsoWithTwoConcernsAndTwentyNames() throws Exception {
        nodes.start(ManyNames.class, "names", "ha.cluster=names");
        try {
            HaTasks durable = nodes.bean("names", HaTasks.class);
            for (int i = 0; i < 20; i++) {
                durable.prepare("mail" + i + ".send", "anna", 5)
                        .startAfter(Duration.ofDays(1))
                        .submit();
            }
            durable.prepare("mail0.send", "bert", 3).submit();
            durable.prepare("mail1.send", "bert", 3).submit();
            open("names", "tasks");
            browser.resize(1400, 900);
            browser.awaitText("#concerns", "mail0.send has 1 failed", "mail1.send has 1 failed");
            browser.awaitText("#names", "10 more");
            picture("twenty-names");

            assertThat(edge("top", "#durable tbody tr")).isLessThan(450);
            assertThat(edge("bottom", "#durable tbody tr:nth-child(5)")).isLessThan(900);

            browser.click("#concerns a");
            browser.awaitText("#errors", "is full");
            picture("twenty-names-failures");
            assertThat(edge("bottom", "#durable tbody tr")).isLessThan(900);

            for (int i = 2; i < 20; i++) {
                durable.prepare("mail" + i + ".send", "bert", 3).submit();
            }
            browser.goTo("#/tasks");
            browser.awaitTrue("document.querySelectorAll('#concerns li').length >= 10");
            picture("many-concerns");
            assertThat(edge("bottom", "#durable tbody tr:nth-child(5)")).isLessThan(900);
        } finally {
            nodes.stop("names");
        }
    }

    @Test
    void threeClicksLeadFromAConcernToTheCauseAndEachStepHasItsUrl() throws Exception {
        HaTasks durable = startShop(TestNodes.ALL_AUTO_CONFIGURATIONS, "management.tracing.enabled=true");
        try {
            sendMails(durable, 40);
            open("shop");
            awaitConcern("Task mail.send has 12 failed");
            judge("concern");

            browser.click("#concerns a");
            browser.awaitText("#errors tbody tr:nth-child(1)", "order # is locked", "IllegalStateException", "8");
            browser.awaitText("#errors tbody tr:nth-child(2)", "the mailbox for order # is full", "IOException", "4");
            browser.awaitText(
                    "#activity",
                    "Succeeded 28",
                    "Failed attempts 24",
                    "12 without a retry",
                    "Backlog",
                    "Mean duration");
            assertThat(browser.text("#calls")).isEmpty();
            assertThat(browser.text("#declaration")).contains("at least once", "1 of 1");
            assertThat(browser.evaluate("document.activeElement.id").asText()).isEqualTo("title");
            judgeFully("errors");

            browser.click("#errors tbody tr:nth-child(2) th a");
            browser.awaitTrue("document.querySelectorAll('#durable tbody tr').length === 4");
            assertThat(browser.text("#durable")).contains("is full").doesNotContain("is locked");

            browser.click("#durable tbody th a");
            browser.awaitText("#stack-trace", "java.io.IOException: the mailbox for order");
            assertThat(browser.text("#values")).contains("hidden", "ha.console.show-values=true");
            assertThat(browser.text("[data-key=attempt-2]"))
                    .contains("FAILED", "shop")
                    .containsPattern("[0-9a-f]{32}");
            assertThat(browser.text("[data-key=attempt-1]")).contains("FAILED");
            judgeFully("task");

            String id = browser.text("#title");
            browser.reload();
            browser.awaitText("#stack-trace", "java.io.IOException");
            assertThat(browser.evaluate("document.title").asText()).startsWith(id);
            browser.evaluate("history.back()");
            browser.awaitText("#durable", "error: the mailbox for order # is full", id);
            browser.evaluate("history.forward()");
            browser.awaitText("#title", id);
        } finally {
            nodes.stop("shop");
        }
    }

    @Test
    void aListSaysWhenARetryIsDueAndThatTheSlotsAreFull() throws Exception {
        HaTasks durable =
                nodes.start(Printing.class, "printing", "ha.cluster=printing").getBean(HaTasks.class);
        try {
            List<String> ids = Stream.of(true, false, false)
                    .map(jams -> durable.prepare("print", jams).submit().id())
                    .toList();
            open("printing", "tasks");

            browser.awaitText("#slots", "The slots are full", "Due tasks of print");
            browser.awaitText("[data-key='" + ids.get(2) + "']", "waits for a slot");
            assertThat(browser.text("[data-key='" + ids.get(0) + "'] [data-label=State]"))
                    .containsPattern("retry due .*\\d:\\d\\d")
                    .doesNotContain("slot");
            judge("full-slots");
            browser.goTo("#/tasks/task?id=" + ids.get(2));
            browser.awaitText("#details", "the slots are full");

            browser.goTo("#/tasks?task=print&state=FAILED,PARKED");
            browser.awaitText("#retries", "Errors of waiting retries", ids.get(0));
            judge("retries");
            browser.click("#retries tbody th a");
            browser.awaitText("#durable", "error: ", ids.get(0));
        } finally {
            nodes.bean("printing", Printer.class).finish();
            nodes.stop("printing");
        }
    }

    @Test
    void aListSaysThatATaskWaitsBecauseItIsSuspected() throws Exception {
        ApplicationContext node = nodes.start(Printing.class, "printing", "ha.cluster=suspects");
        try {
            HaTasks durable = node.getBean(HaTasks.class);
            List<String> ids = new ArrayList<>();
            for (int i = 0; i < 2; i++) {
                String id = durable.prepare("print", false)
                        .startAfter(Duration.ofHours(1))
                        .submit()
                        .id();
                node.getBean(TaskStore.class).change(id, task -> task.edit(draft -> draft.nodeDeaths = 2));
                ids.add(id);
            }
            durable.runNow(ids.get(0));
            await().until(() -> durable.find(ids.get(0)).orElseThrow().state() == TaskState.RUNNING);
            durable.runNow(ids.get(1));
            open("printing", "tasks");

            browser.awaitText("[data-key='" + ids.get(1) + "']", "waits because it is suspected");
            browser.goTo("#/tasks/task?id=" + ids.get(1));
            browser.awaitText("#details", "suspected of crashing nodes");
        } finally {
            nodes.bean("printing", Printer.class).finish();
            nodes.stop("printing");
        }
    }

    @Test
    void aTaskNamesTheFirstTaskOfItsKeyOrThePauseForWhichItWaits() {
        HaTasks durable =
                nodes.start(Limited.class, "limited", "ha.cluster=delayed").getBean(HaTasks.class);
        try {
            String first = durable.prepare("ledger.apply", "acc", 1)
                    .startAfter(Duration.ofDays(2))
                    .submit()
                    .id();
            String second = durable.prepare("ledger.apply", "acc", 2).submit().id();
            open("limited", "tasks");

            browser.awaitText("[data-key='" + second + "']", "waits for the first task of its key, which is due");
            assertThat(browser.text("[data-key='" + first + "']")).doesNotContain("waits");
            browser.goTo("#/tasks/task?id=" + second);
            browser.awaitText("[data-key='Waits for']", "the first task of its key, which is due");
            browser.click("[data-key='Waits for'] a");
            browser.awaitText("#title", first);

            nodes.bean("limited", TaskManager.class).commands().pause("ledger.apply");
            browser.awaitText("[data-key='Waits for']", "is paused");
        } finally {
            nodes.stop("limited");
        }
    }

    @Test
    void slowCountsShowTheirAgeAndAreRenewedAfterACommand() {
        HaTasks durable = startShop();
        CompletableFuture<Void> mayCount = new CompletableFuture<>();
        try {
            sendMails(durable, 4);
            nodes.bean("shop", FlakyDatabase.class).intercept((operation, phase) -> {
                if (StackWalker.getInstance()
                        .walk(frames -> frames.anyMatch(
                                frame -> frame.getClassName().equals(TaskCountsCache.class.getName())))) {
                    mayCount.join();
                }
            });
            browser.open(page("shop") + "#/tasks?task=mail.send");
            // The page says so after ten seconds, so these counts stay in the cache for more than three minutes.
            browser.awaitText("#problem", "not known at present", "responds slowly");
            mayCount.complete(null);
            browser.awaitText("#durable-note", "the numbers were counted", " ago");
            assertThat(browser.text("[data-key=chip-Failed] b")).isEqualTo("3");

            confirm("#durable tbody tr:last-child [data-action=retry]");

            browser.awaitText("[data-key=chip-Failed] b", "2");
        } finally {
            mayCount.complete(null);
            nodes.stop("shop");
        }
    }

    @Test
    void failuresAreFilteredByTheirTimeWithoutACommandForAllMatches() throws Exception {
        HaTasks durable = startShop();
        try {
            sendMails(durable, 10);
            open("shop");
            browser.goTo("#/tasks?state=FAILED,PARKED");
            browser.awaitText("#durable", "Retry all");

            browser.evaluate("document.querySelector('[name=failedFrom]').value = '2020-03-01T22:00'");
            browser.evaluate("document.querySelector('[name=failedBefore]').value = '2020-03-02T06:00'");
            browser.click(".period button");
            browser.awaitText("#durable", "No task matches.");
            browser.reload();
            browser.awaitTrue("document.querySelector('[name=failedBefore]')?.value === '2020-03-02T06:00'");

            browser.click("[data-key^='chip-failed before']");
            browser.awaitText("#durable", "failed from 1 Mar", "order 3 is full");
            assertThat(browser.text("#durable .tools")).isEmpty();
            judge("period");
        } finally {
            nodes.stop("shop");
        }
    }

    @Test
    void aLimitIsChangedAndRestoredAndAHaltedKeyIsReleased() throws Exception {
        HaTasks durable =
                nodes.start(Limited.class, "limited", "ha.cluster=limited").getBean(HaTasks.class);
        try {
            String failed =
                    durable.prepare("ledger.apply", "<b>acc</b>", -1).submit().id();
            String next =
                    durable.prepare("ledger.apply", "<b>acc</b>", 1).submit().id();
            open("limited", "tasks");
            awaitConcern("Key '<b>acc</b>' of task ledger.apply is halted");
            browser.awaitText("#durable", "key <b>acc</b>", "priority 3", "halts its key");
            browser.awaitText("#limits", "books", "ledger.apply", "2 at a time, each key in order");
            browser.awaitText("#limits [data-label=Waiting]", "1");

            browser.click("[data-key='Change concurrency']");
            browser.evaluate("document.querySelector('#confirm-fields input').value = '5'");
            browser.evaluate("document.querySelector('#confirm-why input').value = 'month end'");
            browser.click("#confirm-yes");
            browser.awaitText("#limits", "5 at a time", "overridden; the application declares 2 at a time");
            judge("limits");
            confirm(button("Restore the limit books"));
            browser.awaitTrue("!document.getElementById('limits').innerText.includes('overridden')");

            order("cancel", failed);
            await().until(() -> durable.find(next).orElseThrow().state() == TaskState.SUCCEEDED);
            durable.prepare("ledger.apply", "other", 0).submit();
            browser.awaitText("#durable", "snoozed until", "the bank is closed");
            awaitLevel("OK");
            show("overview");
            browser.awaitText("#events", "to a concurrency of 5 (month end). The command was carried out.");
        } finally {
            nodes.stop("limited");
        }
    }
}
