package org.hatask;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.WebApplicationType;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.web.filter.ForwardedHeaderFilter;

/** Who reads the endpoint of an application that sets nothing, and who gives orders to one that has no login. */
@Timeout(180)
class EndpointOfDevelopersTest {

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    static class Application {}

    /** With the filter that reads the headers of proxies, and hides them from all behind it. */
    @Configuration(proxyBeanMethods = false)
    static class BehindProxy extends Application {

        @Bean
        @SuppressWarnings("removal") // From Spring 7.2 on; applications have it.
        ForwardedHeaderFilter forwardedHeaders() {
            return new ForwardedHeaderFilter();
        }
    }

    @TempDir
    Path directory;

    private ConfigurableApplicationContext start(WebApplicationType type, String... properties) throws Exception {
        return start(Application.class, type, properties);
    }

    private ConfigurableApplicationContext start(Class<?> application, WebApplicationType type, String... properties)
            throws Exception {
        return TestNodes.application(application)
                .web(type)
                .properties(
                        "ha.zookeeper.embedded.port="
                                + TestZooKeeper.freePorts(1).get(0),
                        "ha.zookeeper.embedded.data-dir=" + directory)
                .properties(properties)
                .run();
    }

    /** The status of the answer; the JDK's client would not send a foreign {@code Host}. */
    private static String ask(ConfigurableApplicationContext node, String method, String path, String... headers)
            throws IOException {
        return send(node, method + " " + path + " HTTP/1.1", headers);
    }

    private static String send(ConfigurableApplicationContext node, String firstLine, String... headers)
            throws IOException {
        int port = node.getEnvironment().getRequiredProperty("local.server.port", Integer.class);
        String body = firstLine.startsWith("POST") ? "{\"action\": \"drain\", \"node\": \"nobody\"}" : "";
        String request = firstLine + "\r\nConnection: close\r\nContent-Type: application/json\r\n" + "Content-Length: "
                + body.length() + "\r\n" + String.join("\r\n", headers) + "\r\n\r\n" + body;
        try (Socket socket = new Socket(InetAddress.getByName("127.0.0.1"), port)) {
            socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
            String answer = new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            return answer.split(" ")[1];
        }
    }

    @ParameterizedTest
    @EnumSource(
            value = WebApplicationType.class,
            names = {"SERVLET", "REACTIVE"})
    void withTheDevelopmentServerItIsThereForThisMachineAlone(WebApplicationType type) throws Exception {
        try (ConfigurableApplicationContext node = start(type)) {
            assertThat(ask(node, "GET", "/actuator/ha", "Host: localhost")).isEqualTo("200");
            assertThat(ask(node, "GET", "/actuator/ha/node", "Host: 127.0.0.1:8080"))
                    .isEqualTo("200");

            String unexposed = ask(node, "GET", "/actuator/env", "Host: localhost");
            for (String path :
                    new String[] {"/actuator/ha", "/actuator/ha/node", "/actuator/%68a", "/actuator/ha;x=y"}) {
                assertThat(ask(node, "GET", path, "Host: localhost", "X-Forwarded-For: 127.0.0.1"))
                        .as(path)
                        .isEqualTo(unexposed);
                assertThat(ask(node, "GET", path, "Host: evil.example"))
                        .as(path)
                        .isEqualTo(unexposed);
            }
            assertThat(ask(node, "GET", "/actuator/health", "Host: evil.example", "X-Forwarded-For: 10.0.0.9"))
                    .isNotEqualTo(unexposed);
        }
    }

    @Test
    void aProxyOnThisMachineLetsNobodyIn() throws Exception {
        try (ConfigurableApplicationContext node = start(BehindProxy.class, WebApplicationType.SERVLET)) {
            assertThat(ask(node, "GET", "/actuator/ha", "Host: localhost")).isEqualTo("200");
            assertThat(ask(node, "GET", "/actuator/ha", "Host: localhost", "X-Forwarded-For: 203.0.113.9"))
                    .isEqualTo("404");
            // HAProxy passes on the name that was called.
            assertThat(ask(node, "GET", "/actuator/ha", "Host: 203.0.113.5")).isEqualTo("404");
            // nginx with nothing but proxy_pass.
            assertThat(send(node, "GET /actuator/ha HTTP/1.0", "Host: 127.0.0.1"))
                    .isEqualTo("404");
        }
    }

    @Test
    void aPageThatReboundItsNameGivesNoOrders() throws Exception {
        try (ConfigurableApplicationContext node = start(
                WebApplicationType.SERVLET,
                "management.endpoints.web.exposure.include=ha",
                "management.endpoint.ha.access=unrestricted",
                "ha.election.wait=100ms")) {
            assertThat(ask(node, "POST", "/actuator/ha", "Host: evil.example", "X-Forwarded-Host: localhost"))
                    .isEqualTo("403");
            assertThat(ask(node, "GET", "/actuator/ha", "Host: anybody.example"))
                    .isEqualTo("200");
            assertThat(ask(node, "POST", "/actuator/ha", "Host: localhost:8080"))
                    .isNotEqualTo("403");
        }
    }
}
