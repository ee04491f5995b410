package org.hatask.internal.attempt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.TaskArgumentException;
import org.hatask.TaskResultException;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.link.protocol.CallBody;
import org.hatask.support.Fixtures;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.scheduling.annotation.Scheduled;

class TaskCodecTest {

    record Trade(String id, Instant at, List<Long> parts) {}

    record Note(Object attachment) {}

    static class Desk {
        @HaTask
        public Trade book(Trade trade, int count, Map<String, Trade> others, String nothing) {
            return trade;
        }

        @HaTask
        public Note note(Note note) {
            return note;
        }

        @HaTask
        public void nothing() {}

        @HaTask(delivery = Delivery.DURABLE)
        public CompletableFuture<Note> store(Note note) {
            return CompletableFuture.completedFuture(note);
        }

        @HaTask
        @Scheduled(cron = Scheduled.CRON_DISABLED)
        public Note report() {
            return new Note("");
        }
    }

    private final TaskCodec codec = new TaskCodec(1024 * 1024, List.of(), value -> false, List.of());
    private final TaskDefinition book = Tasks.of(Desk.class, "book");
    private final TaskDefinition note = Tasks.of(Desk.class, "note");
    private final TaskDefinition nothing = Tasks.of(Desk.class, "nothing");
    private final Trade trade = new Trade("a\"b€", Instant.parse("2026-02-03T04:05:06.123456789Z"), List.of(1L));

    @Test
    @Tag(Fixtures.TAG)
    void theCallsResultsAndErrorsOfEachVersionAreRead() throws Exception {
        Object[] arguments = {trade, 3, Map.of("x", trade), null};
        byte[] call = new CallBody("context", codec.writeArguments(book, arguments)).encode();
        Exception error = new IllegalStateException("closed");
        error.setStackTrace(new StackTraceElement[] {new StackTraceElement("Desk", "book", "Desk.java", 7)});

        byte[] signature = book.signature().text().getBytes(StandardCharsets.UTF_8);
        assertThat(Fixtures.ofEachVersion("wire/signature.txt", signature)).containsOnly(signature);
        for (byte[] body : Fixtures.ofEachVersion("wire/call.txt", call)) {
            assertThat(call).isEqualTo(body);
            assertThat(CallBody.decode(body).context()).isEqualTo("context");
            assertThat(codec.readArguments(book, CallBody.decode(body).arguments()))
                    .containsExactly(arguments);
        }
        for (byte[] json : Fixtures.ofEachVersion("wire/result.json", codec.writeResult(book, trade))) {
            assertThat(codec.readResult(book, json)).isEqualTo(trade);
            assertThat(codec.writeResult(book, trade)).isEqualTo(json);
        }
        for (byte[] json :
                Fixtures.ofEachVersion("wire/error.json", codec.writeError(book, Outcome.Failed.of(error)))) {
            assertThat(codec.writeError(book, Outcome.Failed.of(error))).isEqualTo(json);
            assertThat(codec.readError(book, json, "n1").error())
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessage("closed")
                    .hasStackTraceContaining("Desk.java:7");
        }
    }

    @Test
    void theCallerLearnsThatAFailureFollowsACommit() {
        Outcome.Failed failed = Outcome.Failed.of(new IllegalStateException("closed"));

        Outcome.Failed read = codec.readError(
                book, codec.writeError(book, new Outcome.Failed(failed.error(), failed.typeNames(), true)), "n1");

        assertThat(read.followsCommit()).isTrue();
        assertThat(read.typeNames()).isEqualTo(failed.typeNames());
        assertThat(codec.readError(book, codec.writeError(book, failed), "n1").followsCommit())
                .isFalse();
    }

    @Test
    @Tag(Fixtures.TAG)
    void theRawArraysOfEachVersionAreRead() throws Exception {
        int[] pixels = new Random(1).ints(33).toArray();
        Object[] arrays = {
            Arrays.copyOf(new byte[] {1, -2}, 33),
            Arrays.copyOf(new short[] {1, -2}, 33),
            pixels,
            Arrays.copyOf(new long[] {1, -2}, 33),
            new float[][] {Arrays.copyOf(new float[] {0.1f, Float.NaN}, 33)},
            Arrays.copyOf(new double[] {0.1, -0.0}, 33),
            pixels,
            "a".repeat(1024) + "\u00e4"
        };
        String current = HexFormat.of().formatHex(codec.writeResult(note, new Note(arrays)));

        for (byte[] hex : Fixtures.ofEachVersion("wire/arrays.hex", current.getBytes(StandardCharsets.UTF_8))) {
            assertThat(hex).asString(StandardCharsets.UTF_8).isEqualTo(current);
            byte[] message = HexFormat.of().parseHex(new String(hex, StandardCharsets.UTF_8));
            assertThat(((Note) codec.readResult(note, message)).attachment()).isEqualTo(arrays);
        }
    }

