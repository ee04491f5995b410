package org.hatask.integration.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.integration.EngineAlone;
import org.hatask.integration.TasksInH2;
import org.hatask.integration.TestNodes;
import org.hatask.support.Documentation;
import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.hatask.support.jdbc.Scripts;
import org.junit.jupiter.api.Test;
import org.springframework.boot.WebApplicationType;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;

/** Deploys a node with the printed size of the pool, where 15 connections are allowed and the old node uses all that it can. */
@Proof
@NeedsDatabase(DatabaseKind.PGBOUNCER)
class SmallDatabaseTest {

    private static final int ALLOWED = 15;

    /** The most connections that a node opens in addition to its pool. */
    private static final int OWN = 10;

    private static final String POOL_SIZE = "spring.datasource.hikari.maximum-pool-size=";

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    @TasksInH2
    @Import(Mails.class)
    static class Application {}

    static class Mails {
        /** Opens two connections of the application's pool before HA Task starts, as Flyway does. */
        Mails(DataSource dataSource) throws SQLException {
            try (Connection first = dataSource.getConnection()) {
                dataSource.getConnection().close();
            }
        }

        @HaTask(name = "mail", delivery = Delivery.DURABLE)
        public CompletableFuture<Integer> send(int number) {
            return CompletableFuture.completedFuture(number);
        }
    }

    /** Each node has its own PgBouncer, so that the shares of the nodes are fixed. */
    @Test
    void aSecondNodeStartsAndTakesOver() throws Exception {
        int ofOld = printedPoolSize() + OWN;
        try (DatabaseServer server = DatabaseServer.postgreSql();
                DatabaseServer share = server.pgBouncer(ALLOWED, "max_client_conn = " + ofOld);
                DatabaseServer rest = server.pgBouncer(ALLOWED, "max_client_conn = " + (ALLOWED - ofOld))) {
            Scripts.run("postgresql", server.dataSource(""));
            try (ConfigurableApplicationContext old = start("old", share);
                    ConfigurableApplicationContext next = start("new", rest)) {
                HaCluster cluster = next.getBean(HaCluster.class);
                await().until(() -> cluster.members().size() == 2);
                sendMails(next);

                old.close();

                await().until(cluster::isMaster);
                sendMails(next);
            }
        }
    }

    private static void sendMails(ConfigurableApplicationContext node) {
        Mails mails = node.getBean(Mails.class);
        List<CompletableFuture<Integer>> sent =
                IntStream.range(0, 5).mapToObj(mails::send).toList();
        assertThat(sent).allSatisfy(mail -> assertThat(mail).succeedsWithin(TestNodes.TIMEOUT));
    }

    private static int printedPoolSize() throws IOException {
        return Documentation.samplesOf(Documentation.ROOT.resolve("docs/database.md")).stream()
                .map(sample -> sample.text().strip())
                .filter(text -> text.startsWith(POOL_SIZE))
                .mapToInt(text -> Integer.parseInt(text.substring(POOL_SIZE.length())))
                .findFirst()
                .orElseThrow();
    }

    private static ConfigurableApplicationContext start(String id, DatabaseServer bouncer) throws IOException {
        return TestNodes.application(Application.class)
                .web(WebApplicationType.NONE)
                .properties(
                        POOL_SIZE + printedPoolSize(),
                        "ha.node.id=" + id,
                        "ha.coordination.type=jdbc",
                        "ha.link.enabled=false",
                        "spring.autoconfigure.exclude=",
                        "spring.datasource.url=" + bouncer.url() + "?prepareThreshold=0",
                        "spring.datasource.username=" + bouncer.user())
                .run();
    }
}
