package org.hatask.internal.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.ZoneOffset;
import java.util.List;
import org.hatask.Delivery;
import org.hatask.FailedTask;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.TaskKey;
import org.hatask.Timing;
import org.hatask.integration.FlakyDatabase;
import org.hatask.integration.WithoutLogin;
import org.hatask.internal.console.Shops.Mail;
import org.hatask.support.Proof;
import org.hatask.support.console.Browser;
import org.hatask.support.net.TestHttp;
import org.hatask.support.process.FreePorts;
import org.junit.jupiter.api.Test;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/** Tests what holds in every view: only possible commands are offered, and long texts keep the layout. */
@Proof
class ConsoleAllViewsTest extends ConsoleFixture {

    private static final TestHttp HTTP = new TestHttp();

    static class Payments {

        @HaTask(name = "charge", delivery = Delivery.DURABLE, onFailure = "refund")
        public void charge() {
            throw new IllegalStateException("the card was declined");
        }

        @HaTask(name = "refund", delivery = Delivery.DURABLE)
        public void refund(FailedTask failed) {}

        @HaTask(name = "collect", delivery = Delivery.DURABLE)
        public void collect() throws InterruptedException {
            released.await();
        }

        @HaTask(name = "close", delivery = Delivery.DURABLE)
        public void close() {}

        @HaTask(role = Role.MASTER, group = "payouts")
        public void pay() {}
    }

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import({Payments.class, Mail.class})
    static class Paying {}

    /** Holds up the start of its node at the point where the web server responds, but the node has not joined yet. */
    @Configuration(proxyBeanMethods = false)
    @Import(Paying.class)
    static class StartingSlowly implements ApplicationListener<ApplicationEvent> {

        static Runnable whileStarting;

        @Override
        public void onApplicationEvent(ApplicationEvent event) {
            // The generations of Spring Boot have this event in different packages.
            if (event.getClass().getName().endsWith("WebServerInitializedEvent")) {
                whileStarting.run();
            }
        }
    }

    static class Wordy {

        static final String NAME =
                "reconcileTheOpenInvoicesOfAllSubsidiariesWithTheStatementsOfTheirBanksAndNotifyTheAccountants";

        @HaTask(name = NAME, delivery = Delivery.DURABLE)
        public void reconcile(@TaskKey String key, String text) {
            TaskContext.current().step(key, () -> {
                throw new IllegalStateException(text, new IOException(text));
            });
        }

        @HaTask(name = NAME + "Later", delivery = Delivery.DURABLE, then = "close")
        public void start(String text) {
            nodes.bean(NAME, HaTasks.class).prepare(NAME, NAME, text).submit();
        }

        @HaTask(name = "close", delivery = Delivery.DURABLE)
        public void close() {}
    }

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import(Wordy.class)
    static class LongTexts {}

    @Test
    void aCommandThatTheNodeWouldRefuseIsNotOffered() {
        nodes.start(Paying.class, "paying", "ha.cluster=paying");
        try {
            HaTasks durable = nodes.bean("paying", HaTasks.class);
            HaSchedules schedules = nodes.bean("paying", HaSchedules.class);
            Runnable child = () -> durable.prepare("mail.send", "ann", 3).submit();
            String batch = durable.batch("close", child);
            durable.prepare("charge").submit();
            schedules.put("collect", "eu", Timing.cron("0 0 2 29 2 MON", ZoneOffset.UTC));
            schedules.runNow("collect", "eu", null);

            // No other node could take over.
            open("paying", "nodes");
            browser.awaitText("#groups", "payouts", "paying");
            browser.awaitText("#nodes", "MASTER");
            awaitCommands("#view", "");

            // Runs do not overlap.
            browser.goTo("#/schedules/schedule?task=collect&id=eu");
            awaitCommands("#tools", "Pause, Change, Cancel the run");
            confirm("#tools [data-action=cancel]");
            assertThat(browser.text("#confirm-yes")).isEqualTo("Yes, cancel");
            awaitCommands("#tools", "Run now, Pause, Change");

            // Only a failure can start a handler.
            browser.goTo("#/tasks?task=refund&state=SUCCEEDED");
            browser.click("#durable tbody th a");
            awaitCommands("#tools", "Delete");

            // A batch needs its children, and stays while a child has an unresolved failure.
            browser.goTo("#/batches/batch?id=" + batch);
            browser.awaitText("#tools", "SUCCEEDED");
            awaitCommands("#tools", "Retry failed");
            browser.click("#failures tbody th a");
            awaitCommands("#tools", "Retry, Dismiss");
            confirm("#tools [data-action=dismiss]");
            browser.goTo("#/batches/batch?id=" + batch);
            awaitCommands("#tools", "Retry failed, Delete");
            confirm("#tools [data-action=delete]");
        } finally {
            nodes.stop("paying");
        }
    }

