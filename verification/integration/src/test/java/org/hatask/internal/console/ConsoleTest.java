package org.hatask.internal.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.example.shop.Orders;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.Period;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hatask.BatchResult;
import org.hatask.Delivery;
import org.hatask.FailedTask;
import org.hatask.HaCluster;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Limit;
import org.hatask.MasterOnly;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.SnoozeException;
import org.hatask.TaskContext;
import org.hatask.TaskKey;
import org.hatask.TaskState;
import org.hatask.Timing;
import org.hatask.integration.OnNetty;
import org.hatask.integration.OwnJson;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.Assignment.Leader;
import org.hatask.internal.cluster.Assignment.PartitionState;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.OperatorAction.CommandKind;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.admin.BulkChange;
import org.hatask.internal.durable.admin.TaskFilter;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.node.ClusterParts;
import org.hatask.support.Proof;
import org.hatask.support.console.Axe;
import org.hatask.support.console.Browser;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/** Tests the console of real nodes in a real browser. With {@code -Dpictures=true}, saves screenshots in {@code target/console}. */
@Timeout(180)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Proof
class ConsoleTest {

    private static final Path PICTURES = Path.of("target/console");
    private static final HttpClient HTTP = HttpClient.newHttpClient();
    private static final CountDownLatch RELEASED = new CountDownLatch(1);

    private static final CountDownLatch AUDITED = new CountDownLatch(1);

    private static final AtomicBoolean BOOKS_LOCKED = new AtomicBoolean();
    private static final AtomicInteger SHOPS = new AtomicInteger();

    private static TestNodes nodes;
    private static Browser browser;
    private static ScheduledExecutorService callers;

    @Component("desk")
    static class Desk {

        @HaTask(role = Role.WORKER)
        public double price(String contract) throws InterruptedException {
            if (contract.equals("stuck")) {
                RELEASED.await();
            }
            TimeUnit.MILLISECONDS.sleep(ThreadLocalRandom.current().nextInt(2, 20));
            return contract.hashCode();
        }

        @HaTask(role = Role.MASTER)
        public String book(String trade) {
            return trade;
        }

        @HaTask(role = Role.MASTER, group = "accounts")
        public void settle(@TaskKey String account) {}

        @HaTask(role = Role.MASTER, group = "imports")
        public void load() {}

        @HaTask(retry = @Retry(maxAttempts = 2, delay = "1ms"))
        public String rate(String currency) {
            if (ThreadLocalRandom.current().nextInt(5) == 0) {
                throw new IllegalStateException("no rate for " + currency);
            }
            return currency;
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void confirm(String trade) {
            if (trade.startsWith("bad")) {
                throw new IllegalStateException("the counterparty does not know " + trade + " <b>at all</b>");
            }
        }

        // Runs as long as the whole test class, which must not degrade the status on a slow machine.
        @HaTask(delivery = Delivery.DURABLE, slowAfter = "2h")
        public void report(String day) throws InterruptedException {
            TaskContext.current().progress("page 7 of 40");
            RELEASED.await();
        }

        @Scheduled(cron = "0 0 2 29 2 *", zone = "UTC")
        @HaTask(name = "close-books")
        public void closeBooks() {
            if (BOOKS_LOCKED.get()) {
                throw new IllegalStateException("the books are locked");
            }
        }
    }

    @Component("feed")
    @MasterOnly
    static class Feed {

        @Scheduled(fixedDelay = 1, timeUnit = TimeUnit.HOURS)
        void poll() {}
    }

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    @WithoutLogin
    @Import({Desk.class, Feed.class})
    static class Application {}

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
    @Import({Orders.class, Mail.class})
    static class Shipping {}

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
                RELEASED.await();
            }
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void close(BatchResult batch) {}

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