    @Test
    void valuesThatMayBeStoredStayText() {
        TaskDefinition store = Tasks.of(Desk.class, "store");
        Note bytes = new Note(new byte[33]);

        assertThat(List.of(
                        codec.writeArguments(store, new Object[] {bytes}),
                        codec.writeResult(store, bytes),
                        codec.writeResult(Tasks.of(Desk.class, "report"), bytes),
                        codec.writeCheckpoint(note, bytes),
                        codec.writeStep(note, Note.class, bytes)))
                .allSatisfy(json -> assertThat(json).asString().contains("[\"" + "A".repeat(44) + "\"]"));
    }

    @Test
    void rawArraysAreReadFromALinkAndNeverFromTheStore() {
        Note bytes = new Note(new byte[33]);
        byte[] arguments = codec.writeArguments(note, new Object[] {bytes});
        byte[] result = codec.writeResult(note, bytes);

        // The declaration does not matter, because another version may have written the value.
        for (TaskDefinition task : List.of(note, Tasks.of(Desk.class, "store"))) {
            assertThat(codec.readArguments(task, arguments)).hasSize(1);
            assertThat(codec.readResult(task, result)).isInstanceOf(Note.class);
            assertThatExceptionOfType(CodecException.class)
                    .isThrownBy(() -> codec.readStoredArguments(task, new String(arguments, StandardCharsets.UTF_8)))
                    .withMessageContaining("names an array that is not in the data");
            assertThatExceptionOfType(TaskResultException.class)
                    .isThrownBy(() -> codec.readStoredResult(task, new String(result, StandardCharsets.UTF_8)))
                    .withMessageContaining("names an array that is not in the data");
        }
    }

    @Test
    void argumentsArriveAsTheyWere() {
        byte[] json = codec.writeArguments(book, new Object[] {trade, 3, Map.of("x", trade), null});

        assertThat(codec.readArguments(book, json)).containsExactly(trade, 3, Map.of("x", trade), null);
    }

    @Test
    void declaredTypesAreNotWritten() {
        byte[] json = codec.writeArguments(book, new Object[] {new Trade("a", null, new ArrayList<>()), 3, null, "b"});

        assertThat(new String(json, StandardCharsets.UTF_8))
                .isEqualTo(
                        "{\"trade\":{\"id\":\"a\",\"at\":null,\"parts\":[]},\"count\":3,\"others\":null,\"nothing\":\"b\"}");
    }

    @Test
    void resultsArriveAsTheyWere() {
        assertThat(codec.readResult(book, codec.writeResult(book, trade))).isEqualTo(trade);
        assertThat(codec.readResult(book, codec.writeResult(book, null))).isNull();
        assertThat(codec.readResult(nothing, codec.writeResult(nothing, null))).isNull();
    }

    @Test
    void aNonSerializableArgumentIsRejectedWithTheNameOfTheField() {
        Object[] arguments = {new Note(List.of(new ByteArrayInputStream(new byte[0])))};

        assertThatExceptionOfType(TaskArgumentException.class)
                .isThrownBy(() -> codec.writeArguments(note, arguments))
                .withMessageContaining("bean.note was not started, because an argument cannot be serialized")
                .withMessageContaining("note.attachment[0] is a java.io.ByteArrayInputStream");
    }

    @Test
    void anArgumentThatIsTooLargeIsRefusedWithTheNameOfTheLimit() {
        Object[] arguments = {new Note("x".repeat(1024 * 1024))};

        assertThatExceptionOfType(TaskArgumentException.class)
                .isThrownBy(() -> codec.writeArguments(note, arguments))
                .withMessageContaining("ha.link.max-message-size");
    }

    @Test
    void aStoredValueThatIsLargerThanAMessageIsRefusedWithTheLimitOfTheStore() {
        TaskDefinition store = Tasks.of(Desk.class, "store");
        Note large = new Note("x".repeat(1024 * 1024));

        assertThat(List.<ThrowingCallable>of(
                        () -> codec.writeArguments(store, new Object[] {large}),
                        () -> codec.readResult(store, codec.writeResult(store, large)),
                        () -> codec.writeCheckpoint(store, large),
                        () -> codec.writeStep(store, Note.class, large)))
                .allSatisfy(write -> assertThatExceptionOfType(RuntimeException.class)
                        .isThrownBy(write)
                        .withMessageContaining("at most 262144 characters (ha.task-store.max-payload)")
                        .withMessageNotContaining("ha.link"));
    }

