package com.example.minimal;

import java.time.Duration;
import java.time.LocalDate;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import javax.sql.DataSource;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.MasterOnly;
import org.hatask.Role;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Mono;

/** Runs one task of each kind and prints the results. Needs only the starter, and then runs until it is killed. */
@SpringBootConfiguration
@EnableAutoConfiguration
@EnableScheduling
public class MinimalApplication {

    public static final String FINISHED = "All tasks have finished. Port: ";

    private static final boolean HAS_SECURITY =
            ClassUtils.isPresent("org.springframework.security.core.Authentication", null);

    private static final CountDownLatch SCHEDULED = new CountDownLatch(1);
    private static final CountDownLatch POLLED = new CountDownLatch(1);

    public record Order(String item, List<LocalDate> days) {}

    public static class Desk {

        @HaTask
        public Order copy(Order order) {
            return order;
        }

        @HaTask(role = Role.MASTER)
        public Mono<String> user() {
            return Mono.just(HAS_SECURITY ? Login.name() : "none");
        }

        @HaTask
        public void refuse() {
            throw new IllegalArgumentException("sold out");
        }

        @HaTask
        @Scheduled(fixedDelay = 1000)
        public void tick() {
            SCHEDULED.countDown();
        }
    }

    @MasterOnly
    public static class Poller {

        @Scheduled(fixedDelay = 1000)
        public void poll() {
            POLLED.countDown();
        }
    }

    public static class Archive {

        /** The JVM ignores an annotation whose class is missing. */
        @Transactional
        @HaTask(delivery = Delivery.DURABLE)
        public CompletableFuture<String> store(Order order) {
            return CompletableFuture.completedFuture(order.item());
        }
    }

    /** Is loaded only with Spring Security. */
    private static final class Login {

        static void as(String name) {
            SecurityContextHolder.getContext()
                    .setAuthentication(UsernamePasswordAuthenticationToken.authenticated(name, null, List.of()));
        }

        static String name() {
            return SecurityContextHolder.getContext().getAuthentication().getName();
        }
    }

    /** Is loaded only with Spring JDBC. */
    private static final class Unpooled {

        static DataSource of(String url) {
            return new DriverManagerDataSource(url);
        }
    }

    @Bean
    Desk desk() {
        return new Desk();
    }

    @Bean
    Poller poller() {
        return new Poller();
    }

    @Bean
    @ConditionalOnProperty("ha.task-store.type")
    Archive archive() {
        return new Archive();
    }

    @Bean
    @ConditionalOnProperty("minimal.own-data-source")
    DataSource dataSource() {
        return Unpooled.of("jdbc:h2:mem:minimal;DB_CLOSE_DELAY=-1");
    }

    public static void main(String[] args) {
        try {
            runTasks(SpringApplication.run(MinimalApplication.class, args));
            System.in.read();
        } catch (Throwable e) {
            e.printStackTrace();
        }
        // The threads of a started application would keep the process alive.
        Runtime.getRuntime().halt(1);
    }

    private static void runTasks(ApplicationContext context) throws InterruptedException {
        if (HAS_SECURITY) {
            Login.as("anna");
        }
        Desk desk = context.getBean(Desk.class);
        Order order = new Order("tea", List.of(LocalDate.EPOCH));
        System.out.println("Copied: " + desk.copy(order).equals(order));
        System.out.println("User: " + desk.user().block());
        try {
            desk.refuse();
        } catch (IllegalArgumentException e) {
            System.out.println("Refused: " + e.getMessage());
        }
        context.getBeanProvider(Archive.class).ifAvailable(archive -> {
            System.out.println("Stored: " + archive.store(order).join());
            // Gives an operator a task to cancel.
            context.getBean(HaTasks.class)
                    .prepare(() -> archive.store(order))
                    .startAfter(Duration.ofDays(1))
                    .submit();
        });
        SCHEDULED.await();
        POLLED.await();
        System.out.println(FINISHED + context.getEnvironment().getProperty("local.server.port", "0") + ".");
    }
}
