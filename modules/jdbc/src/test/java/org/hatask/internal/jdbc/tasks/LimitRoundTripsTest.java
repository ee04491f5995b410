package org.hatask.internal.jdbc.tasks;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.hatask.NodeLoss;
import org.hatask.internal.cluster.Rate;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.durable.TestWrites;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.jdbc.Database;
import org.hatask.support.Extended;
import org.hatask.support.jdbc.DatabaseKind;
import org.hatask.support.jdbc.DatabaseProxy;
import org.hatask.support.jdbc.DatabaseServer;
import org.hatask.support.jdbc.NeedsDatabase;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Counts the round trips of a claim under many independent limits. */
@Extended
class LimitRoundTripsTest {

    private static final int NAMES = 20;
    private static final int CLAIMS = 3;

    @Nested
    @NeedsDatabase(DatabaseKind.POSTGRESQL)
    class OnPostgreSql {

        @ParameterizedTest
        @CsvSource({"rate, , 15", "concurrency, , 14", "rate, key, 20"})
        void smallLimitsShareTheirRoundTrips(String kind, String key, int allowed, DatabaseServer server) {
            assertThat(roundTrips(server, Database.POSTGRESQL, kind, key)).isLessThanOrEqualTo(allowed);
        }
    }

    @Nested
    @NeedsDatabase(DatabaseKind.MYSQL)
    class OnMySql {

        @ParameterizedTest
        @CsvSource({"rate, , 26", "rate, key, 30"})
        void smallLimitsShareTheirRoundTrips(String kind, String key, int allowed, DatabaseServer server) {
            assertThat(roundTrips(server, Database.MYSQL, kind, key)).isLessThanOrEqualTo(allowed);
        }
    }

    /** Returns the lowest count of several claims, because a claim may also create rows, read the clock or check a connection. */
    private static long roundTrips(DatabaseServer server, Database database, String kind, String key) {
        try (DatabaseProxy proxy = new DatabaseProxy(server);
                HikariDataSource pool = JdbcTaskStoreFixture.newPool(proxy.dataSource());
                JdbcTaskStore store = new JdbcTaskStore(pool, JdbcTaskStoreFixture.settings())) {
            JdbcTaskStoreFixture.emptyTables(pool, database);
            store.workers().register("w.1", "n1", "i1", Duration.ofDays(1));
            ClaimRequest request = request(kind);
            for (int i = 0; i <= CLAIMS; i++) {
                store.submit(request.tasks().keySet().stream()
                        .map(name -> TaskRecord.draft(
                                        UUID.randomUUID().toString(),
                                        name,
                                        "[]",
                                        store.now(),
                                        "n1",
                                        null,
                                        Duration.ZERO,
                                        null,
                                        1)
                                .toRecord())
                        .map(task -> task.withFlow(new TaskFlow(key, 0, false, null)))
                        .toList());
            }
            // Otherwise the server may respond in the middle of a batch, which then counts twice.
            proxy.delay(Duration.ofMillis(10));
            long lowest = Long.MAX_VALUE;
            for (int i = 0; i < CLAIMS; i++) {
                store.testControls().setClockOffset(Duration.ofHours(2 * i));
                long before = proxy.roundTrips();
                List<TaskRecord> claimed = store.claim(request);
                lowest = Math.min(lowest, proxy.roundTrips() - before);

                assertThat(claimed).extracting(TaskRecord::task).hasSize(NAMES).doesNotHaveDuplicates();
                assertThat(store.claim(request)).isEmpty();
                TestWrites.writeAll(
                        store,
                        claimed.stream()
                                .map(task -> Transitions.markSucceeded(task, store.now(), "1"))
                                .toList());
            }
            return lowest;
        }
    }

    private static ClaimRequest request(String kind) {
        Rate rate = kind.equals("rate") ? new Rate(1, Duration.ofHours(1)) : null;
        Map<String, ClaimRequest.Claimable> tasks = new HashMap<>();
        List<TaskLimit> limits = new ArrayList<>();
        for (int i = 0; i < NAMES; i++) {
            String name = "name" + i;
            tasks.put(name, new ClaimRequest.Claimable(0, Set.of(), NodeLoss.RERUN, false, false));
            limits.add(new TaskLimit(name, Set.of(name), rate == null ? 1 : 0, rate, false, false));
        }
        return new ClaimRequest(new Lease("w.1", "n1"), tasks, Set.of(), 32, false, limits, null, Integer.MAX_VALUE);
    }
}
