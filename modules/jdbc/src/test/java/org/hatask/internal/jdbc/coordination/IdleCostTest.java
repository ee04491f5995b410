package org.hatask.internal.jdbc.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import com.zaxxer.hikari.HikariDataSource;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import javax.sql.DataSource;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.MastershipListener;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.coordination.election.StoreElection;
import org.hatask.internal.coordination.membership.StoreMembership;
import org.hatask.support.Proof;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.InterceptedDataSource;
import org.hatask.support.jdbc.NeedsDatabase;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** Measures the database load that an idle cluster causes. */
@Timeout(180)
@NeedsDatabase(DatabaseKind.POSTGRESQL)
@Proof
class IdleCostTest {

    private static final Duration SESSION = Duration.ofSeconds(6);
    private static final Duration MEASURED = Duration.ofSeconds(12);

    private final AtomicLong statements = new AtomicLong();
    private final ExecutorService notifier = Executors.newSingleThreadExecutor();
    private final DatabaseServer server;

    IdleCostTest(DatabaseServer server) {
        this.server = server;
    }

    /** One node of the cluster. */
    private record Member(
            JdbcCoordinationStore store, ClusterState state, StoreMembership membership, StoreElection election) {

        boolean sees(int members) {
            return state.view().members().size() == members && state.view().master() != null;
        }
    }

    @Execution(ExecutionMode.CONCURRENT)
    @ParameterizedTest
    @CsvSource({"2, 12", "3, 18", "30, 90"})
    void anIdleClusterRunsFewStatements(int nodes, int mostPerSecond) throws Exception {
        String prefix = "ha_idle_" + nodes + "_";
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setDataSource(new InterceptedDataSource(server.dataSource(""), statements::incrementAndGet));
            pool.setMaximumPoolSize(1);
            List<Member> members = new ArrayList<>();
            for (int i = 0; i < nodes; i++) {
                members.add(start("n" + i, pool, prefix));
            }
            await().atMost(Duration.ofSeconds(90)).until(() -> members.stream().allMatch(member -> member.sees(nodes)));
            await().pollDelay(SESSION).until(() -> true);

            long before = statements.get();
            long begin = System.nanoTime();
            await().pollDelay(MEASURED).until(() -> true);
            double perSecond = (statements.get() - before) * 1e9 / (System.nanoTime() - begin);

            String size = new JdbcTemplate(pool)
                    .queryForObject("SELECT length(records) FROM " + prefix + "coordination", String.class);
            System.out.printf(
                    Locale.ROOT,
                    "FIGURE %d idle nodes over a database: %.1f statements a second; the records have %s characters%n",
                    nodes,
                    perSecond,
                    size);
            for (Member member : members) {
                member.election().close();
                member.membership().close();
                member.store().close();
            }
            assertThat(perSecond).isLessThan(mostPerSecond);
        } finally {
            notifier.shutdown();
        }
    }

    private Member start(String id, DataSource dataSource, String prefix) {
        Node node = aNode(id, "start-" + id).startedAt(Instant.now()).build();
        ClusterState state = new ClusterState(node, notifier);
        JdbcCoordinationStore store = JdbcCoordinationStore.create(
                dataSource, new JdbcCoordinationSettings("idle", id, "test", "test", prefix, SESSION, true));
        StoreMembership membership = new StoreMembership(store, state, () -> null);
        StoreElection election =
                new StoreElection(StoreElection.ElectionStrategy.OLDEST, store, state, new MastershipListener() {
                    @Override
                    public void onGained(long epoch) {}

                    @Override
                    public void onLost(long epoch, String cause) {}
                });
        store.start();
        membership.start();
        election.start();
        return new Member(store, state, membership, election);
    }
}
