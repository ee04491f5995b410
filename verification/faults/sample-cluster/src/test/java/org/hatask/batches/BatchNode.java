package org.hatask.batches;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.hatask.BatchResult;
import org.hatask.Delivery;
import org.hatask.FailedTask;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.TaskContext;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** The application of the batch test. A separate package keeps this class out of the sample's component scan. */
@SpringBootApplication
public class BatchNode {

    /** The number of the child that fails in every job. */
    public static final int FAILING_PART = 3;

    /** The places at which the tasks of a job write to the table {@code journal}. */
    public enum Step {
        MIDDLE_OF_PARENT,
        END_OF_PARENT,
        PART,
        FAILURE_HANDLER,
        THEN
    }

    public static void main(String[] args) {
        SpringApplication.run(BatchNode.class, args);
    }

    @Service
    public static class Jobs {

        private final JdbcTemplate jdbc;
        private final HaTasks tasks;
        private final String node;

        Jobs(JdbcTemplate jdbc, HaTasks tasks, @Value("${ha.node.id}") String node) {
            this.jdbc = jdbc;
            this.tasks = tasks;
            this.node = node;
        }

        @HaTask(name = "split", delivery = Delivery.DURABLE, then = "close", timeout = "10m")
        public void split(String job, int parts) {
            for (int number = 1; number <= parts; number++) {
                tasks.submit("part", job, number);
                if (number == parts - parts / 4) {
                    reach(job, Step.MIDDLE_OF_PARENT, 1);
                }
            }
            reach(job, Step.END_OF_PARENT, 1);
        }

        @HaTask(name = "part", delivery = Delivery.DURABLE, onFailure = "alert", timeout = "10m")
        public CompletableFuture<Share> part(String job, int number) {
            reach(job, Step.PART, number);
            if (number == FAILING_PART) {
                throw new IllegalStateException("One part of every job fails");
            }
            return CompletableFuture.completedFuture(new Share(job, number));
        }

        @HaTask(name = "alert", delivery = Delivery.DURABLE)
        public void alert(FailedTask failed) {
            reach((String) failed.arguments().get(0), Step.FAILURE_HANDLER, 1);
        }

        @HaTask(name = "close", delivery = Delivery.DURABLE, timeout = "10m")
        public void close(BatchResult batch) {
            String job = batch.results(Share.class).findFirst().orElseThrow().job();
            reach(job, Step.THEN, 1);
            jdbc.update(
                    "INSERT INTO totals VALUES (?, ?, ?, ?)",
                    job,
                    batch.succeeded(),
                    batch.failed(),
                    batch.results(Share.class).mapToLong(Share::number).sum());
        }

        /** Records the step, and makes number 1 wait while the table {@code gate} has a row for the step and this node. */
        private void reach(String job, Step step, int number) {
            jdbc.update(
                    "INSERT INTO journal VALUES (?, ?, ?, ?, ?)",
                    job,
                    step.name(),
                    number,
                    node,
                    TaskContext.current().taskId());
            String gates = "SELECT COUNT(*) FROM gate WHERE job = ? AND step = ? AND node = ?";
            while (number == 1 && jdbc.queryForObject(gates, Integer.class, job, step.name(), node) > 0) {
                try {
                    new CountDownLatch(1).await(100, TimeUnit.MILLISECONDS);
                } catch (InterruptedException e) {
                    // Ignored, so that a node that wakes up continues its outdated attempts to their end.
                }
            }
        }
    }

    /** The result of a part. */
    public record Share(String job, int number) {}

    @RestController
    public static class Submitter {

        private final Jobs jobs;
        private final HaTasks tasks;

        Submitter(Jobs jobs, HaTasks tasks) {
            this.jobs = jobs;
            this.tasks = tasks;
        }

        @PostMapping("/split")
        public void split(@RequestParam String job, @RequestParam int parts) {
            jobs.split(job, parts);
        }

        @PostMapping("/batch")
        @Transactional
        public void batch(@RequestParam String job, @RequestParam int parts) {
            tasks.batch("close", () -> {
                for (int number = 1; number <= parts; number++) {
                    jobs.part(job, number);
                }
            });
        }
    }
}
