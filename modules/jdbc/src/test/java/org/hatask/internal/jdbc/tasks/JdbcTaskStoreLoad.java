package org.hatask.internal.jdbc.tasks;

import com.zaxxer.hikari.HikariDataSource;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.hatask.internal.durable.BuiltInStoreConformanceTest;
import org.hatask.internal.durable.StoreLoad;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.Lease;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.Transitions;
import org.hatask.internal.jdbc.rows.Encryption;
import org.hatask.internal.jdbc.rows.JdbcStoreSettings;
import org.hatask.support.jdbc.DatabaseServer;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;

/**
 * Measures the throughput of the task store in PostgreSQL, without the engine and without task code. Run this class
 * manually. The arguments are the number of tasks, the number of threads, and {@code true} to make the database flush
 * commits to disk.
 */
final class JdbcTaskStoreLoad {

    private final JdbcTaskStore store;
    private final JdbcTemplate jdbc;
    private final int tasks;
    private final int threads;

    private JdbcTaskStoreLoad(JdbcTaskStore store, JdbcTemplate jdbc, int tasks, int threads) {
        this.store = store;
        this.jdbc = jdbc;
        this.tasks = tasks;
        this.threads = threads;
    }

    public static void main(String[] arguments) throws Exception {
        int tasks = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 20_000;
        int threads = arguments.length > 1 ? Integer.parseInt(arguments[1]) : 4;
        boolean durable = arguments.length > 2 && Boolean.parseBoolean(arguments[2]);
        try (DatabaseServer server =
                        durable ? DatabaseServer.durablePostgreSql(Path.of("/tmp")) : DatabaseServer.postgreSql();
                HikariDataSource pool = new HikariDataSource()) {
            pool.setDataSource(server.dataSource(""));
            pool.setMaximumPoolSize(threads + 1);
            new ResourceDatabasePopulator(new ClassPathResource("org/hatask/jdbc/postgresql/V1__ha_task.sql"))
                    .execute(pool);
            JdbcTemplate jdbc = new JdbcTemplate(pool);
            JdbcTaskStore store = new JdbcTaskStore(
                    pool,
                    new JdbcStoreSettings(
                            "dataSource", "ha_", "shop", 1024 * 1024, Duration.ofSeconds(30), false, Encryption.NONE));
            JdbcTaskStoreLoad load = new JdbcTaskStoreLoad(store, jdbc, tasks, threads);
            load.run(100); // Warms up the JIT compiler.
            System.out.printf(
                    "%d tasks, %d threads, fsync %s%n",
                    tasks, threads, jdbc.queryForObject("SHOW fsync", String.class));
            for (int batch : new int[] {1, 16, 100}) {
                System.out.println(load.run(batch));
            }
        }
    }

    private String run(int batch) throws Exception {
        double submitted = StoreLoad.perSecond(tasks, () -> {
            AtomicInteger left = new AtomicInteger(tasks / batch);
            StoreLoad.runInThreads(threads, number -> () -> {
                while (left.getAndDecrement() > 0) {
                    store.submit(IntStream.range(0, batch)
                            .mapToObj(i ->
                                    BuiltInStoreConformanceTest.task("mail").build(store))
                            .toList());
                }
                return 0;
            });
        });
        double completed = StoreLoad.perSecond(
                tasks, () -> StoreLoad.runInThreads(threads, number -> () -> work("w." + batch + "." + number, batch)));
        double moved = StoreLoad.perSecond(tasks, () -> {
            while (store.runMaintenance()) {
                // Each call moves one batch.
            }
        });
        Integer ended = jdbc.queryForObject("SELECT count(*) FROM ha_task_history", Integer.class);
        jdbc.execute("TRUNCATE ha_task_history");
        jdbc.execute("TRUNCATE ha_task");
        return String.format(
                "batches of %3d: %6.0f submitted/s, %6.0f begun and completed/s, %6.0f moved to the history/s (%d)",
                batch, submitted, completed, moved, ended);
    }

    private int work(String worker, int batch) {
        store.workers().register(worker, "n1", "i1", Duration.ofHours(1));
        ClaimRequest request = new ClaimRequest(
                new Lease(worker, "n1"),
                Map.of("mail", BuiltInStoreConformanceTest.WANTED),
                Duration.ZERO,
                batch,
                false,
                List.of(),
                null,
                Integer.MAX_VALUE);
        int done = 0;
        List<TaskRecord> running = store.claim(request);
        while (!running.isEmpty()) {
            StoreLoad.replaceAll(
                    store,
                    running.stream()
                            .map(task -> Transitions.markSucceeded(task, store.now(), "\"done\""))
                            .toList());
            done += running.size();
            running = store.claim(request);
        }
        store.workers().release(worker);
        return done;
    }
}
