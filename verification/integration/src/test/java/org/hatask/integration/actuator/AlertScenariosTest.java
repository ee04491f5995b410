package org.hatask.integration.actuator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.integration.actuator.AlertsTest.FAILED;
import static org.hatask.integration.actuator.AlertsTest.RESOLVED;

import java.time.Duration;
import java.util.List;
import org.hatask.HaCluster;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.integration.actuator.AlertsTest.Jobs;
import org.hatask.internal.node.ClusterParts;
import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;

/** Tests the alerts in real time and without links. Two clusters run side by side, so that their waits overlap. */
@HaClusterTest(
        nodes = 0,
        classes = {EngineAlone.Application.class, Jobs.class},
        properties = {"spring.application.name=shop", "ha.link.enabled=false"})
@TasksInH2
@NeedsDatabase(DatabaseKind.POSTGRESQL)
@ExtendWith(OutputCaptureExtension.class)
@Proof
@Timeout(600)
class AlertScenariosTest {

    private static final List<String> NODES = List.of("n1", "n2", "n3");

    @WithoutLogin
    static class OnDatabase {}

    @Test
    void alertsArriveDespiteFaults(HaTestCluster cluster, CapturedOutput log) throws Exception {
        try (Chat chat = new Chat();
                Chat databaseChat = new Chat();
                DatabaseServer database = DatabaseServer.postgreSql();
                ConfigurableApplicationContext d1 = startOn(database, "d1", databaseChat);
                ConfigurableApplicationContext d2 = startOn(database, "d2", databaseChat)) {
            await().until(() -> d1.getBean(HaCluster.class).members().size() == 2
                    && d2.getBean(HaCluster.class).members().size() == 2);
            database.kill();
            NODES.forEach(id -> cluster.add(id, chat.property()));

            // A task fails, and the webhook hangs at first.
            chat.hangOnceOn(FAILED);
            cluster.node("n2").bean(Jobs.class).mail();
            await().atMost(Duration.ofMinutes(2)).until(chat::hasHung);
            assertThat(cluster.node("n1").bean(Jobs.class).price().get()).isEqualTo(7);
            awaitSenders(chat, FAILED, "n1");
            assertThat(log).contains("no response within 10s").doesNotContain("secret-token");

            // The other cluster has been without its database meanwhile.
            awaitSenders(databaseChat, "WARNING: Coordination in the database is interrupted", "d1", "d2");
            assertThat(databaseChat.sendersOf("CRITICAL: There is no master")).isNotEmpty();
            database.restart();

            // The first member dies. The next one reports that, and stops while its request hangs.
            awaitOpenAlert(cluster);
            chat.hangOnceOn("left the cluster unexpectedly");
            cluster.kill("n1");
            await().atMost(Duration.ofMinutes(2)).until(chat::hasHung);
            cluster.stop("n2");
            assertThat(log).containsOnlyOnce("no response within 10s");

            // A rolling deployment neither repeats the alert nor reports its end.
            for (String id : NODES) {
                awaitOpenAlert(cluster);
                cluster.restart(id, chat.property());
            }
            assertThat(chat.sendersOf(RESOLVED)).isEmpty();

            AlertsTest.dismissFailure(cluster.node("n2"));
            awaitSenders(chat, RESOLVED, "n1");
            assertThat(chat.sendersOf(FAILED)).containsExactly("n1");
            assertThat(chat.sendersOf("CRITICAL")).isEmpty();
            awaitSenders(databaseChat, "RESOLVED: Coordination in the database is interrupted", "d1", "d2");
        }
    }

    /** Waits until one member lists the alert, and every node has had two checks of its status to read that. */
    private static void awaitOpenAlert(HaTestCluster cluster) {
        await().atMost(Duration.ofMinutes(2))
                .during(Duration.ofSeconds(11))
                .until(() -> cluster.master().bean(ClusterParts.class).state().view().members().stream()
                        .flatMap(member -> member.alerts().keySet().stream())
                        .anyMatch(id -> id.startsWith("tasks-failed")));
    }

    private static void awaitSenders(Chat chat, String text, String... nodes) {
        await().atMost(Duration.ofMinutes(2))
                .untilAsserted(() -> assertThat(chat.sendersOf(text)).containsExactlyInAnyOrder(nodes));
    }

    private static ConfigurableApplicationContext startOn(DatabaseServer database, String id, Chat chat) {
        return TestNodes.application(OnDatabase.class)
                .properties(
                        "spring.application.name=shop",
                        "spring.autoconfigure.exclude=",
                        "spring.datasource.url=" + database.url(),
                        "spring.datasource.username=" + database.user(),
                        "ha.coordination.type=jdbc",
                        "ha.jdbc.initialize-schema=always",
                        "ha.link.enabled=false",
                        "ha.node.id=" + id,
                        chat.property())
                .run();
    }
}
