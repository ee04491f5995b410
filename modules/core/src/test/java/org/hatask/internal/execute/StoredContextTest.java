package org.hatask.internal.execute;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.Map;
import org.hatask.internal.attempt.Trace;
import org.junit.jupiter.api.Test;

class StoredContextTest {

    @Test
    void headersThatAreTooLongOrInvalidAreNotStored() {
        Map<String, String> headers = new LinkedHashMap<>();
        headers.put("baggage", "b".repeat(StoredContext.MAX_TRACE_LENGTH - 20));
        headers.put("tenant", "a\nforged: b");
        headers.put("traceparent", "00-1-2-01");

        StoredContext read = StoredContext.parse(new StoredContext("\tann", Trace.of(headers)).text());

        assertThat(read.values()).isEqualTo("\tann");
        assertThat(read.trace().headers()).isEqualTo(Map.of("traceparent", "00-1-2-01"));
    }

    @Test
    void storedHeadersThatAreTooLongOrInvalidAreDropped() {
        assertThat(headersOf("\n\n: x\nno separator\nbell: \u0007\nb3: a: b")).isEqualTo(Map.of("b3", "a: b"));
        assertThat(headersOf("\nb3: " + "a".repeat(StoredContext.MAX_TRACE_LENGTH)))
                .isEmpty();
    }

    @Test
    void theStampIsNoHeaderAndLeavesRoomForTheHeaders() {
        Map<String, String> headers = Map.of("b3", "1", "baggage", "b".repeat(StoredContext.MAX_TRACE_LENGTH - 20));

        String text = StoredContext.stamp(new StoredContext("\tann", Trace.of(headers)).text());

        assertThat(text).endsWith("\nversion=");
        assertThat(StoredContext.parse(text).values()).isEqualTo("\tann");
        assertThat(headersOf(text)).isEqualTo(Map.of("b3", "1"));
    }

    @Test
    void theLongestHeadersThatAreStoredAreReadBesideTheStamp() {
        for (int length = StoredContext.MAX_TRACE_LENGTH - 30; length < StoredContext.MAX_TRACE_LENGTH; length++) {
            Map<String, String> headers = Map.of("b3", "1", "baggage", "b".repeat(length));

            assertThat(headersOf(StoredContext.stamp(new StoredContext("", Trace.of(headers)).text())))
                    .containsKey("b3");
        }
    }

    private static Map<String, String> headersOf(String text) {
        return StoredContext.parse(text).trace().headers();
    }
}
