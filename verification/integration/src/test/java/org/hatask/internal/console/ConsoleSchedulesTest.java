package org.hatask.internal.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.console.Shops.startShop;

import java.time.Duration;
import java.time.Instant;
import java.time.Period;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.List;
import java.util.stream.IntStream;
import org.hatask.HaSchedule;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.Timing;
import org.hatask.integration.TaskOperator;
import org.hatask.integration.WithoutLogin;
import org.hatask.internal.console.Shops.Printing;
import org.hatask.support.Proof;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Tests the list of schedules, and the page of one schedule. */
@Proof
class ConsoleSchedulesTest extends DeskFixture {

    private static final Timing RARELY = Timing.cron("0 0 2 29 2 MON", ZoneOffset.UTC);

    static class Sweeper {

        @Scheduled(fixedDelay = 500)
        @HaTask(name = "sweep")
        public void sweep() {}
    }

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    @WithoutLogin
    @Import(Sweeper.class)
    static class Sweeping {}

    @Test
    void aScheduleBeyondTheFirstPageIsReachedByPagingBySearchAndByItsFailure() throws Exception {
        startShop();
        try {
            HaSchedules schedules = nodes.bean("shop", HaSchedules.class);
            IntStream.range(100, 155).forEach(i -> schedules.put("mail.send", "customer-" + i, RARELY, "anna", 3));
            schedules.runNow("mail.send", "customer-154", null);
            open("shop", "schedules");

            browser.click("#schedules [data-key=older]");
            browser.awaitText("#schedules", "customer-150", "customer-154");
            judgeFully("schedules-page");
            browser.click("[data-key=chip-Failed]");
            browser.awaitTrue("document.querySelectorAll('#schedules tbody tr').length === 1");
            browser.awaitText("#concerns", "Show the schedule");
            search("MER-153");
            browser.click("#by-schedule .chips a");
            browser.awaitText("#title", "mail.send, customer-153");

            ZonedDateTime first = ZonedDateTime.parse("2020-01-15T09:00+01:00[Europe/Berlin]");
            Timing over = Timing.every(Period.ofMonths(3), first)
                    .until(first.plusYears(1).toInstant());
            schedules.put("mail.send", "customer-153", over, "anna", 3);
            browser.awaitText("#details", "every 3 months in Europe/Berlin from", "Jan 2020", "Jan 2021", "ENDED");
            judgeFully("schedule-ended");
        } finally {
            nodes.stop("shop");
        }
    }

    @Test
    void anExactIdIsFoundFirstAndAFilterListsThePausedSchedules() throws Exception {
        startShop();
        try {
            HaSchedules schedules = nodes.bean("shop", HaSchedules.class);
            IntStream.rangeClosed(1, 300).forEach(i -> schedules.put("mail.send", "" + i, RARELY, "anna", 5));
            schedules.pause("mail.send", "299");
            open("shop");

            search("8");
            browser.awaitText("#by-schedule", "mail.send, 108");
            assertThat(browser.text("#by-schedule .chips a")).isEqualTo("mail.send, 8");
            browser.click("#by-schedule .head a");
            browser.awaitTrue("document.querySelector('#schedules tbody th a')?.textContent === 'mail.send, 8'");

            browser.goTo("#/schedules");
            browser.click("[data-key=chip-Paused][href='#/schedules?state=paused']");
            browser.awaitTrue("document.querySelectorAll('#schedules tbody tr').length === 1");
            browser.awaitText("#schedules", "mail.send, 299", "PAUSED");
        } finally {
            nodes.stop("shop");
        }
    }

    @Test
    void resumeNamesTheMissedTimesAndOffersToSkipThem() throws Exception {
        startShop();
        try {
            HaSchedules schedules = nodes.bean("shop", HaSchedules.class);
            TaskOperator operator = new TaskOperator(nodes.node("shop"));
            Timing missed = Timing.fixedRate(Duration.ofDays(30))
                    .startingAt(Instant.now().minus(Duration.ofHours(1)));
            for (String id : List.of("runs", "skips", "waits")) {
                schedules.put("mail.send", id, RARELY, "anna", 5);
                schedules.pause("mail.send", id);
                schedules.put("mail.send", id, missed, "anna", 5);
                operator.command("schedules", "change", "task=mail.send", "id=" + id, "cron=0 0 2 29 2 MON");
            }
            schedules.runNow("mail.send", "skips", null);
            await().until(() -> schedule(schedules, "skips").totals().runs() == 1);
            open("shop", "schedules");
            browser.awaitText("#schedules", "1 time missed", "SUCCEEDED");

            browser.click(button("Resume mail.send, skips"));
            browser.awaitText("#confirm", "has missed 1 time", "one run starts at once", "Skip the missed times");
            judge("resume-missed");
            browser.click("#confirm [name=skipMissed]");
            browser.click("#confirm-yes");
            browser.awaitText("#notice", "The missed time", "is skipped");
            assertThat(schedule(schedules, "skips").dueAt()).isAfter(Instant.now());
            assertThat(schedule(schedules, "skips").totals().runs()).isOne();

            confirm(button("Resume mail.send, runs"));
            browser.awaitText("#notice", "gets a run");
            await().until(() -> schedule(schedules, "runs").totals().runs() == 1);

            operator.command("durable", "pause", "task=mail.send");
            confirm(button("Skip missed times: the missed times of mail.send, waits"));
            assertThat(schedule(schedules, "waits").dueAt()).isAfter(Instant.now());
            assertThat(operator.tryCommand("schedules", "resume", "task=mail.send", "id=runs", "skipMissed=yes")
                            .status())
                    .isEqualTo(400);
        } finally {
            nodes.stop("shop");
        }
    }

