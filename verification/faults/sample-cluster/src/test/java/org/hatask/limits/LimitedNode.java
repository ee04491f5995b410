package org.hatask.limits;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.Limit;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.TaskKey;
import org.hatask.spi.JdbcFence;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** The application of the flow control test. A separate package keeps this class out of the sample's component scan. */
@SpringBootApplication
@EnableScheduling
public class LimitedNode {

    public static final int ERP_CONCURRENCY = 3;
    public static final int SYNCS_PER_SECOND = 2;
    public static final int ACCOUNTS = 6;

    public static void main(String[] args) {
        SpringApplication.run(LimitedNode.class, args);
    }

    /** Each attempt records its start and its end in the table {@code journal}. */
    @Service
    public static class Jobs {

        private final JdbcTemplate jdbc;
        private final JdbcFence fence;
        private final String node;

        Jobs(JdbcTemplate jdbc, JdbcFence fence, @Value("${ha.node.id}") String node) {
            this.jdbc = jdbc;
            this.fence = fence;
            this.node = node;
        }

        @HaTask(delivery = Delivery.DURABLE, limit = @Limit(name = "erp", concurrency = ERP_CONCURRENCY))
        public void export(int number, int millis) throws InterruptedException {
            work("erp", "export", number, millis);
        }

        @HaTask(delivery = Delivery.DURABLE, limit = @Limit(name = "erp", concurrency = ERP_CONCURRENCY))
        public void reconcile(@TaskKey String account, int number) throws InterruptedException {
            work("erp", account, number, 50);
        }

        @HaTask(delivery = Delivery.DURABLE, limit = @Limit(rate = SYNCS_PER_SECOND + "/1s", perKey = true))
        public void sync(@TaskKey String shop, int number) throws InterruptedException {
            work("sync", shop, number, 0);
        }

        @HaTask(
                delivery = Delivery.DURABLE,
                limit = @Limit(ordered = true),
                retry = @Retry(maxAttempts = 5, delay = "200ms"))
        public void apply(@TaskKey String account, int number) throws InterruptedException {
            work("apply", account, number, 50);
            if (number % 7 == 0 && TaskContext.current().attempt() == 1) {
                throw new IllegalStateException("The first attempt of every seventh event fails");
            }
        }

        /** The fence keeps the ledger in order even if a frozen node continues an old attempt. */
        @Transactional
        @HaTask(role = Role.MASTER, delivery = Delivery.DURABLE, limit = @Limit(ordered = true))
        public void post(@TaskKey String account, int number) throws InterruptedException {
            pause(50);
            fence.pass();
            jdbc.update("INSERT INTO ledger (account, number, node) VALUES (?, ?, ?)", account, number, node);
        }

        private void work(String kind, String key, int number, int millis) throws InterruptedException {
            String id =
                    TaskContext.current().taskId() + "/" + TaskContext.current().attempt();
            jdbc.update(
                    "INSERT INTO journal VALUES (?, ?, ?, ?, ?, ?, NULL)",
                    id,
                    kind,
                    key,
                    number,
                    node,
                    System.currentTimeMillis());
            try {
                pause(millis);
            } finally {
                jdbc.update("UPDATE journal SET ended = ? WHERE id = ?", System.currentTimeMillis(), id);
            }
        }

        private static void pause(int millis) throws InterruptedException {
            new CountDownLatch(1).await(millis, TimeUnit.MILLISECONDS);
        }
    }

    @RestController
    public static class Submitter {

        private final JdbcTemplate jdbc;
        private final Jobs jobs;

        Submitter(JdbcTemplate jdbc, Jobs jobs) {
            this.jdbc = jdbc;
            this.jobs = jobs;
        }

        /** Runs on every node. The lock on the account makes the numbers of the events follow the order of the commits. */
        @Scheduled(fixedDelay = 400)
        @Transactional
        public void submitEvent() throws InterruptedException {
            String account = "account-" + ThreadLocalRandom.current().nextInt(ACCOUNTS);
            if (jdbc.update("UPDATE account SET events = events + 1 WHERE name = ? AND active", account) == 1) {
                int number = jdbc.queryForObject("SELECT events FROM account WHERE name = ?", Integer.class, account);
                jobs.apply(account, number);
                jobs.post(account, number);
                jobs.reconcile(account, number);
            }
        }

        @PostMapping("/exports")
        @Transactional
        public void export(@RequestParam int first, @RequestParam int count, @RequestParam int millis)
                throws InterruptedException {
            for (int number = first; number < first + count; number++) {
                jobs.export(number, millis);
            }
        }

        @PostMapping("/syncs")
        @Transactional
        public void sync(@RequestParam String shop, @RequestParam int count) throws InterruptedException {
            for (int number = 1; number <= count; number++) {
                jobs.sync(shop, number);
            }
        }
    }
}