    @Test
    void theSizeOfAMessageDoesNotLimitAStoredValue() {
        TaskCodec withLargeStore = new TaskCodec(64 * 1024, 200_000, List.of(), value -> false, List.of());
        TaskDefinition store = Tasks.of(Desk.class, "store");
        Note large = new Note("€".repeat(199_000));

        String arguments =
                new String(withLargeStore.writeArguments(store, new Object[] {large}), StandardCharsets.UTF_8);
        String result = new String(withLargeStore.writeResult(store, large), StandardCharsets.UTF_8);
        byte[] checkpoint = withLargeStore.writeCheckpoint(store, large);

        assertThat(withLargeStore.readStoredArguments(store, arguments)).containsExactly(large);
        assertThat(withLargeStore.readStoredResult(store, result)).isEqualTo(large);
        assertThat(withLargeStore.readCheckpoint(store, checkpoint, Note.class)).isEqualTo(large);
    }

    @Test
    void theMessageSaysHowManyBytesFit() {
        TaskCodec withDefaultLimit = new TaskCodec(16 * 1024 * 1024, List.of(), value -> false, List.of());

        assertThatExceptionOfType(TaskArgumentException.class)
                .isThrownBy(() -> withDefaultLimit.writeArguments(note, new Object[] {new Note(new byte[16_761_000])}))
                .withMessageContaining("enough for a byte[] of 16760576 bytes");
        byte[] written = withDefaultLimit.writeArguments(note, new Object[] {new Note(new byte[16_760_576])});
        assertThat(withDefaultLimit.readArguments(note, written)).hasSize(1);
    }

    @Test
    void aNonSerializableResultIsLostWithAReason() {
        byte[] lost = codec.writeResult(note, new Note(new ByteArrayInputStream(new byte[0])));
        byte[] tooLarge = codec.writeResult(note, new Note("x".repeat(1024 * 1024)));

        assertThatExceptionOfType(TaskResultException.class)
                .isThrownBy(() -> codec.readResult(note, lost))
                .withMessageContaining("was executed and is not retried")
                .withMessageContaining("attachment is a java.io.ByteArrayInputStream");
        assertThatExceptionOfType(TaskResultException.class)
                .isThrownBy(() -> codec.readResult(note, tooLarge))
                .withMessageContaining("ha.link.max-message-size");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "[",
                "{}",
                "[]",
                "[null]",
                "[null,null,null,null]",
                "[null,3,null,null,1]",
                "[1,3,null,null]",
                "null"
            })
    void argumentsThatDoNotFitAreRefused(String json) {
        assertThatExceptionOfType(CodecException.class)
                .isThrownBy(() -> codec.readArguments(book, json.getBytes(StandardCharsets.UTF_8)))
                .withMessageContaining("book");
    }

    @Test
    void aCheckpointIsReadAsTheRequestedTypeOrRefused() {
        assertThat(codec.readCheckpoint(book, codec.writeCheckpoint(book, trade), Trade.class))
                .isEqualTo(trade);
        assertThat(codec.readCheckpoint(book, codec.writeCheckpoint(book, 7), Integer.class))
                .isEqualTo(7);
        assertThat((Object) codec.readCheckpoint(book, codec.writeCheckpoint(book, List.of(7L)), List.class))
                .isEqualTo(List.of(7L));
        assertThatExceptionOfType(CodecException.class)
                .isThrownBy(() -> codec.readCheckpoint(book, codec.writeCheckpoint(book, "x"), Trade.class));
    }

    @Test
    void onlyImmutableSerializableValuesAreShared() {
        assertThat(codec.isImmutable(null)).isTrue();
        assertThat(codec.isImmutable("text")).isTrue();
        assertThat(codec.isImmutable(Instant.MAX)).isTrue();
        assertThat(codec.isImmutable(new Note("x"))).isFalse();
        assertThat(codec.isImmutable(trade)).isFalse();
        assertThat(codec.isImmutable(new ArrayList<>())).isFalse();
        assertThat(codec.isImmutable("x".repeat(1024 * 1024))).isFalse();
    }
}
