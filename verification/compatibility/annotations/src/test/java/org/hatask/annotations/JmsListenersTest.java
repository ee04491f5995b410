package org.hatask.annotations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import jakarta.jms.ConnectionFactory;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadPoolExecutor;
import org.apache.activemq.artemis.core.config.impl.ConfigurationImpl;
import org.apache.activemq.artemis.core.server.embedded.EmbeddedActiveMQ;
import org.hatask.MasterOnly;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.Lifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Profile;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.jms.config.DefaultJmsListenerContainerFactory;
import org.springframework.jms.config.JmsListenerEndpointRegistry;
import org.springframework.jms.core.JmsTemplate;

@HaClusterTest(
        nodes = 0,
        classes = JmsListenersTest.Application.class,
        properties = MessageListenersContract.WITHOUT_JPA)
class JmsListenersTest extends MessageListenersContract {

    private static final EmbeddedActiveMQ BROKER = new EmbeddedActiveMQ();

    @Retention(RetentionPolicy.RUNTIME)
    @JmsListener(destination = "${prefix}composed")
    @interface Composed {}

    @MasterOnly
    static class Marked extends Receiver {

        @JmsListener(id = "orders", destination = "${prefix}orders")
        @JmsListener(id = "manual", destination = "${prefix}manual", containerFactory = "manual")
        @JmsListener(id = "pooled", destination = "${prefix}pooled", containerFactory = "pooled")
        void receive(String message) {
            record(message);
        }

        @Composed
        void composed(String message) {
            record(message);
        }
    }

    static class Open extends Receiver {

        @JmsListener(id = "open", destination = "${prefix}open")
        void receive(String message) {
            record(message);
        }
    }

    @MasterOnly
    @Profile("private")
    static class Hidden {

        @JmsListener(destination = "hidden")
        private void receive(String message) {}
    }

    @SpringBootConfiguration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import({Marked.class, Open.class, Hidden.class})
    static class Application {

        @Bean
        DefaultJmsListenerContainerFactory manual(ConnectionFactory connections) {
            DefaultJmsListenerContainerFactory factory = new DefaultJmsListenerContainerFactory();
            factory.setConnectionFactory(connections);
            factory.setAutoStartup(false);
            return factory;
        }

        /** The threads exist before any mastership. */
        @Bean(destroyMethod = "shutdownNow")
        ExecutorService pool() {
            ThreadPoolExecutor pool = (ThreadPoolExecutor) Executors.newFixedThreadPool(2);
            pool.prestartAllCoreThreads();
            return pool;
        }

        @Bean
        DefaultJmsListenerContainerFactory pooled(ConnectionFactory connections, ExecutorService pool) {
            DefaultJmsListenerContainerFactory factory = new DefaultJmsListenerContainerFactory();
            factory.setConnectionFactory(connections);
            factory.setTaskExecutor(pool);
            return factory;
        }
    }

    @BeforeAll
    static void startBroker() throws Exception {
        BROKER.setConfiguration(new ConfigurationImpl()
                        .setPersistenceEnabled(false)
                        .setSecurityEnabled(false)
                        .setJMXManagementEnabled(false)
                        .setMaxDiskUsage(-1)
                        .addAcceptorConfiguration("in-vm", "vm://44"))
                .start();
    }

    @AfterAll
    static void stopBroker() throws Exception {
        BROKER.stop();
    }

    @Test
    void aSlowListenerDoesNotKeepAnotherOneRunningAfterTheLeaseIsLost(HaTestCluster cluster) {
        HaTestNode node = add(cluster, "n1", new String[0]);
        send(node, "other-pooled", "slow");
        await().atMost(PATIENCE).until(() -> !receivers("slow").isEmpty());
        Lifecycle slow = container(node, "pooled");
        Lifecycle orders = container(node, "orders");
        try {
            cluster.cut("n1");
            await().atMost(PATIENCE).until(() -> !slow.isRunning());
            send(node, "other-orders", "last");
            send(node, "other-orders", "too late");

            await().atMost(PATIENCE).until(() -> !orders.isRunning());
            assertThat(receivers("too late")).isEmpty();
        } finally {
            RELEASE.release();
        }
    }

    @Test
    void aPrivateListenerIsRefusedAtStartup(HaTestCluster cluster) {
        assertThatThrownBy(() ->
                        cluster.add("n1", "prefix=", "spring.artemis.mode=native", "spring.profiles.active=private"))
                .hasStackTraceContaining("its listener method receive cannot be intercepted");
    }

    @Override
    List<String> brokerProperties() {
        return List.of(
                "spring.artemis.mode=native",
                "spring.artemis.broker-url=vm://44",
                "spring.jms.listener.receive-timeout=50ms");
    }

    @Override
    List<String> furtherQueues() {
        return List.of("composed", "pooled");
    }

    @Override
    void send(HaTestNode from, String queue, String message) {
        from.bean(JmsTemplate.class).convertAndSend(queue, message);
    }

    @Override
    Lifecycle container(HaTestNode node, String id) {
        return node.bean(JmsListenerEndpointRegistry.class).getListenerContainer(id);
    }
}
