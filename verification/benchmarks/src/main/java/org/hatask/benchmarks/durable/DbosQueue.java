package org.hatask.benchmarks.durable;

import dev.dbos.transact.DBOS;
import dev.dbos.transact.StartWorkflowOptions;
import dev.dbos.transact.config.DBOSConfig;
import dev.dbos.transact.workflow.Queue;
import dev.dbos.transact.workflow.Workflow;
import java.time.Duration;
import javax.sql.DataSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** Runs a queue of DBOS Transact. Each task is a workflow without steps. The order is a partitioned queue with a concurrency of 1. */
final class DbosQueue implements LimitedQueue {

    public interface Workflows {
        void work(String key);
    }

    public static class WorkWorkflows implements Workflows {

        @Override
        @Workflow
        public void work(String key) {
            Work.call(key);
        }
    }

    private final DBOS dbos;
    private final Queue queue;
    private final Workflows workflows;
    private final JdbcTemplate jdbc;

    /**
     * @param amount the concurrency, or the starts per second
     * @param pollingInterval DBOS starts queued workflows only when it polls
     */
    DbosQueue(DataSource dataSource, Kind kind, int amount, Duration pollingInterval) {
        Queue unlimited = new Queue("work").withPollingInterval(pollingInterval);
        queue = switch (kind) {
            case CONCURRENCY -> unlimited.withConcurrency(amount);
            case ORDER -> unlimited.withPartitioningEnabled(true).withConcurrency(1);
            case RATE -> unlimited.withRateLimit(amount, Duration.ofSeconds(1));
        };
        jdbc = new JdbcTemplate(dataSource);
        dbos = new DBOS(
                DBOSConfig.defaults("benchmark").withDataSource(dataSource).withAppVersion("1"));
        dbos.registerQueue(queue);
        workflows = dbos.registerProxy(Workflows.class, new WorkWorkflows());
        dbos.launch();
    }

    @Override
    public void submit(String key) {
        StartWorkflowOptions options =
                new StartWorkflowOptions(queue).withQueuePartitionKey(queue.partitioningEnabled() ? key : null);
        dbos.startWorkflow(() -> workflows.work(key), options);
    }

    @Override
    public long unfinished() {
        return jdbc.queryForObject("SELECT count(*) FROM dbos.workflow_status WHERE status <> 'SUCCESS'", Long.class);
    }

    @Override
    public void close() {
        dbos.close();
    }
}
