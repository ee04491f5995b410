package org.hatask.annotations;

import java.util.List;
import java.util.Map;
import org.hatask.MasterOnly;
import org.hatask.support.Proof;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.Lifecycle;
import org.springframework.context.annotation.Import;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.kafka.test.EmbeddedKafkaBroker;
import org.springframework.kafka.test.EmbeddedKafkaKraftBroker;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.scheduling.annotation.EnableScheduling;

@Proof
@HaClusterTest(
        nodes = 0,
        classes = KafkaListenersTest.Application.class,
        properties = {MessageListenersContract.WITHOUT_JPA, "spring.artemis.mode=native"})
class KafkaListenersTest extends MessageListenersContract {

    private static EmbeddedKafkaBroker broker;

    @MasterOnly
    static class Marked extends Receiver {

        @KafkaListener(id = "orders", topics = "${prefix}orders", groupId = "${prefix}orders")
        @KafkaListener(id = "manual", topics = "${prefix}manual", groupId = "${prefix}manual", autoStartup = "false")
        void receive(String message) {
            record(message);
        }

        @RetryableTopic(attempts = "2")
        @KafkaListener(topics = "${prefix}retried", groupId = "${prefix}retried")
        void retried(String message, @Header(KafkaHeaders.RECEIVED_TOPIC) String topic) {
            if (topic.endsWith("retried")) {
                throw new IllegalStateException("first attempt");
            }
            record(message);
        }
    }

    @MasterOnly
    @KafkaListener(topics = "#{__listener.topic}", groupId = "#{__listener.topic}")
    public static class Handlers extends Receiver {

        @Value("${prefix}handlers")
        private String topic;

        public String getTopic() {
            return topic;
        }

        @KafkaHandler
        void text(String message) {
            record(message);
        }
    }

    static class Open extends Receiver {

        @KafkaListener(id = "open", topics = "${prefix}open", groupId = "${prefix}open")
        void receive(String message) {
            record(message);
        }
    }

    @SpringBootConfiguration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableScheduling
    @Import({Marked.class, Handlers.class, Open.class})
    static class Application {}

    @BeforeAll
    static void startBroker() {
        broker = new EmbeddedKafkaKraftBroker(1, 1)
                .brokerProperties(Map.of("group.initial.rebalance.delay.ms", "0", "offsets.topic.num.partitions", "1"));
        broker.afterPropertiesSet();
    }

    @AfterAll
    static void stopBroker() {
        broker.destroy();
    }

    @Override
    List<String> brokerProperties() {
        return List.of(
                "spring.kafka.bootstrap-servers=" + broker.getBrokersAsString(),
                "spring.kafka.consumer.auto-offset-reset=earliest",
                "logging.level.org.apache.kafka=warn",
                "logging.level.kafka=warn");
    }

    @Override
    List<String> furtherQueues() {
        return List.of("handlers", "retried");
    }

    @Override
    @SuppressWarnings("unchecked")
    void send(HaTestNode from, String queue, String message) {
        from.bean(KafkaTemplate.class).send(queue, message).join();
    }

    @Override
    Lifecycle container(HaTestNode node, String id) {
        return node.bean(KafkaListenerEndpointRegistry.class).getListenerContainer(id);
    }
}