    @Test
    void noViewShowsAnEmptyListOrAZeroWhileItsNodeRestarts() {
        String[] properties = {"ha.cluster=restarting", "server.port=" + FreePorts.one()};
        nodes.start(Paying.class, "paying", properties);
        String endpoint = "http://127.0.0.1:" + nodes.port("paying") + "/actuator/ha";
        try {
            nodes.bean("paying", HaSchedules.class).put("collect", "eu", Timing.cron("0 0 2 29 2 MON", ZoneOffset.UTC));
            nodes.bean("paying", HaTasks.class).prepare("charge").submit();
            open("paying", "schedules");
            awaitConcern("Task charge has 1 failed");
            browser.awaitText("#schedules", "collect, eu");
        } finally {
            nodes.stop("paying");
        }
        browser.awaitText("#problem", "not known at present", "may be old");

        StartingSlowly.whileStarting = () -> {
            browser.awaitText("#problem", "not known at present", "This node is starting");
            assertThat(browser.text("#schedules")).contains("collect, eu");
            for (String view : List.of(
                    "tasks",
                    "tasks?task=charge",
                    "tasks/task?id=x",
                    "tasks/search?q=eu",
                    "batches",
                    "batches/batch?id=y",
                    "schedules",
                    "schedules/schedule?task=collect&id=eu",
                    "overview")) {
                browser.evaluate("new Promise(done => { addEventListener('hashchange', () => done(), {once: true});"
                        + " location.hash = " + Browser.quoted("#/" + view) + "; })");
                browser.awaitText("#problem", "not known at present", "This node is starting");
                String withoutEvents = view.equals("overview") ? "#work" : "#view";
                assertThat(browser.text(withoutEvents))
                        .as(view)
                        .doesNotContainPattern("\\b0\\b|No |Nothing|no such|not stored|no stored|no batch");
            }
            browser.awaitText("#running", "not known at present");
            for (String section : List.of("/schedules", "/durable", "/batches/y", "/limits", "/members")) {
                await().untilAsserted(
                                () -> assertThat(HTTP.get(endpoint + section).statusCode())
                                        .as(section)
                                        .isEqualTo(503));
            }
        };
        nodes.start(StartingSlowly.class, "paying", properties);
        try {
            browser.awaitText("[data-key='unresolved failures']", "1");
            assertThat(browser.text("#problem")).isEmpty();

            nodes.bean("paying", FlakyDatabase.class).disconnect();
            browser.awaitText("[data-key='unresolved failures']", "not known at present");
        } finally {
            nodes.bean("paying", FlakyDatabase.class).reconnect();
            nodes.stop("paying");
        }
    }

    @Test
    void longTextsWithoutSpacesKeepTheLayoutOnTheWayToAFailedChild() throws Exception {
        String name = Wordy.NAME;
        HaTasks durable = nodes.start(LongTexts.class, name, "ha.cluster=" + name, "ha.console.show-values=true")
                .getBean(HaTasks.class);
        try {
            String text = "Wide".repeat(2000);
            String parent = durable.prepare(name + "Later", text).submit().id();
            HaSchedules schedules = nodes.bean(name, HaSchedules.class);
            schedules.put(name, name, Timing.cron("0 0 2 29 2 MON", ZoneOffset.UTC), name, text);
            schedules.runNow(name, name, null);
            open(name);
            awaitConcern("WideWide");
            assertReadable("overview");
            assertReadable("nodes", "#/nodes", "#changes");
            assertReadable("tasks", "#/tasks", "#durable");
            assertReadable("errors", "#/tasks?state=FAILED&task=" + name, "#errors");
            assertReadable("schedules", "#/schedules", "#schedules");
            assertReadable("schedule", "#/schedules/schedule?task=" + name + "&id=" + name, "#attempts");
            assertReadable("no-schedule", "#/schedules?q=" + name + name, "#schedules");
            assertReadable("search", "#/tasks/search?q=key=" + name, "#by-text");
            show("batches");
            browser.click("[data-key='chip-Failed children']");
            browser.awaitText("#batches", "1 failed", "No older batch matches");
            assertReadable("batches");
            assertReadable("parent", "#/tasks/task?id=" + parent, "#failures");
            browser.awaitText("#tools", "SUCCEEDED", "CHILDREN FAILED");
            browser.click("#failures tbody th a");
            browser.awaitText("#steps", name);
            assertReadable("child");
            browser.click("#tools [data-action=retry]");
            assertReadable("dialog");
        } finally {
            nodes.stop(name);
        }
    }

    private static void assertReadable(String view, String fragment, String section) throws Exception {
        browser.goTo(fragment);
        browser.awaitTrue("document.querySelector('" + section + "')");
        assertReadable(view);
    }

    /** Looks for text that leaves the screen, messages that fill a list, and cells that are so narrow that short words break. */
    private static void assertReadable(String view) throws Exception {
        for (int width : List.of(375, 1100)) {
            String what = "long-" + view + "-" + width;
            resize(width);
            picture(what);
            assertThat(browser.evaluate("""
                [...document.querySelectorAll('html, section, dialog, .trace, tbody th, td')]
                  .filter(each => each.scrollWidth > each.clientWidth + (each.matches('td') ? 12 : 0) // The gap between cells.
                    || each.dataset.label === 'Message' && each.firstChild.clientHeight > 150
                    || each.clientWidth > 0 && each.clientWidth < 60 && each.innerText.length > 12)
                  .map(each => `${each.tagName} ${each.textContent.slice(0, 30)}`)\
                """)).as(what).isEmpty();
        }
    }
}
