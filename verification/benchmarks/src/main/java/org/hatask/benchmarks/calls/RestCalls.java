package org.hatask.benchmarks.calls;

import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;

/** A hand-written alternative: a controller, and a {@code RestClient} that calls the servers round robin. */
final class RestCalls implements CallContender {

    record WorkRequest(String text, int number) {}

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @Import(WorkController.class)
    static class Application {

        @Bean
        @LoadBalanced
        RestClient.Builder restClientBuilder() {
            return RestClient.builder();
        }
    }

    @RestController
    static class WorkController {

        @PostMapping("/work")
        String work(@RequestBody WorkRequest order) {
            return CallContender.execute(order.text(), order.number());
        }
    }

    @Override
    public AutoCloseable startServer(ProcessPosition position) {
        return start(position);
    }

    @Override
    public Caller startCaller(ProcessPosition position) {
        ConfigurableApplicationContext context = start(position);
        RestClient client =
                context.getBean(RestClient.Builder.class).baseUrl("http://desk").build();
        return new Caller() {
            @Override
            public String work(String text, int number) {
                return client.post()
                        .uri("/work")
                        .body(new WorkRequest(text, number))
                        .retrieve()
                        .body(String.class);
            }

            @Override
            public void close() {
                context.close();
            }
        };
    }

    private static ConfigurableApplicationContext start(ProcessPosition position) {
        Stream<String> servers = IntStream.range(0, position.serverPorts().size())
                .mapToObj(i -> "spring.cloud.discovery.client.simple.instances.desk[" + i + "].uri=http://127.0.0.1:"
                        + position.serverPorts().get(i));
        return WebApplication.start(
                Application.class,
                position,
                Stream.concat(Stream.of("ha.standalone=true"), servers).toList());
    }
}
