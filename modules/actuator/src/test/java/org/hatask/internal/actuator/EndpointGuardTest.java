package org.hatask.internal.actuator;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.hatask.internal.actuator.EndpointGuard.Answer;
import org.hatask.internal.actuator.EndpointGuard.Request;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class EndpointGuardTest {

    private final EndpointGuard development = new EndpointGuard(true, Stream.empty());
    private final EndpointGuard production = new EndpointGuard(false, Stream.of("Node1.acme.example"));

    private static Request reading(String receivedAt, String host, String... headers) {
        return new Request(false, false, receivedAt, host, Stream.of(headers));
    }

    private static Request order(boolean loggedIn, String host) {
        return new Request(true, loggedIn, "10.0.0.1", host, Stream.empty());
    }

    @ParameterizedTest
    @CsvSource({
        "127.0.0.1, localhost:8080, ITS_OWN",
        "127.0.0.1, 127.0.0.1, ITS_OWN",
        "0:0:0:0:0:0:0:1, [::1]:8080, ITS_OWN",
        "10.0.0.1, 10.0.0.1:8080, NOT_FOUND",
        "10.0.0.1, localhost:8080, NOT_FOUND",
        "127.0.0.1, evil.example:8080, NOT_FOUND",
        "127.0.0.1, 10.0.0.1:8080, NOT_FOUND",
        "127.0.0.1, 127.0.0.1.evil.example, NOT_FOUND",
        ", localhost, NOT_FOUND"
    })
    void withTheDevelopmentServerOnlyThisMachineFindsIt(String receivedAt, String host, Answer answer) {
        assertThat(development.answer(reading(receivedAt, host, "Accept"))).isEqualTo(answer);
    }

    @ParameterizedTest
    @ValueSource(strings = {"X-Forwarded-For", "x-forwarded-host", "Forwarded", "Via"})
    void whatAProxyOnThisMachinePassesOnIsNotFromThisMachine(String header) {
        assertThat(development.answer(reading("127.0.0.1", "localhost", "Accept", header)))
                .isEqualTo(Answer.NOT_FOUND);
    }

    @Test
    void aPageUnderANameOfItsOwnGivesNoOrdersWhereNobodyLogsIn() {
        assertThat(production.answer(order(false, "evil.example:8080"))).isEqualTo(Answer.FORBIDDEN);
        assertThat(production.answer(order(false, null))).isEqualTo(Answer.FORBIDDEN);
        for (String host : new String[] {"10.0.0.1:8080", "localhost:8080", "node1.ACME.example"}) {
            assertThat(production.answer(order(false, host))).as(host).isEqualTo(Answer.ITS_OWN);
        }
    }

    @Test
    void whoIsLoggedInOrOnlyReadsMayComeByAnyName() {
        assertThat(production.answer(order(true, "public.example"))).isEqualTo(Answer.ITS_OWN);
        assertThat(production.answer(reading("10.0.0.1", "public.example", "X-Forwarded-For")))
                .isEqualTo(Answer.ITS_OWN);
    }
}