    @Component("mail")
    static class Mail {

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 2, delay = "1ms"))
        public void send(@TaskKey String customer, int order) throws IOException {
            if (order % 10 == 3) {
                throw new IOException("the mailbox for order " + order + " is full");
            }
            // The first attempt after an operator's retry succeeds.
            if (order % 10 < 2 && TaskContext.current().attempt() <= 2) {
                throw new IllegalStateException("order " + order + " is locked");
            }
        }
    }

    static class Printer {

        private final CountDownLatch printed = new CountDownLatch(1);

        @HaTask(
                name = "print",
                delivery = Delivery.DURABLE,
                slots = 1,
                retry = @Retry(maxAttempts = 2, delay = "1h", maxDelay = "1h"))
        public void print(boolean jams) throws InterruptedException {
            if (jams) {
                throw new IllegalStateException("the paper has jammed");
            }
            printed.await();
        }

        public void finish() {
            printed.countDown();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import(Printer.class)
    static class Printing {}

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

    static class Payments {

        @HaTask(name = "charge", delivery = Delivery.DURABLE, onFailure = "refund")
        public void charge() {
            throw new IllegalStateException("the card was declined");
        }

        @HaTask(name = "refund", delivery = Delivery.DURABLE)
        public void refund(FailedTask failed) {}

        @HaTask(name = "collect", delivery = Delivery.DURABLE)
        public void collect() throws InterruptedException {
            RELEASED.await();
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

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import(Mail.class)
    static class Shop {}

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

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    @WithoutLogin
    @Import(Books.class)
    static class Batched {}

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import(Ledger.class)
    static class Limited {}

    @Configuration(proxyBeanMethods = false)
    @Import({Application.class, OwnJson.class})
    static class WithOwnJson {}

    /** The same application on the other web stack. */
    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import({Desk.class, Feed.class, OnNetty.class})
    static class Reactive {}

    /** Uses Spring Boot's default security, which has a login page, a session and CSRF protection. */
    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import(Desk.class)
    static class Guarded {}

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import({Desk.class, OnNetty.class})
    static class GuardedReactive {}

    /** The web stacks, which configure their base paths differently. */
    enum Stack {
        SERVLETS(Application.class, Guarded.class, "server.servlet.context-path", "servlet"),
        REACTIVE(Reactive.class, GuardedReactive.class, "spring.webflux.base-path", "reactive");

        private final Class<?> open;
        private final Class<?> guarded;
        private final String contextPath;
        private final String type;

        Stack(Class<?> open, Class<?> guarded, String contextPath, String type) {
            this.open = open;
            this.guarded = guarded;
            this.contextPath = contextPath + "=/desk/eu-1";
            this.type = "spring.main.web-application-type=" + type;
        }

        ConfigurableApplicationContext start(Class<?> application, String id, String... properties) {
            return nodes.start(
                    application,
                    id,
                    Stream.concat(Stream.of(type), Stream.of(properties)).toArray(String[]::new));
        }
    }

    @BeforeAll
    static void start() throws Exception {
        nodes = new TestNodes(
                        Application.class,
                        "ha.console.enabled=true",
                        "ha.groups.accounts.partitions=12",
                        "ha.durable.poll-interval=50ms",
                        "spring.application.version=7.4.1",
                        "management.endpoint.ha.access=unrestricted")
                .withTasksInH2()
                .startAll("n1", "n2");
        Stack.REACTIVE.start(Reactive.class, "n3");
        nodes.awaitAgreement();
        browser = Browser.start();
        // Create some history to display.
        nodes.makeMaster("n2");
        nodes.makeMaster("n1");
        HaTasks durable = nodes.bean("n1", HaTasks.class);
        for (int i = 0; i < 12; i++) {
            durable.prepare("desk.confirm", (i % 6 == 5 ? "bad-" : "t-") + i).submit();
        }
        await().until(() ->
                durable.list("desk.confirm", Set.of(TaskState.FAILED), 10).size() == 2);
        nodes.bean("n1", TaskManager.class)
                .commands()
                .changeAll(
                        BulkChange.Action.DISMISS,
                        new TaskFilter("desk.confirm", Set.of(TaskState.FAILED), null, null, false, null, null),
                        null);
        durable.prepare("desk.report", "2026-11-28").submit();
        callers = Executors.newScheduledThreadPool(3);
        Desk desk = nodes.bean("n1", Desk.class);
        callers.scheduleWithFixedDelay(() -> quietly(() -> desk.price("OPT-1")), 0, 90, TimeUnit.MILLISECONDS);
        callers.execute(() -> quietly(() -> desk.price("stuck")));
        callers.scheduleWithFixedDelay(() -> quietly(() -> desk.rate("EUR")), 0, 90, TimeUnit.MILLISECONDS);
    }

    private interface Call {
        void run() throws Exception;
    }

    private static void quietly(Call call) {
        try {
            call.run();
        } catch (Exception e) {
            // Some calls are meant to fail, and others fail while nodes join and leave.
        }
    }

    @AfterAll
    static void stop() throws Exception {
        RELEASED.countDown();
        if (callers != null) {
            callers.shutdownNow();
        }
        if (browser != null) {
            browser.close();
        }
        if (nodes != null) {
            nodes.close();
        }
    }

    private static String page(String node) {
        return "http://127.0.0.1:" + nodes.port(node) + "/ha";
    }

    private static void open(String node) {
        browser.resize(1440, 900);
        browser.preferDark(false);
        browser.open(page(node));
        browser.awaitTrue("document.querySelector('#nodes tbody tr')");
    }

    private static void open(String node, String view) {
        open(node);
        show(view);
    }

    private static void show(String view) {
        browser.click("nav a[href='#/" + view + "']");
        browser.awaitTrue("document.querySelector('nav [aria-current]').hash === '#/" + view + "'");
    }

    private static String button(String name) {
        return "button[aria-label='" + name + "']";
    }

    @AfterEach
    void thePageHasThrownNoException() {
        assertThat(browser.errors())
                .noneMatch(error -> error.contains("Uncaught") || error.contains("Content Security"));
    }

    private static void awaitLevel(String level) {
        browser.awaitTrue("document.getElementById('level').textContent === " + Browser.quoted(level));
    }

    private static void picture(String name) throws Exception {
        if (Boolean.getBoolean("pictures")) {
            browser.screenshot(PICTURES.resolve(name + ".png"));
        }
    }

    /** Checks the page on a phone screen in light mode and on a large screen in dark mode. */
    private static void judge(String state) throws Exception {
        judge(state, 375, false);
        judge(state, 1440, true);
        browser.resize(1440, 900);
        browser.preferDark(false);
    }

    /** Checks the page on both screens in both modes. */
    private static void judgeFully(String state) throws Exception {
        judge(state, 375, true);
        judge(state, 1920, false);
        judge(state);
    }

    private static void resize(int width) {
        browser.resize(width, width < 1000 ? 812 : 900);
        browser.awaitTrue("[...document.querySelectorAll('#timeline')]"
                + ".every(box => box.firstChild?.clientWidth === box.clientWidth)");
    }

    private static void judge(String state, int width, boolean dark) throws Exception {
        String what = state + "-" + width + (dark ? "-dark" : "-light");
        browser.preferDark(dark);
        resize(width);
        picture(what);
        assertThat(browser.evaluate("document.documentElement.scrollWidth").asInt())
                .as("no horizontal overflow in " + what)
                .isLessThanOrEqualTo(width);
        Axe.assertAccessible(browser, what);
    }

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
        browser.awaitText("#changes", "first master", "n1", "n2");
        judgeFully("nodes");
        // A page from an earlier test may have polled a node that has been stopped.
        assertThat(browser.errors().stream().skip(before))
                .noneMatch(complaint -> complaint.contains("//127.0.0.1:" + nodes.port("n1") + "/"));
    }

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

    /** Returns the distance of an element's edge from the top of the page, in pixels. */
    private static int edge(String side, String selector) {
        String box = "document.querySelector(" + Browser.quoted(selector) + ").getBoundingClientRect()";
        return browser.evaluate("scrollY + " + box + "." + side).asInt();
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
                    "#activity", "Succeeded 28", "Failed 12", "12 retries after an error", "Backlog", "Mean duration");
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

    private static HaTasks startShop(String... properties) {
        // Each test has its own cluster, because the database keeps the tasks of earlier tests.
        Stream<String> own = Stream.of("ha.cluster=shop-" + SHOPS.incrementAndGet());
        return nodes.start(
                        Shop.class,
                        "shop",
                        Stream.concat(own, Stream.of(properties)).toArray(String[]::new))
                .getBean(HaTasks.class);
    }

    /** Waits until all mails have finished. Of ten mails, two fail until they are retried, and one always fails. */
    private static void sendMails(HaTasks durable, int count) {
        IntStream.range(0, count)
                .forEach(order -> durable.prepare("mail.send", "customer-" + order % 7, order)
                        .submit());
        await().until(() -> count(durable, TaskState.SUCCEEDED) + count(durable, TaskState.FAILED) == count);
    }

    private static int count(HaTasks durable, TaskState state) {
        return durable.list("mail.send", Set.of(state), 1000).size();
    }

    @Test
    void tasksAreFoundByIdKeyAndNameAndTheMatchesOfAFilterAreRetried() throws Exception {
        HaTasks durable = startShop();
        try {
            sendMails(durable, 40);
            String id = durable.prepare("mail.send", "a&b #1/ü", 5).submit().id();
            open("shop");

            search(id);
            browser.awaitText("#by-id", id);
            search("a&b #1/ü");
            browser.awaitText("#by-key", id);
            browser.awaitText("#view", "were not searched", "ha.console.show-values=true");
            judgeFully("search");
            search("nothing");
            browser.awaitText("#view", "Nothing matches", "ha.console.show-values=true");
            search("MAIL.s");
            browser.click("#by-name a");
            browser.click("[data-key=chip-Failed]");
            browser.click("#errors tbody tr:nth-child(1) th a");
            browser.awaitText("#durable", "error: order # is locked");

            browser.click(button("Retry all matching tasks"));
            browser.awaitText("#confirm-title", "Retry 8 tasks?");
            assertThat(browser.evaluate("document.activeElement.textContent").asText())
                    .isEqualTo("Back");
            picture("retry-all");
            browser.click("#confirm-yes");

            browser.awaitText("#notice", "8 changed.");
            await().until(() -> count(durable, TaskState.SUCCEEDED) == 37);
            assertThat(durable.list("mail.send", Set.of(TaskState.FAILED), 10))
                    .hasSize(4)
                    .allMatch(task -> task.attempts() == 2);
            browser.awaitText("#durable", "No task matches.");
        } finally {
            nodes.stop("shop");
        }
    }

    @Test
    void aScheduleBeyondTheFirstPageIsReachedByPagingBySearchAndByItsFailure() throws Exception {
        startShop();
        try {
            HaSchedules schedules = nodes.bean("shop", HaSchedules.class);
            Timing rarely = Timing.cron("0 0 2 29 2 MON", ZoneOffset.UTC);
            IntStream.range(100, 155).forEach(i -> schedules.put("mail.send", "customer-" + i, rarely, "anna", 3));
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

    private static void search(String text) {
        browser.evaluate("(field => (field.focus(), field.select()))(document.querySelector('[type=search]'))");
        browser.type(text);
        browser.press("Enter");
        browser.awaitText("#title", text);
    }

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

            browser.awaitText("#notice", "2,100 changed.");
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
            browser.awaitText("#notice", "2 changed.");
            await().until(() -> count(durable, TaskState.FAILED) == 3);

            nodes.bean("shop", TaskManager.class).commands().pause("mail.send");
            durable.submitAll(IntStream.range(0, 2099)
                    .mapToObj(
                            order -> durable.prepare("mail.send", "joe", order).startAfter(Duration.ofDays(1)))
                    .toList());
            browser.click(button("Run all delayed"));
            browser.awaitText("#confirm-title", "Run 2,100 tasks?");
            browser.click("#confirm-yes");
            browser.awaitText("#notice", "2,100 changed.");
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

            browser.awaitText("#notice", "changed, and then stopped.");
            assertThat(count(durable, TaskState.PENDING)).isBetween(100, 1000);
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

    private static void awaitCommands(String selector, String labels) {
        String buttons = "[...document.querySelectorAll('" + selector + " [data-action]')]";
        browser.awaitTrue(buttons + ".map(each => each.textContent).join(', ') === " + Browser.quoted(labels));
    }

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

    @Test
    void emptyViewsAndUnknownAddressesExplainThemselves() {
        open("n1", "batches");
        browser.awaitText("#view", "No batch is stored");
        Map.of(
                        "#/nowhere", "The console has no view at this address",
                        "#/tasks/task?id=unknown", "There is no stored task with this id",
                        "#/schedules/schedule?task=unknown", "This schedule is not stored",
                        "#/tasks?state=ASLEEP", "'state' must be one or more of")
                .forEach((fragment, text) -> {
                    browser.goTo(fragment);
                    browser.awaitText("main", text);
                });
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
    void aNodeIsDrainedAndResumedWithTheKeyboardAfterConfirmation() throws Exception {
        String worker = nodes.workerIds().get(0);
        open("n1", "nodes");
        awaitLevel("OK");

        focus(button("Drain " + worker));
        browser.press("Enter");
        browser.awaitTrue("document.getElementById('confirm').open");
        assertThat(browser.text("#confirm-title")).isEqualTo("Drain " + worker + "?");
        assertThat(browser.text("#confirm-text")).contains("finishes its running tasks");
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

        browser.click(button("Resume " + worker));
        browser.click("#confirm-yes");
        browser.awaitTrue("document.getElementById('concerns').hidden");
        assertThat(isDrained(worker)).isFalse();
        show("overview");
        browser.awaitText("#events", "anonymous requested drain of " + worker + " (new fans): done");
    }

    private static void awaitConcern(String text) {
        browser.awaitTrue("document.getElementById('concerns').innerText.includes(" + Browser.quoted(text) + ")");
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
        awaitConcern("Durable tasks desk.confirm are paused; waiting: 1");
        browser.click("#concerns a");
        browser.awaitText("#tools", "PAUSED");
        judge("paused");

        browser.click(button("Resume desk.confirm"));
        browser.click("#confirm-yes");

        await().until(() -> durable.find(waiting).orElseThrow().state() == TaskState.SUCCEEDED);
        awaitLevel("OK");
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

    private static boolean isDrained(String node) {
        return nodes.bean("n1", ClusterParts.class).state().view().commands().isDrained(node);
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
        open("n2", "schedules");
        browser.click("#schedules tbody th a");

        browser.click(button("Change close-books"));
        browser.awaitTrue("document.activeElement.matches('#confirm input')");
        browser.type("0 30 4 29 2 *");
        browser.press("Enter");
        await().until(() -> schedules.find("close-books", "").orElseThrow().declared() != null);
        browser.awaitText("#details", "0 30 4 29 2 *");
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

    private static HaTasks startShipping() {
        return nodes.start(
                        Shipping.class,
                        "shipping",
                        "ha.cluster=shipping-" + SHOPS.incrementAndGet(),
                        "ha.console.show-values=true",
                        "ha.console.log-url=https://logs.example.com/{node}?q={taskId}&ms={fromMillis}-{toMillis}&at={from}/{to}")
                .getBean(HaTasks.class);
    }

    @Test
    void aFailedTaskShowsItsStepsAndValuesAsText() throws Exception {
        HaTasks durable = startShipping();
        try {
            String id = durable.prepare("orders.fulfil", 7L, "long ".repeat(1000), List.of("<i>book</i>"))
                    .submit()
                    .id();
            open("shipping", "tasks");
            browser.awaitText("#durable", "orders.fulfil(7, \"long long", "…)");
            judge("long-call");
            browser.goTo("#/tasks/task?id=" + id);
            browser.awaitText("#failure", "In the step mail", "the mailbox is full");
            browser.awaitText("#values", "{\n  \"order\": 7,\n  \"customer\": \"long long", "…");
            browser.awaitText("#steps", "charge", "\"number\": \"R-1\"", "pack <i>book</i>");
            assertThat(browser.text("[data-key=step-3]")).contains("mail", "FAILED");
            assertThat(browser.text("#stack-trace"))
                    .contains("Orders.fulfil(", "frames of HA Task")
                    .doesNotContain("org.hatask", "reflect.");
            browser.click("#stack-trace summary");
            browser.awaitText("#stack-trace", "at org.hatask.");
            judge("steps");

            confirm(button("Restart orders.fulfil"));
            browser.awaitText("#steps", "R-2");
        } finally {
            nodes.stop("shipping");
        }
    }

    @Test
    void anOrderIsFoundByATextWithoutACommandForAllMatches() throws Exception {
        HaTasks durable = startShipping();
        try {
            List<String> ids = LongStream.rangeClosed(1, 30)
                    .mapToObj(order -> durable.prepare("orders.fulfil", order, "customer-" + order, List.of("tea"))
                            .submit()
                            .id())
                    .toList();
            await().until(() -> ids.stream()
                    .allMatch(id -> durable.find(id).orElseThrow().state().isFinished()));
            open("shipping");
            browser.goTo("#/tasks?task=orders.fulfil");
            browser.awaitText("#durable", "fulfil(28, \"customer-28\", [\"tea\"])");
            judge("calls-in-list");

            search("Customer-");
            browser.awaitText("#by-text", "Searched 20 tasks", "Older tasks were not searched");
            browser.click("#by-text [data-key=older]");
            browser.awaitText("#by-text", "Searched 10 tasks", "There are no older tasks");
            search("customer-14");
            browser.awaitText("#by-text", "orders.fulfil(14, \"customer-14\", [\"tea\"])", "Searched 30 tasks");
            assertThat(browser.evaluate(
                                    "[...document.querySelectorAll('[data-action]')].map(each => each.textContent).join()")
                            .asText())
                    .isEqualTo("Retry,Dismiss");
            picture("text-search");
            judge("text-search");

            browser.click("#by-text tbody th a");
            browser.awaitText("#values", "\"items\": [\n    \"tea\"\n  ]");
            picture("order");
            judge("order");
        } finally {
            nodes.stop("shipping");
        }
    }

    @Test
    void aSearchKeepsTheNameOfItsPage() throws Exception {
        HaTasks durable = startShipping();
        try {
            String id = durable.prepare("orders.fulfil", 14L, "Anna", List.of("tea"))
                    .submit()
                    .id();
            durable.submitAll(IntStream.range(100, 2200)
                    .mapToObj(
                            order -> durable.prepare("mail.send", "Bert", order).startAfter(Duration.ofDays(1)))
                    .toList());
            open("shipping");
            browser.goTo("#/tasks?task=orders.fulfil");
            browser.awaitText("#durable", "FAILED");

            search("order=14");
            browser.awaitText("#by-text", id, "There are no older tasks");
            browser.click("[data-key=chip-Waiting]");
            browser.awaitText("#by-text", "Searched 0 tasks");
            assertThat(browser.text("#title")).isEqualTo("Search for order=14 in orders.fulfil");
            judge("search-in-name");

            browser.click("#tools a");
            browser.awaitText("#by-text", "Searched 2,000 tasks");
        } finally {
            nodes.stop("shipping");
        }
    }

    @Test
    void anAttemptLinksToItsLogLinesUnlessAStoredValueIsUnsafe() {
        HaTasks durable = startShipping();
        try {
            String id = durable.prepare("orders.fulfil", 1L, "anna", List.of("tea"))
                    .submit()
                    .id();
            await().until(() -> durable.find(id).orElseThrow().state() == TaskState.SUCCEEDED);
            new JdbcTemplate(nodes.bean("shipping", DataSource.class))
                    .update("UPDATE ha_task_history SET attempts = ? WHERE id = ?", """
                        [[1,"n1",0,60000,61500,"FAILED",null,"RERUN",false,null],
                         [2,"n1&q=*",0,60000,61500,"FAILED",null,"RERUN",false,null],
                         [3,"..",0,60000,61500,"FAILED",null,"RERUN",false,null],
                         [4,"n2",0,60000,null,null,null,"RERUN",false,null]]\
                        """, id);
            open("shipping");
            browser.goTo("#/tasks/task?id=" + id);
            browser.awaitText("#attempts", "Log lines");

            assertThat(logLink(1))
                    .isEqualTo("https://logs.example.com/n1?q=" + id
                            + "&ms=0-121500&at=1970-01-01T00:00:00.000Z/1970-01-01T00:02:01.500Z");
            assertThat(List.of(logLink(2), logLink(3))).containsOnly("");
            assertThat(Instant.parse(logLink(4).replaceFirst(".*/", "")))
                    .as("the end for a running attempt")
                    .isAfter(durable.find(id).orElseThrow().submittedAt());
        } finally {
            nodes.stop("shipping");
        }
    }

    private static String logLink(int attempt) {
        return browser.evaluate("document.querySelector('[data-key=attempt-" + attempt + "] a')?.href ?? ''")
                .asText();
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
            browser.evaluate("document.querySelector('#confirm-value input').value = '5'");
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
            browser.awaitText("#events", "requested change of limits concurrency=5", "(month end): done");
        } finally {
            nodes.stop("limited");
        }
    }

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

    private static void focus(String selector) {
        browser.awaitTrue(
                "(found => (found?.focus(), found))(document.querySelector(" + Browser.quoted(selector) + "))");
    }

    private static void confirmWithKeyboard(String button, String question) {
        focus(button);
        browser.press("Enter");
        browser.awaitText("#confirm-title", question);
        browser.press("Enter");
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

    private static void order(String action, String task) {
        confirm("[data-key='" + task + "'] [data-action=" + action + "]");
    }

    private static void confirm(String button) {
        browser.click(button);
        browser.evaluate("document.getElementById('notice-button').click()");
        browser.click("#confirm-yes");
        browser.awaitTrue("document.querySelector('#notice[data-kind=done]:not([hidden])')");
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

    /** Waits for stable group masters. After an outage, groups may go to the first node that returns and then be redistributed. */
    private static void awaitLeaders() {
        await().until(() -> Stream.of("n1", "n2", "n3")
                        .map(id -> nodes.bean(id, HaCluster.class))
                        .allMatch(node -> IntStream.range(0, 100).anyMatch(key -> node.isMaster("accounts", key)))
                && Stream.of("n1", "n2", "n3")
                        .anyMatch(id -> nodes.bean(id, HaCluster.class).isMaster("imports", null)));
        ClusterState cluster = nodes.bean("n1", ClusterParts.class).state();
        await().during(Duration.ofMillis(500))
                .until(() -> cluster.view().assignment().groups().values().stream()
                        .flatMap(List::stream)
                        .allMatch(state -> state.next() == null));
    }

    @Test
    void theJsonOfTheApplicationDoesNotAffectTheConsole() {
        nodes.start(WithOwnJson.class, "json");
        try {
            nodes.awaitAgreement();
            open("json", "schedules");
            browser.awaitText("#schedules", "close-books");
            assertThat(browser.text("#schedules")).doesNotContain("1970");
            show("nodes");
            browser.click(button("Drain json"));
            browser.click("#confirm-yes");
            browser.awaitTrue("document.getElementById('notice').dataset.kind === 'done'");
            await().until(() -> isDrained("json"));
        } finally {
            nodes.execute("n1", CommandKind.RESUME, "json");
            nodes.stop("json");
        }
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
    void dataIsMarkedStaleWhenTheNodeDoesNotAnswer() throws Exception {
        nodes.start("leaving");
        nodes.awaitAgreement();
        open("leaving");
        awaitLevel("OK");

        nodes.stop("leaving");
        awaitLevel("OLD DATA");
        browser.awaitText("#summary", "The node cannot be reached.", "old");
        judge("old");

        open("n1");
        browser.awaitTrue("document.getElementById('nodes').innerText.includes('LEFT')");
        awaitLevel("OK");
    }

    @ParameterizedTest
    @EnumSource
    void aNodeWithAContextPathAndAManagementPortShowsItWhereItsActuatorIs(Stack stack) throws Exception {
        ConfigurableApplicationContext node = stack.start(
                stack.open,
                "elsewhere",
                stack.contextPath,
                "management.server.port=0",
                "management.server.base-path=/ops",
                // Spring Boot 4 defines a bean of the same name for each reactive server on the class path.
                "spring.autoconfigure.exclude=org.springframework.boot.tomcat.autoconfigure.actuate.web.server"
                        + ".TomcatReactiveManagementContextAutoConfiguration",
                "management.endpoint.ha.access=read-only");
        try {
            int application = nodes.port("elsewhere");
            String management = node.getEnvironment().getProperty("local.management.port");
            browser.open("http://127.0.0.1:" + management + "/ops/ha/");
            browser.awaitTrue("document.getElementById('summary').textContent.includes('is master in epoch')");

            // With read-only access, no view has a command.
            Map.of(
                            "#/nodes",
                            "#nodes",
                            "#/tasks?task=desk.confirm&state=FAILED",
                            "#durable",
                            "#/schedules",
                            "#schedules")
                    .forEach((fragment, section) -> {
                        browser.goTo(fragment);
                        browser.awaitTrue("document.querySelector('" + section + " tbody tr')");
                        assertThat(browser.evaluate("document.querySelectorAll('[data-action]').length")
                                        .asInt())
                                .isZero();
                        assertThat(browser.text(section)).doesNotContain("Commands");
                    });
            assertThat(get("http://127.0.0.1:" + application + "/desk/eu-1/ha").statusCode())
                    .isEqualTo(404);
        } finally {
            nodes.stop("elsewhere");
        }
    }

    @ParameterizedTest
    @CsvSource({"SERVLETS, /app", "REACTIVE, ''"})
    void aNodeWithAContextPathServesThePageUnderThatPath(Stack stack, String servletPath) {
        stack.start(stack.open, "below", stack.contextPath, "spring.mvc.servlet.path=" + servletPath);
        try {
            browser.open("http://127.0.0.1:" + nodes.port("below") + "/desk/eu-1" + servletPath + "/ha/");
            browser.awaitTrue("document.getElementById('summary').textContent.includes('is master in epoch')");
        } finally {
            nodes.stop("below");
        }
    }

    @ParameterizedTest
    @EnumSource
    void behindSpringSecurityItWorksWithASessionAndItsToken(Stack stack) {
        stack.start(stack.guarded, "guarded", "spring.security.user.name=olga", "spring.security.user.password=secret");
        try {
            nodes.awaitAgreement();
            browser.open(page("guarded"));
            assertThat(browser.evaluate("location.pathname").asText()).isEqualTo("/login");
            browser.execute("document.querySelector('[name=username]').value = 'olga';"
                    + "document.querySelector('[name=password]').value = 'secret'");
            browser.submit("form");
            show("nodes");

            browser.click(button("Drain guarded"));
            browser.click("#confirm-yes");
            browser.awaitTrue("document.getElementById('notice').dataset.kind === 'done'");
            await().until(() -> isDrained("guarded"));
            assertThat(nodes.bean("n1", ClusterParts.class)
                            .state()
                            .view()
                            .commands()
                            .actions())
                    .anySatisfy(action -> {
                        assertThat(action.kind()).isEqualTo(CommandKind.DRAIN);
                        assertThat(action.by()).isEqualTo("olga");
                    });
        } finally {
            nodes.execute("n1", CommandKind.RESUME, "guarded");
            nodes.stop("guarded");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n3"})
    void anAddressWithATrailingSlashLeadsToTheSameView(String node) {
        browser.open(page(node) + "/#/schedules");

        browser.awaitText("#schedules", "close-books");
    }

    @ParameterizedTest
    @ValueSource(strings = {"n1", "n3"})
    void thePageAndItsFilesForbidWhatTheyDoNotNeed(String node) throws Exception {
        for (String path : List.of("", "/console.js", "/console.css", "/console.svg")) {
            HttpResponse<String> response = get(page(node) + path);

            assertThat(response.statusCode()).as(path).isEqualTo(200);
            assertThat(response.headers().firstValue("Content-Security-Policy").orElseThrow())
                    .contains("default-src 'none'", "frame-ancestors 'none'")
                    .doesNotContain("unsafe");
            assertThat(response.headers().firstValue("X-Content-Type-Options")).hasValue("nosniff");
            assertThat(response.headers().firstValue("Referrer-Policy")).hasValue("no-referrer");
            assertThat(response.headers().firstValue("Cache-Control")).hasValue("no-cache");
            assertThat(response.headers().firstValue("Content-Type").orElseThrow())
                    .startsWith(path.isEmpty() ? "text/html" : path.endsWith(".js") ? "text/javascript" : "");
        }
        assertThat(get(page(node) + "/console.nothing").statusCode()).isEqualTo(404);
        assertThat(get(page(node) + "/page.html").statusCode()).isEqualTo(404);
    }

    /** Sends the non-JSON requests that another site can trigger in a browser without a CORS preflight. */
    @ParameterizedTest
    @ValueSource(strings = {"n1", "n3"})
    void aForgedFormExecutesNoCommand(String node) throws Exception {
        String forged = "http://127.0.0.1:" + nodes.port(node) + "/actuator/ha?action=drain&node=n2";
        for (String type :
                List.of("text/plain", "application/x-www-form-urlencoded", "multipart/form-data; boundary=x")) {
            HttpRequest post = HttpRequest.newBuilder(URI.create(forged))
                    .header("Content-Type", type)
                    .POST(BodyPublishers.ofString("{\"action\": \"drain\", \"node\": \"n2\"}"))
                    .build();

            assertThat(HTTP.send(post, BodyHandlers.ofString()).statusCode())
                    .as(type)
                    .isEqualTo(415);
        }
        HttpRequest empty = HttpRequest.newBuilder(URI.create(forged))
                .POST(BodyPublishers.noBody())
                .build();
        assertThat(HTTP.send(empty, BodyHandlers.ofString()).statusCode()).isEqualTo(415);
        assertThat(isDrained("n2")).isFalse();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        n1 |            | groups  | {"action": "drain", "node": "n2", "groups": "imports"}
        n1 |            | epoch   | {"action": "drain", "node": "n2", "epoch": "x"}
        n1 | /durable   | keys    | {"action": "dismiss", "task": "desk.confirm", "keys": "a"}
        n3 | /durable   | name    | {"action": "cancel", "state": "RUNNING", "name": "desk.confirm"}
        n1 | /schedules | cron    | {"action": "change", "task": "close-books", "cron": "0 0 1 30 2 *"}
        n1 | /schedules | cron    | {"action": "change", "task": "close-books", "cron": "0 0 8 L-28 * *"}
        n1 | /durable   | key     | {"action": "delete", "task": "desk.none", "key": null}
        n3 | /durable   | task    | {"action": "delete", "task": null, "key": "none"}
        n1 | /durable   | state   | {"action": "delete", "task": "desk.none", "state": ""}
        n3 | /durable   | keys    | {"action": "delete", "task": "desk.none", "keys": null}
        n3 | /schedules | id      | {"action": "resume", "task": "close-books", "id": null}
        n1 |            | group   | {"action": "resume", "node": "n2", "group": null}
        n3 | /durable   | pause   | {"action": "pause", "task": "desk.confirm", "key": "a"}
        """)
    void aCommandWithAnUnknownOrUnusableParameterIsRefused(String node, String section, String named, String body)
            throws Exception {
        URI uri =
                URI.create("http://127.0.0.1:" + nodes.port(node) + "/actuator/ha" + (section == null ? "" : section));
        HttpRequest post = HttpRequest.newBuilder(uri)
                .header("Content-Type", "application/json")
                .POST(BodyPublishers.ofString(body))
                .build();

        HttpResponse<String> response = HTTP.send(post, BodyHandlers.ofString());

        assertThat(response.statusCode()).isEqualTo(400);
        assertThat(response.body()).contains("'" + named + "'");
        assertThat(isDrained("n2")).isFalse();
    }

    private static HttpResponse<String> get(String uri) throws Exception {
        return HTTP.send(HttpRequest.newBuilder(URI.create(uri)).build(), BodyHandlers.ofString());
    }
}
