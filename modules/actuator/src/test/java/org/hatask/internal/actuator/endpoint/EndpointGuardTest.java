package org.hatask.internal.actuator.endpoint;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.hatask.internal.actuator.endpoint.EndpointGuard.AccessDecision;
import org.hatask.internal.actuator.endpoint.EndpointGuard.EndpointRequest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class EndpointGuardTest {

    private final EndpointGuard development = new EndpointGuard(true, false, Stream.empty());
    private final EndpointGuard production = new EndpointGuard(false, false, Stream.of("Node1.acme.example"));

    private static EndpointRequest reading(String receivedAt, String host, String... headers) {
        return new EndpointRequest(
                "/actuator/ha", false, false, "HTTP/1.1", receivedAt, "127.0.0.1", host, Stream.of(headers));
    }

    private static EndpointRequest command(boolean loggedIn, String host) {
        return new EndpointRequest(
                "/actuator/ha", true, loggedIn, "HTTP/1.1", "10.0.0.1", "10.0.0.2", host, Stream.empty());
    }

    @ParameterizedTest
    @CsvSource({
        "127.0.0.1, localhost:8080, ALLOW",
        "127.0.0.1, 127.0.0.1, ALLOW",
        "0:0:0:0:0:0:0:1, [::1]:8080, ALLOW",
        "10.0.0.1, 10.0.0.1:8080, NOT_FOUND",
        "10.0.0.1, localhost:8080, NOT_FOUND",
        "127.0.0.1, evil.example:8080, NOT_FOUND",
        "127.0.0.1, 10.0.0.1:8080, NOT_FOUND",
        "127.0.0.1, 127.0.0.1.evil.example, NOT_FOUND",
        ", localhost, NOT_FOUND"
    })
    void withTheDevelopmentServerTheEndpointAllowsOnlyLocalRequests(
            String receivedAt, String host, AccessDecision answer) {
        assertThat(development.decide(reading(receivedAt, host, "Accept"))).isEqualTo(answer);
    }

    @ParameterizedTest
    @ValueSource(strings = {"X-Forwarded-For", "x-forwarded-host", "X-Forwarded-Port", "Forwarded", "Via"})
    void aRequestForwardedByALocalProxyIsNotLocal(String header) {
        assertThat(development.decide(reading("127.0.0.1", "localhost", "Accept", header)))
                .isEqualTo(AccessDecision.NOT_FOUND);
    }

    @ParameterizedTest
    @CsvSource({
        "false, HTTP/1.1, 127.0.0.1, ALLOW",
        "false, HTTP/2.0, ::1, ALLOW",
        "false, HTTP/1.0, 127.0.0.1, NOT_FOUND",
        "false, HTTP/1.1, 203.0.113.9, NOT_FOUND",
        "true, HTTP/1.1, 127.0.0.1, NOT_FOUND"
    })
    void aRequestIsLocalOnlyIfNothingSuggestsAProxy(
            boolean hidesProxies, String protocol, String sentFrom, AccessDecision answer) {
        EndpointRequest request = new EndpointRequest(
                "/actuator/ha", false, false, protocol, "127.0.0.1", sentFrom, "localhost", Stream.of());

        assertThat(new EndpointGuard(true, hidesProxies, Stream.empty()).decide(request))
                .isEqualTo(answer);
    }

    @Test
    void anAnonymousCommandForAnUnknownHostIsForbidden() {
        assertThat(production.decide(command(false, "evil.example:8080"))).isEqualTo(AccessDecision.FORBIDDEN);
        assertThat(production.decide(command(false, null))).isEqualTo(AccessDecision.FORBIDDEN);
        for (String host : new String[] {"10.0.0.1:8080", "localhost:8080", "node1.ACME.example"}) {
            assertThat(production.decide(command(false, host))).as(host).isEqualTo(AccessDecision.ALLOW);
        }
    }

    @Test
    void authenticatedRequestsAndReadsMayUseAnyHost() {
        assertThat(production.decide(command(true, "public.example"))).isEqualTo(AccessDecision.ALLOW);
        assertThat(production.decide(reading("10.0.0.1", "public.example", "X-Forwarded-For")))
                .isEqualTo(AccessDecision.ALLOW);
    }
}
