package org.hatask.benchmarks.durable;

import com.github.kagkarlsson.scheduler.Scheduler;
import com.github.kagkarlsson.scheduler.SchedulerBuilder;
import com.github.kagkarlsson.scheduler.SchedulerClient;
import com.github.kagkarlsson.scheduler.SchedulerName;
import com.github.kagkarlsson.scheduler.jdbc.AutodetectJdbcCustomization;
import com.github.kagkarlsson.scheduler.jdbc.JdbcCustomization;
import com.github.kagkarlsson.scheduler.task.Task;
import com.github.kagkarlsson.scheduler.task.TaskInstance;
import com.github.kagkarlsson.scheduler.task.helper.OneTimeTask;
import com.github.kagkarlsson.scheduler.task.helper.Tasks;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import javax.sql.DataSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Runs db-scheduler with its recommended settings for high throughput: lock-and-fetch with one to four queued
 * tasks per thread. A task is dead after four missed heartbeats, which is the minimum. db-scheduler deletes finished tasks.
 */
final class DbScheduler implements DurableContender {

    static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** Whether a submitting worker leaves its tasks to the next poll, which takes less CPU time. */
    private static final boolean ONLY_POLLS = Boolean.getBoolean("db-scheduler.only-polls");

    /** The table and indexes from db-scheduler's documentation, without the index that only priorities need. */
    private static final String POSTGRESQL_TABLE = """
            CREATE TABLE scheduled_tasks (
                task_name            TEXT NOT NULL,
                task_instance        TEXT NOT NULL,
                task_data            BYTEA,
                execution_time       TIMESTAMP WITH TIME ZONE NOT NULL,
                picked               BOOLEAN NOT NULL,
                picked_by            TEXT,
                last_success         TIMESTAMP WITH TIME ZONE,
                last_failure         TIMESTAMP WITH TIME ZONE,
                consecutive_failures INTEGER,
                last_heartbeat       TIMESTAMP WITH TIME ZONE,
                version              BIGINT NOT NULL,
                priority             SMALLINT,
                PRIMARY KEY (task_name, task_instance));
            CREATE INDEX execution_time_idx ON scheduled_tasks (execution_time);
            CREATE INDEX last_heartbeat_idx ON scheduled_tasks (last_heartbeat);
            """;

    private static final String MYSQL_TABLE = POSTGRESQL_TABLE
            .replace("TEXT", "VARCHAR(100)")
            .replace("BYTEA", "BLOB")
            .replace("TIMESTAMP WITH TIME ZONE", "TIMESTAMP(6)");

    /**
     * Keeps the table from being empty when PostgreSQL analyzes it. The plan for an empty table repeats the subquery of a claim for each
     * row, which makes db-scheduler several times slower.
     */
    private static final String LATER_TASKS = """
            INSERT INTO scheduled_tasks (task_name, task_instance, execution_time, picked, version)
            SELECT 'work', 'later-' || number, now() + INTERVAL '30 days', FALSE, 1 FROM generate_series(1, 10000) number;
            ANALYZE scheduled_tasks
            """;

    private final Database database;

    private final OneTimeTask<String> task =
            Tasks.oneTime("work", String.class).execute((instance, context) -> DurableProcess.work(instance.getData()));

    DbScheduler(Database database) {
        this.database = database;
    }

    /** Returns a task that inserts a row at least once, because its completion is stored after its transaction. */
    private static OneTimeTask<String> writingTask(DataSource dataSource) {
        JdbcTemplate jdbc = new JdbcTemplate(dataSource);
        TransactionTemplate transaction = new TransactionTemplate(new DataSourceTransactionManager(dataSource));
        return Tasks.oneTime("write", String.class)
                .execute((instance, context) -> transaction.executeWithoutResult(
                        status -> DurableProcess.workAndWrite(jdbc, instance.getData())));
    }

