package org.hatask.integration.durable.client;

import static org.hatask.Delivery.DURABLE;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import javax.sql.DataSource;
import org.hatask.BatchResult;
import org.hatask.FailedTask;
import org.hatask.HaTask;
import org.hatask.ImportHaTasks;
import org.hatask.Limit;
import org.hatask.NodeLoss;
import org.hatask.Retry;
import org.hatask.TaskKey;
import org.hatask.integration.EngineAlone;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Profile;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

/** Defines an API and its worker. The profile of a node selects the application. */
@Configuration(proxyBeanMethods = false)
@EngineAlone
@EnableTransactionManagement
class Rendering {

    static final String API = "spring.profiles.active=api";
    static final String NEW_WORKER = "spring.profiles.active=new";
    static final String DEFAULT_HANDLER = "ha.durable.on-failure=alert";

    /** The starts of the worker's methods. */
    static final List<String> STARTS = new CopyOnWriteArrayList<>();

    static final List<List<Long>> BULK_RUNS = new CopyOnWriteArrayList<>();
    static final List<FailedTask> ALERTS = new CopyOnWriteArrayList<>();

    private static volatile CountDownLatch gate = new CountDownLatch(1);

    static void openGate() {
        gate.countDown();
    }

    static void reset() {
        openGate();
        gate = new CountDownLatch(1);
        STARTS.clear();
        BULK_RUNS.clear();
        ALERTS.clear();
    }

    @Bean
    JdbcTransactionManager transactionManager(DataSource dataSource) {
        return new JdbcTransactionManager(dataSource);
    }

    public interface Renderer {

        @HaTask(name = "pdf", delivery = DURABLE, retry = @Retry(maxAttempts = 2, delay = "1ms"), slots = 1)
        void pdf(String name);

        @HaTask(name = "title", delivery = DURABLE, retry = @Retry(maxAttempts = 1))
        CompletableFuture<String> title(String name);

        @HaTask(name = "hold", delivery = DURABLE, retry = @Retry)
        void hold(String name) throws InterruptedException;

        @HaTask(name = "once", delivery = DURABLE, onNodeLoss = NodeLoss.FAIL)
        void once(String name) throws InterruptedException;

        @HaTask(name = "limited", delivery = DURABLE, retry = @Retry, limit = @Limit(name = "cpu", concurrency = 2))
        void limited(String name) throws InterruptedException;

        @HaTask(name = "apply", delivery = DURABLE, retry = @Retry, limit = @Limit(ordered = true))
        void apply(@TaskKey String document, String change);

        @HaTask(name = "index", delivery = DURABLE, retry = @Retry, bulk = 100)
        void index(List<Long> ids);

        @HaTask(name = "zip", delivery = DURABLE, retry = @Retry)
        void zip(BatchResult pages);

        @HaTask(name = "reload", delivery = DURABLE, retry = @Retry)
        void reload() throws InterruptedException;
    }

    public record OldInvoice(String customer) {}

    public record NewInvoice(String customer, String language) {}

    public interface OldPrinter {

        @HaTask(name = "print", delivery = DURABLE, retry = @Retry)
        void print(OldInvoice invoice);
    }

    public interface NewPrinter {

        @HaTask(name = "print", delivery = DURABLE, retry = @Retry)
        void print(NewInvoice invoice);
    }

    @Configuration(proxyBeanMethods = false)
    @Profile("api")
    @ImportHaTasks({Renderer.class, NewPrinter.class})
    static class Api {}

    @Configuration(proxyBeanMethods = false)
    @Profile("!api")
    @EnableScheduling
    @Import({PdfRenderer.class, Maintenance.class})
    static class Worker {

        @Bean
        @Profile("!new")
        PrinterWithoutLanguage oldPrinter() {
            return new PrinterWithoutLanguage();
        }

        @Bean
        @Profile("new")
        PrinterWithLanguage newPrinter() {
            return new PrinterWithLanguage();
        }
    }

    static class PrinterWithoutLanguage implements OldPrinter {

        @Override
        public void print(OldInvoice invoice) {
            STARTS.add(invoice.customer());
        }
    }

    static class PrinterWithLanguage implements NewPrinter {

        @Override
        public void print(NewInvoice invoice) {
            STARTS.add(invoice.customer() + " in " + invoice.language());
        }
    }

    /** Has the tasks that the API does not import. */
    static class Maintenance {

        @HaTask(name = "alert", delivery = DURABLE)
        public void alert(FailedTask failed) {
            ALERTS.add(failed);
        }

        @HaTask(name = "cleanUp", delivery = DURABLE)
        @Scheduled(cron = "0 0 0 29 2 *")
        public void cleanUp() {}
    }

    static class PdfRenderer implements Renderer {

        private final JdbcTemplate jdbc;

        PdfRenderer(DataSource dataSource) {
            jdbc = new JdbcTemplate(dataSource);
        }

        @Override
        public void pdf(String name) {
            STARTS.add(name);
        }

        @Override
        public CompletableFuture<String> title(String name) {
            if (name.isEmpty()) {
                throw new IllegalArgumentException("no name");
            }
            return CompletableFuture.completedFuture("Title of " + name);
        }

        @Override
        public void hold(String name) throws InterruptedException {
            waitAtGate(name);
        }

        @Override
        public void once(String name) throws InterruptedException {
            waitAtGate(name);
        }

        @Override
        public void limited(String name) throws InterruptedException {
            waitAtGate(name);
        }

        @Override
        public void apply(String document, String change) {
            STARTS.add(change);
        }

        @Override
        public void index(List<Long> ids) {
            BULK_RUNS.add(List.copyOf(ids));
        }

        @Override
        public void zip(BatchResult pages) {
            STARTS.add("zip of " + pages.succeeded());
        }

        /** On MySQL, the statement commits the transaction. */
        @Override
        @Transactional
        public void reload() throws InterruptedException {
            jdbc.execute("TRUNCATE client_staging");
            waitAtGate("reload");
        }

        private static void waitAtGate(String name) throws InterruptedException {
            CountDownLatch own = gate;
            STARTS.add(name);
            own.await();
        }
    }
}
