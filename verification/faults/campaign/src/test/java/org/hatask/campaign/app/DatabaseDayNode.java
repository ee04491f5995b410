package org.hatask.campaign.app;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Limit;
import org.hatask.NodeLoss;
import org.hatask.TaskKey;
import org.hatask.campaign.check.LedgerAudit.Kind;
import org.hatask.support.Polling;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.web.servlet.function.RouterFunction;
import org.springframework.web.servlet.function.RouterFunctions;
import org.springframework.web.servlet.function.ServerResponse;

/** A node of the database day, with the campaign's ledger and journal, and with tasks that run until the test ends them. */
@EnableAutoConfiguration
@EnableConfigurationProperties(NodeSettings.class)
@Import({Ledger.class, Journal.class, EventLog.class, DatabaseDayNode.LongTasks.class})
public class DatabaseDayNode {

    public static void main(String[] args) {
        SpringApplication.run(DatabaseDayNode.class, args);
    }

    @Bean
    RouterFunction<ServerResponse> routes(Ledger ledger, HaTasks tasks) {
        return RouterFunctions.route()
                .POST("/open/{account}/{kind}", request -> {
                    ledger.open(request.pathVariable("account"), Kind.valueOf(request.pathVariable("kind")));
                    return ServerResponse.ok().build();
                })
                .POST("/submit/{task}/{gate}/{delay}", request -> {
                    String id = tasks.prepare(request.pathVariable("task"), request.pathVariable("gate"))
                            .startAfter(Duration.parse(request.pathVariable("delay")))
                            .submit()
                            .id();
                    return ServerResponse.ok().body(id);
                })
                .build();
    }

    /** Each task records steps until the file with the name of its gate exists. No task declares a retry. */
    static class LongTasks {

        private final EventLog events;
        private final JdbcTemplate jdbc;
        private final Path gates;

        LongTasks(EventLog events, JdbcTemplate jdbc, NodeSettings settings) {
            this.events = events;
            this.jdbc = jdbc;
            gates = settings.events();
        }

        @HaTask(name = "plain", delivery = Delivery.DURABLE)
        public void plain(String gate) throws InterruptedException {
            work(gate, LongTasks::compute);
        }

        @HaTask(name = "ordered", delivery = Delivery.DURABLE, limit = @Limit(ordered = true))
        public void ordered(@TaskKey String gate) throws InterruptedException {
            work(gate, LongTasks::compute);
        }

        @HaTask(name = "once", delivery = Delivery.DURABLE, onNodeLoss = NodeLoss.FAIL)
        public void once(String gate) throws InterruptedException {
            work(gate, LongTasks::compute);
        }

        @HaTask(name = "query", delivery = Delivery.DURABLE)
        public void query(String gate) throws InterruptedException {
            work(gate, () -> jdbc.execute("SELECT pg_sleep(0.5)"));
        }

        private void work(String gate, Runnable step) throws InterruptedException {
            UUID attempt = UUID.randomUUID();
            while (!Files.exists(gates.resolve(gate))) {
                events.record(gate, attempt);
                step.run();
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
            }
        }

        private static void compute() {
            Polling.pause(Duration.ofMillis(100));
        }
    }
}
