package org.hatask.internal.attempt;

import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.code_intelligence.jazzer.junit.DictionaryEntries;
import com.code_intelligence.jazzer.junit.FuzzTest;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.hatask.HaTask;
import org.hatask.TaskArgumentException;
import org.hatask.TaskResultException;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.Tag;

/** Checks that arbitrary input is either deserialized to the declared types or rejected with the expected exception. */
@Tag("fuzz")
class ArgumentFuzz {

    enum Side {
        BUY,
        SELL
    }

    record Trade(String id, Side side, double price, Instant at, Optional<BigInteger> size, List<Trade> legs) {}

    static class Book {
        String name = "";
        Object any = "";
        Set<Book> others = Set.of();
        Trade[] trades = {};
        double[][] prices = {};
        float[] weights = {};
    }

    static class Desk {
        @HaTask
        public Trade book(Trade trade, int count, Map<Book, List<Long>> others, Book book) {
            return trade;
        }
    }

    private static final TaskCodec CODEC = new TaskCodec(1024 * 1024, List.of(), value -> false, List.of());
    private static final TaskDefinition BOOK = Tasks.of(Desk.class, "book");

    @DictionaryEntries({
        "{\"id\":\"a\",\"side\":\"BUY\",\"price\":1e3,\"at\":\"2026-01-01T00:00:00Z\",\"size\":[\"1\"],\"legs\":[]}",
        "[null,1,null,null]",
        "{\"count\":1,\"book\":",
        "{\".ref\":1}",
        "{\".ref\":3,\".type\":0}",
        "{\".type\":\"java.util.TreeMap\",\".value\":[null,",
        "{\".type\":\"java.util.LinkedHashSet\",\".value\":[",
        "\".type\":\"org.hatask.internal.attempt.ArgumentFuzz$Book\"",
        "\".type\":\"[[Ljava.lang.Object;\",\".value\":[",
        "\".type\":\"java.lang.Error\",\".with\":[\"m\"],\".cause\":{",
        "{\".doubles\":\"P/AAAAAAAAA=\"}",
        "{\".type\":\"[F\",\".floats\":\"P4AAAA==\"}",
        "{\".raw\":0}",
        "{\".type\":\"[B\",\".raw\":",
        "\"prices\":[",
        "\"weights\":",
        "\"any\":",
        "\"others\":[",
        "\"unknown\":{\"a\":[{"
    })
    @FuzzTest(maxDuration = "20s")
    void jsonIsUnderstoodOrRefused(byte[] input) {
        assertTimeoutPreemptively(Duration.ofSeconds(10), () -> process(input));
    }

    private static void process(byte[] input) {
        try {
            Object[] arguments = CODEC.readArguments(BOOK, input);
            if (arguments[0] != null && !(arguments[0] instanceof Trade)
                    || !(arguments[1] instanceof Integer)
                    || arguments[2] != null && !(arguments[2] instanceof Map)
                    || arguments[3] != null && !(arguments[3] instanceof Book)) {
                throw new AssertionError("another type than declared");
            }
            CODEC.readArguments(BOOK, CODEC.writeArguments(BOOK, arguments));
        } catch (CodecException | TaskArgumentException e) {
            checkMessage(e);
        }
        try {
            Object result = CODEC.readResult(BOOK, input);
            if (result != null && !(result instanceof Trade)) {
                throw new AssertionError("another type than declared");
            }
        } catch (TaskResultException e) {
            // The message for a lost result may have any content.
        }
        try {
            CODEC.readError(BOOK, input, "n2");
        } catch (CodecException e) {
            checkMessage(e);
        }
    }

    private static void checkMessage(Exception e) {
        if (e.getMessage().lines().count() != 1) {
            throw new AssertionError("a message of several lines", e);
        }
    }
}