    @Test
    void earlierFailuresAreSupersededAndTheRecentRunsHaveLinks() throws Exception {
        startShop();
        try {
            HaSchedules schedules = nodes.bean("shop", HaSchedules.class);
            TaskOperator operator = new TaskOperator(nodes.node("shop"));
            schedules.put("mail.send", "anna", RARELY, "anna", 3);
            for (int run = 1; run <= 8; run++) {
                schedules.runNow("mail.send", "anna", null);
                int failed = run;
                await().until(() -> schedule(schedules, "anna").totals().failed() == failed);
            }
            await().untilAsserted(() -> assertThat(
                            operator.read("durable", "state=FAILED").findValuesAsText("superseded"))
                    .filteredOn("true"::equals)
                    .hasSize(7));
            open("shop");

            browser.goTo("#/tasks?task=mail.send&state=FAILED");
            browser.awaitText("#errors", "7 superseded");
            browser.awaitText("#durable", "superseded");
            assertThat(browser.text("#errors tbody") + browser.text("#durable tbody"))
                    .doesNotContain("dismissed");

            browser.goTo("#/schedules/schedule?task=mail.send&id=anna");
            confirm(button("Dismiss mail.send, anna"));
            browser.awaitText("#runs tbody tr:first-child", "dismissed");
            browser.awaitText("#runs tbody tr:nth-child(8)", "superseded", "the mailbox for order 3 is full");
            judge("recent-runs");
            browser.click("#runs tbody tr:nth-child(8) a");
            browser.awaitText("#stack-trace", "the mailbox for order 3 is full");
            browser.awaitText("#details", "superseded");
        } finally {
            nodes.stop("shop");
        }
    }

    private static HaSchedule schedule(HaSchedules schedules, String id) {
        return schedules.find("mail.send", id).orElseThrow();
    }

    @Test
    void aPausedJobIsAConcernUntilAReleaseDropsItAndThenStaysInTheListAsEnded() throws Exception {
        HaSchedules schedules =
                nodes.start(Sweeping.class, "before", "ha.cluster=release").getBean(HaSchedules.class);
        try {
            assertThat(schedules.pause("sweep")).isTrue();
            open("before", "schedules");
            await().atMost(Duration.ofMinutes(2))
                    .until(() -> browser.text("#concerns")
                            .contains("Schedule sweep misses its times, because it is paused"));
            picture("paused-job");
        } finally {
            nodes.stop("before");
        }
        nodes.start(Printing.class, "after", "ha.cluster=release");
        try {
            open("after", "schedules");
            browser.awaitText("#schedules", "sweep", "ENDED");
            awaitLevel("OK");
            assertThat(browser.text("#schedules")).doesNotContain("Resume", "Run now");
            judge("dropped-job");
            browser.click("#schedules tbody th a");
            browser.awaitText("#details", "no running node declares it");
        } finally {
            nodes.stop("after");
        }
    }

    @Test
    void aScheduleIsChangedForTheWholeClusterAndShowsItsRuns() throws Exception {
        HaSchedules schedules = nodes.bean("n1", HaSchedules.class);
        browser.useTimeZone("Asia/Tokyo");
        open("n2", "schedules");
        browser.awaitText("#schedules", "0 0 2 29 2 * UTC", "11:00 GMT+9");
        browser.awaitText("#summary", "GMT+9");
        browser.click("#schedules tbody th a");

        browser.click(button("Change close-books"));
        browser.awaitTrue("document.activeElement.matches('#confirm input')");
        assertThat(dialogValues()).isEqualTo("0 0 2 29 2 *|UTC|");
        for (String text : List.of("0 30 4 29 2 *", "Berlin")) {
            browser.type(text);
            browser.press("Tab");
        }
        browser.type("audit");
        browser.press("Enter");
        browser.awaitText("#confirm[open] #confirm-error", "Berlin");
        assertThat(dialogValues()).isEqualTo("0 30 4 29 2 *|Berlin|audit");
        judge("change-refused");
        browser.press("Tab");
        browser.type("Europe/Berlin");
        browser.press("Enter");
        await().untilAsserted(() -> assertThat(
                        schedules.find("close-books", "").orElseThrow().timings())
                .containsExactly(Timing.cron("0 30 4 29 2 *", ZoneId.of("Europe/Berlin"))));
        browser.awaitText("#details", "0 30 4 29 2 * Europe/Berlin", "12:30 GMT+9");
        confirm(button("Pause close-books"));
        browser.awaitText("#details", "PAUSED");
        for (int run = 1; run <= 3; run++) {
            BOOKS_LOCKED.set(run == 3);
            confirm(button("Run now: close-books"));
            int finished = run;
            await().until(() ->
                    schedules.find("close-books", "").orElseThrow().totals().runs() == finished);
        }

        show("schedules");
        browser.awaitTrue(
                "[...document.querySelectorAll('.strip text')].map(mark => mark.textContent).join('') === '✓✓✕'");
        judgeFully("schedules");
        awaitConcern("the books are locked");
        browser.click("#concerns a");
        browser.awaitText("#stack-trace", "the books are locked");
        judgeFully("schedule");
        confirm(button("Retry the failed run of close-books"));
        await().until(() ->
                schedules.find("close-books", "").orElseThrow().totals().failed() == 2);
        confirm(button("Dismiss close-books"));
        awaitLevel("OK");
        confirm(button("Resume close-books"));
        await().until(() -> !schedules.find("close-books", "").orElseThrow().paused());
        confirm(button("Restore close-books"));
        await().until(() -> schedules.find("close-books", "").orElseThrow().declared() == null);
    }

    @AfterEach
    void restoreTheTimeZone() {
        browser.useTimeZone("");
    }

    private static String dialogValues() {
        return browser.evaluate("[...document.querySelectorAll('#confirm input')].map(each => each.value).join('|')")
                .asText();
    }
}
