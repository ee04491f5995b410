package org.hatask.benchmarks.machines;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.HaException;
import org.hatask.HaTask;
import org.hatask.MasterOnly;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.benchmarks.HttpLoad;
import org.hatask.benchmarks.PostgreSql;
import org.hatask.benchmarks.calls.WebApplication;
import org.hatask.benchmarks.machines.Journal.Event;
import org.hatask.support.Polling;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.jdbc.autoconfigure.DataSourcePoolMetadataProvidersConfiguration;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RestController;

/** The web application of a machine, with the default settings of Tomcat and HikariCP. The arguments are its properties. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
@Import({
    MachineNode.Calls.class,
    MachineNode.Receipts.class,
    MachineNode.Feed.class,
    DataSourcePoolMetadataProvidersConfiguration.class
})
public class MachineNode {

    static final int PORT = 8080;

    private static final Duration CALL_TIME = Duration.ofMillis(20);

    /** Each node usually runs a durable task when its machine dies, and two nodes have enough slots for all. */
    private static final Duration DURABLE_TASK_TIME = Duration.ofMillis(200);

    enum Page {
        WITHOUT_TASK,
        ANY,
        ANY_WITH_RETRY,
        MASTER_WITH_RETRY,
        DURABLE
    }

    public static void main(String[] properties) {
        WebApplication.start(MachineNode.class, PORT, List.of(properties));
    }

    @Bean
    Journal journal(@Value("${benchmark.journal}") String file) {
        return new Journal(Path.of(file));
    }

    @Bean
    @ConditionalOnProperty("benchmark.database")
    DataSource database(@Value("${benchmark.database}") String url) {
        return PostgreSql.pool(url);
    }

    @RestController
    record Pages(Calls calls, ObjectProvider<Receipts> receipts) {

        @GetMapping("/{page}")
        String get(@PathVariable("page") Page page) {
            switch (page) {
                case WITHOUT_TASK -> {}
                case ANY -> calls.any();
                case ANY_WITH_RETRY -> calls.anyWithRetry();
                case MASTER_WITH_RETRY -> calls.onMaster();
                case DURABLE -> receipts.getObject().write(System.currentTimeMillis());
            }
            return HttpLoad.OK;
        }

        @ExceptionHandler
        String failed(HaException e) {
            return e.toString();
        }
    }

    static class Calls {

        private final Journal journal;

        Calls(Journal journal) {
            this.journal = journal;
        }

        @HaTask(role = Role.ANY)
        public void any() {
            journal.add(Event.CALL_WITHOUT_RETRY_STARTED, TaskContext.current().taskId());
            Polling.pause(CALL_TIME);
        }

        @HaTask(role = Role.ANY, retry = @Retry(maxAttempts = 3))
        public void anyWithRetry() {
            Polling.pause(CALL_TIME);
        }

        @HaTask(role = Role.MASTER, retry = @Retry(maxAttempts = 3))
        public void onMaster() {
            Polling.pause(CALL_TIME);
        }
    }

    @ConditionalOnProperty("benchmark.database")
    static class Receipts {

        private final JdbcTemplate database;

        Receipts(JdbcTemplate database) {
            this.database = database;
        }

        @Transactional
        @HaTask(delivery = Delivery.DURABLE)
        public void write(long submittedMillis) {
            Polling.pause(DURABLE_TASK_TIME);
            database.update(
                    "INSERT INTO receipt (task_id, millis) VALUES (?, ?)",
                    TaskContext.current().taskId(),
                    System.currentTimeMillis() - submittedMillis);
        }
    }

    @MasterOnly
    static class Feed implements SmartLifecycle {

        private final Journal journal;
        private final String node;
        private volatile boolean running;

        Feed(Journal journal, @Value("${ha.node.id}") String node) {
            this.journal = journal;
            this.node = node;
        }

        @Override
        public void start() {
            journal.add(Event.BEAN_STARTED, node);
            running = true;
        }

        @Override
        public void stop() {
            journal.add(Event.BEAN_STOPPED, node);
            running = false;
        }

        @Override
        public boolean isRunning() {
            return running;
        }
    }
}
