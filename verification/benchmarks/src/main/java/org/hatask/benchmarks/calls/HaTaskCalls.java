package org.hatask.benchmarks.calls;

import java.time.Duration;
import java.util.List;
import javax.sql.DataSource;
import org.hatask.HaCluster;
import org.hatask.HaTask;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.benchmarks.PostgreSql;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.stereotype.Component;

/** Calls a {@code @HaTask} method with all default features enabled. The calling node accepts no tasks. */
final class HaTaskCalls implements Contender {

    /** The system property with the address of a database that coordinates instead of ZooKeeper. */
    static final String DATABASE = "database";

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import(Desk.class)
    static class Application {

        @Bean
        @ConditionalOnProperty(DATABASE)
        DataSource dataSource() {
            return PostgreSql.pool(System.getProperty(DATABASE));
        }
    }

    @Component("desk")
    static class Desk {

        @Value("${index}")
        private int index;

        @HaTask(retry = @Retry(maxAttempts = 3))
        public String work(String text, int number) {
            return Contender.answer(text, number);
        }

        @HaTask(role = Role.MASTER, retry = @Retry(maxAttempts = 3))
        public int master() {
            return index;
        }

        @HaTask(retry = @Retry(maxAttempts = 3), slowAfter = "1m")
        public String rest(int millis) {
            return Contender.rest(millis);
        }
    }

    @Override
    public AutoCloseable serve(Place place) {
        return start(place);
    }

    @Override
    public Caller call(Place place) throws InterruptedException {
        ConfigurableApplicationContext context = start(place);
        HaCluster cluster = context.getBean(HaCluster.class);
        long end = System.nanoTime() + PATIENCE.toNanos();
        while (cluster.members().size() < place.ports().size()) {
            if (System.nanoTime() - end > 0) {
                throw new IllegalStateException("Members after " + PATIENCE + ": " + cluster.members());
            }
            Thread.sleep(10);
        }
        Desk desk = context.getBean(Desk.class);
        return new Caller() {
            @Override
            public String work(String text, int number) {
                return desk.work(text, number);
            }

            @Override
            public String rest(int millis) {
                return desk.rest(millis);
            }

            @Override
            public int master() {
                return desk.master();
            }

            @Override
            public void close() {
                context.close();
            }
        };
    }

    private static ConfigurableApplicationContext start(Place place) {
        return WebApplication.start(
                Application.class,
                place,
                List.of(
                        "index=" + place.index(),
                        "ha.node.id=node-" + place.index(),
                        "ha.node.accepts-tasks=" + !place.isCaller(),
                        System.getProperty(DATABASE) != null
                                ? "ha.coordination.type=jdbc"
                                : "ha.zookeeper.connect-string=127.0.0.1:" + place.zooKeeperPort()));
    }
}
