package org.hatask.annotations;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.qpid.server.SystemLauncher;
import org.apache.qpid.server.SystemLauncherListener;
import org.apache.qpid.server.model.Broker;
import org.apache.qpid.server.model.Port;
import org.apache.qpid.server.model.SystemConfig;
import org.hatask.MasterOnly;
import org.hatask.support.Proof;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestNode;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.amqp.rabbit.annotation.Queue;
import org.springframework.amqp.rabbit.annotation.RabbitHandler;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.rabbit.listener.RabbitListenerEndpointRegistry;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.Lifecycle;
import org.springframework.context.annotation.Import;

/** The broker is Qpid Broker-J, which implements RabbitMQ's protocol, AMQP 0-9-1. */
@Proof
@HaClusterTest(
        nodes = 0,
        classes = RabbitListenersTest.Application.class,
        properties = {MessageListenersContract.WITHOUT_JPA, "spring.artemis.mode=native"})
class RabbitListenersTest extends MessageListenersContract {

    private static SystemLauncher broker;
    private static SystemConfig<?> system;

    @MasterOnly
    static class Marked extends Receiver {

        @RabbitListener(id = "orders", queuesToDeclare = @Queue("${prefix}orders"))
        @RabbitListener(id = "manual", queuesToDeclare = @Queue("${prefix}manual"), autoStartup = "false")
        void receive(String message) {
            record(message);
        }
    }

    @MasterOnly
    @RabbitListener(queuesToDeclare = @Queue("${prefix}handlers"))
    static class Handlers extends Receiver {

        @RabbitHandler
        void text(String message) {
            record(message);
        }
    }

    static class Open extends Receiver {

        @RabbitListener(id = "open", queuesToDeclare = @Queue("${prefix}open"))
        void receive(String message) {
            record(message);
        }
    }

    @SpringBootConfiguration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import({Marked.class, Handlers.class, Open.class})
    static class Application {}

    @BeforeAll
    static void startBroker(@TempDir Path directory) throws Exception {
        Path configuration = Files.writeString(directory.resolve("broker.json"), """
                {"name": "test", "modelVersion": "9.0",
                 "authenticationproviders": [{"name": "plain", "type": "Plain", "secureOnlyMechanisms": [],
                     "users": [{"name": "guest", "password": "guest", "type": "managed"}]}],
                 "ports": [{"name": "amqp", "port": 0, "bindingAddress": "127.0.0.1", "authenticationProvider": "plain",
                     "virtualhostaliases": [{"name": "default", "type": "defaultAlias"}]}],
                 "virtualhostnodes": [{"name": "default", "type": "Memory", "defaultVirtualHostNode": true,
                     "virtualHostInitialConfiguration": "{\\"type\\": \\"Memory\\"}"}]}""");
        broker = new SystemLauncher(new SystemLauncherListener.DefaultSystemLauncherListener() {
            @Override
            public void onContainerResolve(SystemConfig<?> resolved) {
                system = resolved;
            }
        });
        broker.startup(Map.of(
                "type",
                "Memory",
                "initialConfigurationLocation",
                configuration.toUri().toString(),
                "startupLoggedToSystemOut",
                false,
                "context",
                Map.of("qpid.work_dir", directory.toString())));
    }

    @AfterAll
    static void stopBroker() {
        broker.shutdown();
    }

    @Override
    List<String> brokerProperties() {
        Port<?> port = ((Broker<?>) system.getContainer()).getPorts().iterator().next();
        return List.of("spring.rabbitmq.addresses=127.0.0.1:" + port.getBoundPort());
    }

    @Override
    boolean interruptsAfterShutdownTimeout() {
        return true;
    }

    @Override
    List<String> furtherQueues() {
        return List.of("handlers");
    }

    @Override
    void send(HaTestNode from, String queue, String message) {
        from.bean(RabbitTemplate.class).convertAndSend(queue, message);
    }

    @Override
    Lifecycle container(HaTestNode node, String id) {
        return node.bean(RabbitListenerEndpointRegistry.class).getListenerContainer(id);
    }
}
