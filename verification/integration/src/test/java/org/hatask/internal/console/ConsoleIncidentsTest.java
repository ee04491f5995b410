package org.hatask.internal.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.node.ClusterParts;
import org.hatask.internal.node.Engine;
import org.hatask.support.Proof;
import org.hatask.support.metrics.Scrape;
import org.hatask.support.zookeeper.ZooKeeperProxy;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.stereotype.Component;

/** Tests what the console shows while tasks or nodes fail or are maintained. */
@Proof
@Timeout(400)
class ConsoleIncidentsTest extends ConsoleFixture {

    private static final List<String> NODES = List.of("n1", "n2", "n3");

    @Component("mail")
    static class Mail {

        private static final AtomicInteger ATTEMPTS = new AtomicInteger();

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 5, delay = "10m", maxDelay = "1h"))
        public void send() {
            if (ATTEMPTS.incrementAndGet() % 20 != 0) {
                throw new IllegalStateException("451 try again later");
            }
        }
    }

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import(Mail.class)
    static class Mailing {}

    static class Table {

        @HaTask
        public void read() {
            throw new IllegalStateException("relation \"orders\" does not exist");
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void write() {
            throw new IllegalStateException("relation \"orders\" does not exist");
        }
    }

    @Component("carts")
    static class Carts extends Table {}

    @Component("invoices")
    static class Invoices extends Table {}

    @Component("orders")
    static class Orders extends Table {}

    @Component("refunds")
    static class Refunds extends Table {}

    @Component("stock")
    static class Stock extends Table {}

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import({Carts.class, Invoices.class, Orders.class, Refunds.class, Stock.class, Mail.class})
    static class Selling {}

    static class Importer {

        @HaTask(role = Role.MASTER, group = "imports")
        public void load() {}

        @HaTask(role = Role.MASTER)
        public void book() {
            throw new IllegalStateException("disk full");
        }
    }

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import(Importer.class)
    static class Importing {}

    static class Archive {

        private final CountDownLatch finished = new CountDownLatch(1);

        @HaTask(name = "close", delivery = Delivery.DURABLE, role = Role.MASTER, slowAfter = "1h")
        public void closeBooks() throws InterruptedException {
            finished.await();
        }

        @HaTask(name = "export", delivery = Delivery.DURABLE, slowAfter = "1h")
        public void export() throws InterruptedException {
            finished.await();
        }

        public void finish() {
            finished.countDown();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    @Import(Archive.class)
    static class Archiving {}

    private static void startCluster(Class<?> application, String name) {
        NODES.forEach(id -> nodes.start(
                application,
                id,
                TestNodes.ALL_AUTO_CONFIGURATIONS,
                "ha.cluster=" + name,
                "management.endpoints.web.exposure.include=ha,health,prometheus"));
        nodes.awaitAgreement();
    }

    @AfterEach
    void stopCluster() {
        NODES.stream().filter(id -> nodes.node(id) != null).forEach(nodes::stop);
    }

    /** Repeats the work every second until the expression is true on the page. */
    private static void repeatUntil(Runnable work, String expression) {
        await().atMost(Duration.ofMinutes(4))
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> {
                    work.run();
                    return browser.evaluate("Boolean(" + expression + ")").asBoolean();
                });
    }

    @Test
    void failedAttemptsAppearInTheChartAndAnAvoidedNodeAsARoutingEvent() throws Exception {
        startCluster(Mailing.class, "mail");
        Mail mail = nodes.bean("n1", Mail.class);
        open("n1");
        Runnable tenMails = () -> IntStream.range(0, 10).forEach(any -> mail.send());

        repeatUntil(tenMails, "document.getElementById('nodes').innerText.includes('AVOIDED')");
        repeatUntil(tenMails, "document.querySelector('.event.routing') && document.querySelector('.bars.bad rect')");

        assertThat(browser.text("#work"))
                .containsPattern("Failed attempts [1-9]")
                .contains("0 without a retry");
        assertThat(browser.text("#events"))
                .contains("is avoided", "task mail.send keeps failing")
                .doesNotContain("UNHEALTHY");
        picture("failing-mails");
    }

    @Test
    void theNodeTablesNameTheFailingTheUnfitAndTheLostNode() throws Exception {
        try (ZooKeeperProxy proxy = new ZooKeeperProxy(nodes.zooKeeper().getPort(), "")) {
            String cluster = "ha.cluster=imports";
            nodes.start(Importing.class, "n1", cluster, "ha.zookeeper.connect-string=127.0.0.1:" + proxy.port());
            nodes.start(Importing.class, "n2", cluster, "spring.application.version=8");
            nodes.start(Importing.class, "n3", cluster);
            nodes.awaitAgreement();
            nodes.makeMaster("n1");
            assertThatIllegalStateException().isThrownBy(nodes.bean("n2", Importer.class)::book);
            AvailabilityChangeEvent.publish(nodes.node("n3"), ReadinessState.REFUSING_TRAFFIC);
            open("n2");
            browser.awaitText("#nodes [data-key=n1]", "1 failed");
            assertThat(browser.text("#nodes [data-key=n2]")).doesNotContain("failed");
            picture("failure-on-its-node");

            ClusterState state = nodes.bean("n2", ClusterParts.class).state();
            String unfit = await().until(
                            () -> state.view()
                                    .member("n3")
                                    .orElseThrow()
                                    .marks()
                                    .handOver(),
                            Objects::nonNull);
            show("nodes");
            // The group moves away from the cluster's master, and a command for the earlier epoch would be refused.
            browser.awaitText("[data-key=group-imports] td", "n2");
            browser.click("[data-key=group-imports] [data-action=promote]");
            browser.execute("document.querySelector('#confirm-node select').value = 'n3'");
            browser.click("#confirm-yes");
            browser.awaitText("#notice", unfit);
            show("overview");
            browser.awaitText("#events", "refused. Node n3 cannot be master of imports", unfit);

            proxy.cutAndBlock();
            awaitConcern("n1 left the cluster unexpectedly");
            assertThat(browser.text("#concerns")).containsPattern("unexpectedly \\([^)]+ ago\\)");
            show("nodes");
            browser.awaitText("#nodes", "GONE", "Nodes lost before n2 started");
            picture("lost-node");
            proxy.unblock();
            nodes.awaitAgreement();
            NODES.forEach(nodes::stop);
        }
    }

    /** Waits until the dialog of a command has all parts, and closes the dialog. */
    private static void awaitDialog(String command, String... parts) {
        await().untilAsserted(() -> {
            browser.click(button(command));
            browser.awaitTrue("document.getElementById('confirm').open");
            String text = browser.text("#confirm-text");
            browser.execute("window.dismissed = false;"
                    + "document.getElementById('confirm').addEventListener('close', () => window.dismissed = true)");
            browser.click("#confirm-no");
            browser.awaitTrue("window.dismissed");
            assertThat(text).contains(parts);
        });
    }

    @Test
    void aDrainedMasterShowsWhatRemainsUntilItIsSafeToStop() throws Exception {
        String[] properties = {"ha.cluster=archive", "spring.lifecycle.timeout-per-shutdown-phase=2s"};
        HaTasks tasks = nodes.start(Archiving.class, "n1", properties).getBean(HaTasks.class);
        List.of("close", "export", "export").forEach(task -> tasks.prepare(task).submit());
        await().until(() -> nodes.bean("n1", Engine.class).executor().inFlight() == 3);
        nodes.start(Archiving.class, "n2", properties).getBean(Archive.class).finish();
        nodes.awaitAgreement();
        open("n2", "nodes");

        awaitDialog("Drain n1", "MASTER tasks that do not finish in time are interrupted");
        confirm(button("Drain n1"));

        browser.awaitText("#notice", "wait until its state says");
        browser.awaitText("#nodes [data-key=n1]", "DRAINED", "Not safe to stop yet: it has 2 unfinished tasks");
        awaitConcern("Not safe to stop yet");
        judge("not-safe-to-stop");
        nodes.bean("n1", Archive.class).finish();
        browser.awaitText("#nodes [data-key=n1]", "Safe to stop");
        nodes.stop("n1");
        show("overview");
        browser.awaitText("#events", "n1 interrupted a running task named close");
    }

    @Test
    void aPrimaryAndItsBackupAreNamedAndTheirRisksAreStated() throws Exception {
        String[] properties = {"ha.cluster=sites", "ha.topology=primary-backup", "ha.coordination.session-timeout=60s"};
        nodes.start(Archiving.class, "n1", properties);
        nodes.awaitAgreement();
        nodes.start(Archiving.class, "n2", properties);
        nodes.awaitAgreement();
        open("n1", "nodes");
        browser.awaitText("#nodes [data-key=n1] .role", "PRIMARY");
        browser.awaitText("#nodes [data-key=n2] .role", "BACKUP");
        browser.awaitText("#summary", "n1 is primary", "1 backup");

        awaitDialog("Drain n2", "Warning: no backup is left to take over if the primary fails.");
        confirm(button("Drain n2"));
        browser.awaitText("#summary", "no backup can take over");
        confirm(button("Resume n2"));

        AvailabilityChangeEvent.publish(nodes.node("n2"), ReadinessState.REFUSING_TRAFFIC);
        awaitDialog(
                "Promote n2", "Warning: n2 is UNFIT (its readiness is REFUSING_TRAFFIC)", "n1 hands over. Tasks that");
        confirm(button("Promote n2"));
        browser.awaitText("#summary", "Tasks may fail, because they must run on the unhealthy node n2");
        picture("unfit-primary");
        show("overview");
        browser.awaitText("#events", "n2 was blamed by the status, because it is UNFIT");

        // The node keeps its session, like a process that was killed a moment ago.
        nodes.bean("n2", Engine.class).transport().close();
        show("nodes");
        browser.awaitText("#summary", "No task can run");
        awaitDialog("Promote n1", "n2 cannot be reached", "until its session has expired");
        picture("dead-primary");
    }

    @Test
    void tenFailingTasksAreOneListWithOneAdviceAndTheMetricNamesThem() throws Exception {
        startCluster(Selling.class, "shop");
        List<Table> tables =
                List.copyOf(nodes.node("n1").getBeansOfType(Table.class).values());
        open("n1");

        repeatUntil(
                () -> tables.forEach(table -> {
                    table.write();
                    assertThatIllegalStateException().isThrownBy(table::read);
                }),
                "document.getElementById('concerns').innerText.match(/keeps failing/g)?.length === 10");

        picture("ten-failing-tasks");
        assertThat(browser.text("#summary")).startsWith("Some work waits or fails, other tasks can run");
        assertThat(browser.text("#concerns"))
                .startsWith("10 tasks have failures")
                .contains("Task stock.read keeps failing", "Task stock.write keeps failing", "Show the failures")
                .containsOnlyOnce("Check the latest release")
                .containsOnlyOnce("dismiss the failure");
        assertThat(browser.evaluate("document.querySelectorAll('#concerns li li').length")
                        .asInt())
                .isEqualTo(10);
        Scrape scrape = Scrape.of(nodes.port("n1"));
        assertThat(scrape.sum("ha_tasks_failing")).isEqualTo(10);
        assertThat(scrape.sum("ha_tasks_failing", "task=stock.read")).isOne();
        judge("ten-failing-tasks");
    }
}
