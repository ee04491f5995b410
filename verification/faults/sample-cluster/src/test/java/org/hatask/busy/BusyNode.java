package org.hatask.busy;

import java.time.Duration;
import java.util.stream.IntStream;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** An ordinary web application with a database, for the busy day test. A separate package avoids the sample's component scan. */
@SpringBootApplication
@EnableScheduling
public class BusyNode {

    /** Precedes the id of a durable task in the log line of each start. */
    public static final String STARTED = "Started task ";

    private static final Logger log = LoggerFactory.getLogger(BusyNode.class);

    public static void main(String[] args) {
        SpringApplication.run(BusyNode.class, args);
    }

    /** Each durable task logs its start, because a row would be lost with a rollback. */
    @Service
    public static class Jobs {

        private final JdbcTemplate jdbc;

        Jobs(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        @HaTask(name = "export", delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 5, delay = "100ms"))
        @Transactional
        public void export(int seconds) {
            work("export", seconds);
        }

        @HaTask(name = "confirm", delivery = Delivery.DURABLE)
        @Transactional
        public void confirm() {
            work("confirm", 0);
        }

        @HaTask(name = "remind", delivery = Delivery.DURABLE)
        public void remind(String text) {
            work("remind", 0);
        }

        @Scheduled(cron = "*/2 * * * * *")
        @HaTask(name = "tick")
        public void tick() {
            jdbc.update("INSERT INTO effect VALUES ('tick')");
        }

        @HaTask(role = Role.MASTER)
        public long epoch() {
            return TaskContext.current().epoch().orElseThrow();
        }

        private void work(String kind, int seconds) {
            log.info("{}{}", STARTED, TaskContext.current().taskId());
            jdbc.update("INSERT INTO effect VALUES (?)", kind);
            jdbc.execute("SELECT pg_sleep(" + seconds + ")");
        }
    }

    @RestController
    static class Shop {

        private final Jobs jobs;
        private final HaTasks tasks;
        private final JdbcTemplate jdbc;
        private final TransactionTemplate transaction;

        Shop(Jobs jobs, HaTasks tasks, JdbcTemplate jdbc, TransactionTemplate transaction) {
            this.jobs = jobs;
            this.tasks = tasks;
            this.jdbc = jdbc;
            this.transaction = transaction;
        }

        /** Returns the epoch of the master. */
        @PostMapping("/orders")
        long order() {
            transaction.executeWithoutResult(status -> {
                jdbc.update("INSERT INTO effect VALUES ('order')");
                jobs.confirm();
            });
            return jobs.epoch();
        }

        /** Holds a connection of the pool. */
        @PostMapping("/reports")
        void report(@RequestParam int seconds) {
            jdbc.execute("SELECT pg_sleep(" + seconds + ")");
        }

        @PostMapping("/exports")
        void export(@RequestParam int count, @RequestParam int seconds) {
            IntStream.range(0, count).forEach(i -> jobs.export(seconds));
        }

        /** Submits tasks that are due tomorrow. */
        @PostMapping("/reminders")
        void remind(@RequestParam int count, @RequestParam int characters) {
            String text = "x".repeat(characters);
            tasks.submitAll(IntStream.range(0, count)
                    .mapToObj(i -> tasks.prepare("remind", text).startAfter(Duration.ofDays(1)))
                    .toList());
        }
    }
}