    @Override
    public void createTables(DataSource dataSource) {
        JdbcTemplate jdbc = new JdbcTemplate(dataSource);
        if (database == Database.MYSQL) {
            List.of(MYSQL_TABLE.strip().split(";")).forEach(jdbc::execute);
            // With the default isolation level, the gap locks of a claim would block submissions.
            jdbc.execute("SET GLOBAL transaction_isolation = 'READ-COMMITTED'");
        } else {
            jdbc.execute(POSTGRESQL_TABLE);
            jdbc.execute(LATER_TASKS);
            Database.preferIndexScans(jdbc);
        }
    }

    /** Stores times in UTC on MySQL, as db-scheduler recommends. */
    private JdbcCustomization dialect(DataSource dataSource) {
        return new AutodetectJdbcCustomization(dataSource, database == Database.MYSQL);
    }

    private SchedulerBuilder worker(String name, DataSource dataSource, int threads) {
        return worker(name, dataSource, threads, List.of(task, writingTask(dataSource)));
    }

    SchedulerBuilder worker(String name, DataSource dataSource, int threads, List<Task<?>> tasks) {
        return Scheduler.create(dataSource, tasks)
                .jdbcCustomization(dialect(dataSource))
                .schedulerName(new SchedulerName.Fixed(name))
                .threads(threads)
                .pollUsingLockAndFetch(1.0, 4.0)
                .pollingInterval(POLL_INTERVAL)
                .heartbeatInterval(Duration.ofSeconds(1))
                .missedHeartbeatsLimit(4);
    }

    @Override
    public Node startWorker(String name, DataSource dataSource, int threads) {
        Scheduler scheduler = worker(name, dataSource, threads).build();
        scheduler.start();
        return new Node() {
            @Override
            public void setPaused(Load load, boolean isPaused) {
                if (isPaused) {
                    scheduler.pause();
                } else {
                    scheduler.resume();
                }
            }

            @Override
            public void close() {
                scheduler.stop();
            }
        };
    }

    @Override
    public Submitter startSubmitter(DataSource dataSource, int threads) {
        SchedulerClient client = SchedulerClient.Builder.create(
                        new TransactionAwareDataSourceProxy(dataSource), task, writingTask(dataSource))
                .jdbcCustomization(dialect(dataSource))
                .build();
        return submitter(dataSource, client, () -> {});
    }

    @Override
    public Submitter startSubmittingWorker(String name, DataSource dataSource, int threads) {
        SchedulerBuilder builder = worker(name, new TransactionAwareDataSourceProxy(dataSource), threads);
        Scheduler scheduler = (ONLY_POLLS ? builder : builder.enableImmediateExecution()).build();
        scheduler.start();
        return submitter(dataSource, scheduler, scheduler::stop);
    }

    private Submitter submitter(DataSource dataSource, SchedulerClient client, Runnable stop) {
        OneTimeTask<String> writingTask = writingTask(dataSource);
        return new Submitter(dataSource) {
            @Override
            void submit(String argument) {
                schedule(task, argument);
            }

            @Override
            void submitWriting(Load load, String argument) {
                schedule(writingTask, argument);
            }

            @Override
            void submitAll(Load load, List<String> arguments) {
                List<TaskInstance<?>> instances = arguments.stream()
                        .<TaskInstance<?>>map(argument -> instance(writingTask, argument))
                        .toList();
                client.scheduleBatch(instances, Instant.now());
            }

            private void schedule(OneTimeTask<String> kind, String argument) {
                client.scheduleIfNotExists(instance(kind, argument), Instant.now());
            }

            private static TaskInstance<String> instance(OneTimeTask<String> kind, String argument) {
                return kind.instance("" + TaskLog.taskOf(argument), argument);
            }

            @Override
            boolean hasUnfinished() {
                return exists("SELECT 1 FROM scheduled_tasks WHERE execution_time < now() + INTERVAL '1' DAY");
            }

            @Override
            public void close() {
                stop.run();
            }
        };
    }
}
