package org.hatask.sample.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import org.hatask.sample.booking.TradeOrder;
import org.hatask.sample.cluster.DeskClient.Response;
import org.hatask.sample.cluster.MasterMonitor.Observation;
import org.hatask.support.Polling;
import org.hatask.support.Proof;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Kills the primary, and promotes a warm or a cold backup. */
@Timeout(300)
@Proof
@EnabledOnOs(OS.LINUX)
class OperatedTopologiesIT extends ProcessTest {

    private static final Duration SESSION = Duration.ofSeconds(6);
    private static final String OPERATOR = "--management.endpoint.ha.access=unrestricted";

    private final DeskClient client = new DeskClient(Duration.ofSeconds(40));
    private int orders;

    private Response book(String node) throws IOException {
        String reference = "by-hand-" + ++orders;
        return client.book(
                cluster.node(node).uri(),
                "ACC-1",
                new TradeOrder(reference, "OPT-0001", 1, BigDecimal.valueOf(100, 2)));
    }

    private String other(String id) {
        return ids().stream().filter(each -> !each.equals(id)).findFirst().orElseThrow();
    }

    private void verifyConfirmationsAndMasters() {
        Verdict verdict = new Verdict();
        ConfirmationAudit.whenDone(cluster.database(), TIMEOUT).verify(verdict);
        assertThat(verdict.failures()).isEmpty();
        assertThat(watch.masters().values())
                .as("one master per epoch: %s", watch.masters())
                .allSatisfy(masters -> assertThat(masters).hasSize(1));
    }

    private void assertNobodyTakesOver(Observation dead) {
        Polling.pause(SESSION.multipliedBy(2));
        assertThat(watch.after(dead.epoch())).as("no automatic failover, ever").isEmpty();
    }

    /** Repeats the request until the killed node is detected as missing, and returns the last response. */
    private Response awaitRefusal(String node) throws IOException {
        long end = System.nanoTime() + TIMEOUT.toNanos();
        Response answer = book(node);
        while (answer.status() != 503 && System.nanoTime() - end < 0) {
            answer = book(node);
        }
        return answer;
    }

    @Test
    void withADeadPrimaryCallsFailUntilItIsBackOrABackupIsPromoted() throws IOException {
        startCluster(SESSION, "--ha.topology=primary-backup", OPERATOR);
        Observation primary = awaitAgreement();
        String backup = other(primary.master());
        Response priced = client.price(cluster.node(backup).uri(), "OPT-0001");
        assertThat(priced.body().path("node").asString()).isEqualTo(primary.master());
        assertThat(book(backup).status()).isEqualTo(200);

        cluster.node(primary.master()).kill();
        Response refused = awaitRefusal(backup);
        assertThat(refused.body().toString())
                .contains("The appointed master " + primary.master())
                .contains("\\\"action\\\": \\\"promote\\\"");
        assertNobodyTakesOver(primary);
        assertThat(book(backup).status()).isEqualTo(503);

        cluster.node(primary.master()).start();
        cluster.node(primary.master()).awaitReady(TIMEOUT);
        Observation again = awaitAgreementAfter(primary.epoch());
        assertThat(again.master()).isEqualTo(primary.master());
        assertThat(book(backup).status()).isEqualTo(200);

        cluster.node(primary.master()).kill();
        Response answer = client.command(cluster.node(backup).uri(), "promote", backup);
        assertThat(answer.status()).as(answer.body().toString()).isEqualTo(200);
        Response booked = book(backup);
        assertThat(booked.body().path("node").asString()).isEqualTo(backup);
        verifyConfirmationsAndMasters();
    }

    @Test
    void aColdStandbyStartsItsMasterOnlyBeansWhenItIsPromoted() throws IOException {
        startCluster(SESSION, "--ha.topology=primary-backup", "--ha.standby=cold", OPERATOR);
        Observation primary = awaitAgreement();
        String backup = other(primary.master());
        assertThat(Polling.until(TIMEOUT, () -> standby(primary.master()).equals("ACTIVE 3 of 3")))
                .as(standby(primary.master()))
                .isTrue();
        assertThat(standby(backup)).isEqualTo("STANDBY 0 of 3");
        assertThat(book(backup).body().path("node").asString()).isEqualTo(primary.master());

        cluster.node(primary.master()).kill();
        Response refused = awaitRefusal(backup);
        assertThat(refused.body().toString()).contains("The appointed master " + primary.master());
        Response answer = client.command(cluster.node(backup).uri(), "promote", backup);
        assertThat(answer.status()).as(answer.body().toString()).isEqualTo(200);
        Response booked = book(backup);

        assertThat(booked.body().path("node").asString()).isEqualTo(backup);
        await().untilAsserted(() -> assertThat(standby(backup)).isEqualTo("ACTIVE 3 of 3"));
        verifyConfirmationsAndMasters();
    }

    private String standby(String node) {
        return client.ha(cluster.node(node).uri())
                .map(ha -> ha.path("standby"))
                .map(standby -> standby.path("state").asString() + " "
                        + standby.path("started").asInt() + " of "
                        + standby.path("total").asInt())
                .orElse("no answer");
    }
}
