package org.hatask.internal.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.hatask.BatchResult;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.TaskContext;
import org.hatask.integration.WithoutLogin;
import org.hatask.internal.durable.TaskManager;
import org.hatask.support.Proof;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** Tests the list of batches, and the page of one batch. */
@Proof
class ConsoleBatchesTest extends ConsoleFixture {

    private static final CountDownLatch AUDITED = new CountDownLatch(1);

    @Component("books")
    static class Books {

        @HaTask(delivery = Delivery.DURABLE, then = "books.close")
        public void settle() {
            HaTasks tasks = nodes.bean("batches", HaTasks.class);
            IntStream.range(0, 20)
                    .forEach(shard -> tasks.prepare("books.shard", shard).submit());
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void shard(int shard) throws InterruptedException {
            if (shard < 2 && TaskContext.current().attempt() == 1) {
                throw new IllegalStateException("the shard is locked");
            }
            if (shard >= 17) {
                released.await();
            }
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void close(BatchResult batch) {}

        @HaTask(delivery = Delivery.DURABLE, then = "books.sum")
        public void region(int shard) {
            nodes.bean("batches", HaTasks.class).prepare("books.shard", shard).submit();
        }

        @HaTask(delivery = Delivery.DURABLE, then = "books.close")
        public void tolerant() {
            nodes.bean("batches", HaTasks.class).prepare("books.shard", 0).submit();
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void sum(BatchResult batch) {
            if (!batch.allSucceeded()) {
                throw new IllegalStateException("a shard is missing");
            }
        }

        @Scheduled(cron = "0 0 2 29 2 *", zone = "UTC")
        @HaTask(then = "books.close")
        public void nightly() {
            nodes.bean("batches", HaTasks.class).prepare("books.audit").submit();
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void audit() throws InterruptedException {
            AUDITED.await();
            throw new IllegalStateException("the audit has failed", new IOException("the archive is offline"));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    @WithoutLogin
    @Import(Books.class)
    static class Batched {}

    @Test
    void aBatchShowsItsProgressAndIsRetriedAndCancelledWithTheKeyboard() throws Exception {
        HaTasks durable = nodes.start(Batched.class, "batches", "ha.cluster=batches", "ha.durable.slots=4")
                .getBean(HaTasks.class);
        try {
            String empty = durable.batch("books.close", () -> {});
            durable.prepare("books.settle").submit();
            open("batches", "batches");
            browser.awaitText(
                    "#batches",
                    "books.settle → books.close",
                    "17 of 20",
                    "15 succeeded",
                    "2 failed",
                    " left",
                    "SUCCEEDED");
            browser.awaitTrue(
                    "document.querySelector('[role=progressbar][aria-valuenow=\"17\"][aria-valuemax=\"20\"]')");
            judgeFully("batches");

            browser.click("#batches [data-key=chip-Unfinished]");
            browser.awaitTrue("!document.getElementById('batches').innerText.includes('" + empty + "')");
            browser.click("#batches tbody th a");
            browser.awaitText("#failures", "the shard is locked");
            judgeFully("batch");
            confirmWithKeyboard("#tools [data-action=retry]", "Retry the batch of books.settle?");
            browser.awaitText("#details", "17 succeeded");
            browser.evaluate("history.back()");
            browser.awaitText("#batches", "17 succeeded");

            confirmWithKeyboard("#batches [data-action=cancel]", "Cancel the batch of books.settle?");
            browser.awaitText("#batches", "No batch matches.");
            browser.click("#batches [data-key=chip-All]");
            browser.awaitText("#batches", "CANCELLED", "20 of 20", "3 cancelled");
            assertThat(browser.text("#batches")).doesNotContain("Cancel", "Retry");
        } finally {
            nodes.stop("batches");
        }
    }

    @Test
    void aRetryRunsOnlyTheUnresolvedChildrenAndACancelledBatchKeepsTrueCounts() {
        HaTasks durable =
                nodes.start(Batched.class, "batches", "ha.cluster=retries").getBean(HaTasks.class);
        try {
            List<String> children = new ArrayList<>();
            Runnable failing = () ->
                    children.add(durable.prepare("books.shard", 0).submit().id());
            String id = durable.batch("books.close", () -> IntStream.range(0, 2).forEach(i -> failing.run()));
            open("batches");
            browser.goTo("#/batches/batch?id=" + id);
            browser.awaitText("#tools", "SUCCEEDED");
            order("dismiss", children.get(0));
            confirm("#tools [data-action=retry]");
            browser.awaitText("#details", "1 succeeded", "1 failed");
            assertThat(durable.find(children.get(0)).orElseThrow().attempts()).isOne();

            id = durable.batch("books.close", failing);
            browser.goTo("#/batches/batch?id=" + id);
            browser.awaitText("#details", "1 of 1", "1 failed");
            browser.goTo("#/tasks?task=books.shard&state=FAILED,PARKED");
            confirm(button("Cancel all matching tasks"));
            browser.goTo("#/batches/batch?id=" + id);
            browser.awaitText("#title", id);
            browser.click("#tools [data-action=retry]");
            browser.click("#confirm-yes");
            browser.awaitText("#notice[data-kind=refused]", "no unresolved failure");

            id = durable.batch("books.close", () -> {
                failing.run();
                durable.prepare("books.shard", 5).startAfter(Duration.ofDays(1)).submit();
            });
            browser.goTo("#/batches/batch?id=" + id);
            browser.awaitText("#details", "1 of 2", "1 failed");
            confirm("#tools [data-action=cancel]");
            browser.awaitText("#tools", "CANCELLED");
            order("retry", children.get(3));
            browser.awaitTrue("/^2 of 2(?!.*failed)/s.test(document.querySelector('.batch-progress').innerText)");
        } finally {
            nodes.stop("batches");
        }
    }

    @Test
    void aBatchShowsItsInnerBatchesAndItsRetryNamesThoseWithFailures() throws Exception {
        HaTasks durable =
                nodes.start(Batched.class, "batches", "ha.cluster=nested").getBean(HaTasks.class);
        try {
            List<String> regions = new ArrayList<>();
            String id = durable.batch(
                    "books.close",
                    () -> List.of(5, 0)
                            .forEach(shard -> regions.add(durable.prepare("books.region", shard)
                                    .submit()
                                    .id())));
            open("batches");
            browser.goTo("#/batches/batch?id=" + id);
            browser.awaitText("#details", "2 of 2", "1 failed");
            browser.awaitText("#inner tbody tr:nth-child(1)", regions.get(1), "FAILED", "1 of 1", "1 failed");
            browser.awaitText("#inner tbody tr:nth-child(2)", regions.get(0), "SUCCEEDED", "1 succeeded");
            assertThat(browser.text("#failures"))
                    .contains("1 inner batch has failures", "1 child whose inner batch has failed")
                    .doesNotContain("No failed child", "cancelled");
            judge("inner-batches");

            browser.click("#inner tbody th a");
            browser.awaitText("#failures", "the shard is locked");
            browser.evaluate("history.back()");
            browser.awaitText("#inner", regions.get(0));
            browser.click("#tools [data-action=retry]");
            browser.awaitText("#confirm-text", "1 inner batch has failures: books.region → books.sum");
            browser.click("#confirm-yes");
            browser.awaitText("#details", "2 succeeded");

            // The outer batch counts no failure if the inner batch has succeeded in spite of its failed children.
            String tolerant = durable.batch(
                    "books.close", () -> durable.prepare("books.tolerant").submit());
            browser.goTo("#/batches/batch?id=" + tolerant);
            browser.awaitText("#inner", "SUCCEEDED", "1 failed");
            browser.awaitText("#tools", "SUCCEEDED", "Retry failed");
            assertThat(browser.text("#failures")).doesNotContain("No failed child");
        } finally {
            nodes.stop("batches");
        }
    }

    @Test
    void aScheduledRunShowsTheOutcomeOfItsBatchAndBothAreFoundByTheirIds() throws Exception {
        nodes.start(Batched.class, "batches", "ha.cluster=nightly");
        try {
            TaskManager manager = nodes.bean("batches", TaskManager.class);
            await().until(() ->
                    manager.schedules().run("books.nightly", "", null).isPresent());
            open("batches", "schedules");
            browser.awaitText("#schedules", "BATCH RUNNING", "not before the batch has finished");
            judge("running-batch");

            AUDITED.countDown();

            browser.awaitText("#schedules", "CHILDREN FAILED");
            browser.awaitTrue("document.querySelector('.strip g.bad') && !document.querySelector('.strip g.ok')");
            String record =
                    manager.schedules().view("books.nightly", "").orElseThrow().lastRunId();
            search(record);
            browser.awaitText("#by-id", "books.nightly");
            search(manager.batches().find(record).orElseThrow().id());
            browser.click("#by-batch a");
            browser.click("#failures tbody th a");
            browser.awaitText("#root-cause", "the archive is offline");

            new JdbcTemplate(nodes.bean("batches", DataSource.class))
                    .update("DELETE FROM ha_batch WHERE id = ?", record);
            show("schedules");
            browser.awaitText("#schedules [data-label='Last run']", "BATCH UNKNOWN");
        } finally {
            AUDITED.countDown();
            nodes.stop("batches");
        }
    }

    private static void confirmWithKeyboard(String button, String question) {
        focus(button);
        browser.press("Enter");
        browser.awaitText("#confirm-title", question);
        browser.press("Enter");
    }
}
