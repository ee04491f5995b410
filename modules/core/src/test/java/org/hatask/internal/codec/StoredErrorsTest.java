package org.hatask.internal.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.RemoteTaskException;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.Test;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.web.client.HttpClientErrorException;
import org.springframework.web.server.ResponseStatusException;

/** Tests that the fields of a library's exception are not stored. All secrets contain the word {@code hush}. */
class StoredErrorsTest {

    static class Desk {
        @HaTask(delivery = Delivery.DURABLE)
        public void storeError(Throwable error) {}
    }

    static class PaymentRefused extends HttpClientErrorException {
        final long order;

        PaymentRefused(long order) {
            super(HttpStatus.FORBIDDEN, "Forbidden", cookie(), null, UTF_8);
            this.order = order;
        }
    }

    private static final TaskDefinition TASK = Tasks.of(Desk.class, "storeError");

    @Test
    void causesAndSuppressedExceptionsLoseTheirFields() {
        Exception error = new IllegalStateException("outer", upstreamError());
        error.addSuppressed(upstreamError());

        Throwable stored = store(error);

        assertThat(List.of(stored.getCause(), stored.getSuppressed()[0]))
                .allSatisfy(each -> assertThat(each)
                        .isInstanceOf(HttpClientErrorException.class)
                        .hasMessage("403 Forbidden"));
    }

    @Test
    void aSubclassInTheApplicationKeepsOnlyItsOwnFields() {
        assertThat(store(new PaymentRefused(7)))
                .isInstanceOfSatisfying(
                        PaymentRefused.class, stored -> assertThat(stored.order).isEqualTo(7));
    }

    @Test
    void anExceptionWhoseMessageNeedsItsFieldsIsReplaced() {
        Exception error = new ResponseStatusException(HttpStatus.NOT_FOUND, "no such order", upstreamError());

        assertThat(store(error))
                .isInstanceOf(RemoteTaskException.class)
                .hasMessageEndingWith(error.toString())
                .hasCauseInstanceOf(HttpClientErrorException.class)
                .satisfies(stored ->
                        assertThat(stored.getStackTrace()[0]).hasToString("node n2//" + error.getStackTrace()[0]));
    }

    @Test
    void everySampleKeepsItsClassNameAndMessage() {
        assertThat(SampleExceptions.all())
                .allSatisfy(error -> assertThat(store(error).toString()).endsWith(error.toString()));
    }

    @Test
    void anExceptionAsADurableArgumentLosesItsFields() {
        assertThat(Tasks.CODEC.writeArguments(TASK, new Object[] {upstreamError()}))
                .asString(UTF_8)
                .contains("403 Forbidden")
                .doesNotContain("hush");
    }

    private static Exception upstreamError() {
        return new HttpClientErrorException(HttpStatus.FORBIDDEN, "Forbidden", cookie(), null, UTF_8);
    }

    private static HttpHeaders cookie() {
        HttpHeaders headers = new HttpHeaders();
        headers.add(HttpHeaders.SET_COOKIE, "session=hush");
        return headers;
    }

    private static Throwable store(Throwable error) {
        byte[] json = Tasks.CODEC.writeErrorForStore(TASK, Outcome.Failed.of(error));
        assertThat(json).asString(UTF_8).doesNotContain("hush");
        return Tasks.CODEC.readError(TASK, json, "n2").error();
    }
}
