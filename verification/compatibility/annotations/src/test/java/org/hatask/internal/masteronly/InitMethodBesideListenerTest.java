package org.hatask.internal.masteronly;

import static org.assertj.core.api.Assertions.assertThat;

import jakarta.annotation.PostConstruct;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.kafka.annotation.KafkaListener;

@ExtendWith(OutputCaptureExtension.class)
class InitMethodBesideListenerTest {

    static class WithoutListener {
        @PostConstruct
        void prepare() {}
    }

    static class Jms extends WithoutListener {
        @JmsListener(destination = "orders")
        @JmsListener(destination = "returns")
        void receive(String message) {}
    }

    static class Rabbit extends WithoutListener {
        @RabbitListener(queues = "orders")
        void receive(String message) {}
    }

    @KafkaListener(topics = "orders")
    static class Kafka extends WithoutListener {}

    @ParameterizedTest
    @ValueSource(classes = {WithoutListener.class, Jms.class, Rabbit.class, Kafka.class})
    void anInitMethodCausesAWarningOnlyWithoutAMessageListener(Class<?> type, CapturedOutput output) {
        MasterOnlyValidator.warnIfIneffective("consumer", type, new RootBeanDefinition(type));

        assertThat(output.getAll().contains("has an init method")).isEqualTo(type == WithoutListener.class);
    }
}
