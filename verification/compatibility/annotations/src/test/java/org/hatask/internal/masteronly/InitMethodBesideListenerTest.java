package org.hatask.internal.masteronly;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import jakarta.annotation.PostConstruct;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.kafka.annotation.KafkaListener;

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
    void anInitMethodIsRefusedOnlyWithoutAMessageListener(Class<?> type) {
        try (GenericApplicationContext context = new GenericApplicationContext()) {
            context.registerBean("consumer", type);
            context.refresh();

            Throwable refusal = catchThrowable(new IdleBeanCheck(context.getBeanFactory(), "consumer", type)::run);

            assertThat(refusal != null).as("%s", refusal).isEqualTo(type == WithoutListener.class);
        }
    }
}
