package org.hatask.internal.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.lang.reflect.Field;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EventObject;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.internal.codec.format.UnknownField.Policy;
import org.hatask.internal.codec.format.ValueCodecException;
import org.jspecify.annotations.NonNull;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.NullUnmarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.util.unit.DataSize;

/** Reads values as the arguments of a task are read, each time without one field. */
@NullUnmarked
@SuppressWarnings({"unused", "UnusedVariable", "UnusedMethod"}) // The codec reads the fields and the constructors.
class MissingFieldsTest {

    private static final String REFUSED = "refused";

    static class Bean {
        int copies = 1;
        int count;
        String note;
        String kind = getClass().getName();
        Instant at = Instant.now();
        int sometimes;

        Bean() {
            if (ThreadLocalRandom.current().nextBoolean()) {
                sometimes = 1;
            }
        }
    }

    static class Configured {
        final List<String> trays = new ArrayList<>();
        int copies;
        int sides = 1;

        Configured() {
            configure(this);
        }

        static void configure(Configured job) {
            job.copies = 1;
            job.sides = 2;
        }
    }

    static class Event extends EventObject {
        int count;

        Event() {
            super("source");
        }
    }

    static class Base {
        String queue = "default";

        Base(String note) {
            Objects.requireNonNull(note);
        }
    }

    static class Immutable extends Base {
        final int copies;
        final String note;
        final String trimmed;
        final List<String> copied;
        final List<String> wrapped;
        final String mode = "A4";
        String overwritten = "A4";
        String none = null;
        String unassigned;

        Immutable(int copies, String note, List<String> tags) {
            super(note);
            this.copies = copies;
            this.note = note;
            this.trimmed = note == null ? null : note.trim();
            this.copied = List.copyOf(tags);
            this.wrapped = new ArrayList<>(tags);
            this.overwritten = note;
        }
    }

    /** Has the members that Lombok generates for {@code @Value @Builder}. */
    static final class Built {
        private final String note;
        private final String tray;
        private final String none;

        Built(String note, String tray, String none) {
            this.note = note;
            this.tray = tray;
            this.none = none;
        }

        Built(Built other) {
            this(other.note, other.tray, null);
        }

        private static String $default$tray() {
            return "A";
        }
    }

    static class Telescoping {
        final String tray;

        Telescoping(String document) {
            this(document, "A");
        }

        Telescoping(String document, String tray) {
            this.tray = tray;
        }
    }

    record Plain(int copies, Integer boxed, @NonNull String title, List<String> tags) {
        Plain {
            tags = tags == null ? List.of() : tags;
        }
    }

    @NullMarked
    static class Marked {
        record Inner(
                String title,
                @Nullable String note,
                String @Nullable [] names,
                @Nullable String[] parts) {}

        @NullUnmarked
        record Unmarked(String note) {}
    }

    static class Failure extends RuntimeException {
        final int code;
        final Plain detail;

        Failure(int code, Plain detail) {
            this.code = code;
            this.detail = detail;
        }
    }

    private final StateFormat format = new StateFormat(1024 * 1024, List.of());

    private StateFormat.Values values(Class<?> type) {
        return format.values(Map.of("value", type), getClass());
    }

    /** Returns what each field gets if it alone is missing from the state of the sample. */
    private Map<String, String> withoutEachField(Object sample) throws Exception {
        StateFormat.Values values = values(sample.getClass()).with(Policy.REFUSE);
        byte[] json = values.write(sample);
        return Stream.<Class<?>>iterate(sample.getClass(), type -> type.getClassLoader() != null, Class::getSuperclass)
                .flatMap(type -> Stream.of(type.getDeclaredFields()))
                .filter(field -> !field.isSynthetic())
                .collect(Collectors.toMap(Field::getName, field -> readWithout(values, json, field)));
    }

    private static String readWithout(StateFormat.Values values, byte[] json, Field field) {
        try {
            Object read = values.readMigrated(json, tree -> {
                ((Map<?, ?>) tree.get("value")).remove(field.getName());
                return tree;
            })[0];
            field.setAccessible(true);
            return String.valueOf(field.get(read));
        } catch (ValueCodecException e) {
            assertThat(e).hasMessage("value." + field.getName() + " is missing and has no constant initial value");
            return REFUSED;
        } catch (IllegalAccessException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void aFieldGetsOnlyTheConstantThatTheConstructorWithoutArgumentsLeaves() throws Exception {
        assertThat(withoutEachField(new Bean()))
                .isEqualTo(Map.of(
                        "copies",
                        "1",
                        "count",
                        "0",
                        "note",
                        "null",
                        "kind",
                        REFUSED,
                        "at",
                        REFUSED,
                        "sometimes",
                        REFUSED));
        assertThat(withoutEachField(new Configured()))
                .isEqualTo(Map.of("trays", "[]", "copies", REFUSED, "sides", REFUSED));
        assertThat(withoutEachField(new Event())).isEqualTo(Map.of("count", "0"));
    }

    @Test
    void withoutThatConstructorOnlyAReferenceWithoutAnInitializerMayBeMissing() throws Exception {
        Map<String, String> fields = withoutEachField(new Immutable(2, "a", List.of("b")));

        assertThat(fields.keySet().stream().filter(name -> fields.get(name).equals("null")))
                .containsExactlyInAnyOrder("note", "trimmed", "copied", "wrapped", "none", "unassigned");
        assertThat(fields.keySet().stream().filter(name -> fields.get(name).equals(REFUSED)))
                .containsExactlyInAnyOrder("copies", "mode", "overwritten", "queue");
    }

    @Test
    void theDefaultOfABuilderOrOfAnotherConstructorIsAnInitializer() throws Exception {
        assertThat(withoutEachField(new Built("a", "b", "c")))
                .isEqualTo(Map.of("note", "null", "tray", REFUSED, "none", "null"));
        assertThat(withoutEachField(new Telescoping("a"))).isEqualTo(Map.of("tray", REFUSED));
    }

    @Test
    void aComponentOfARecordMustBeNullable() throws Exception {
        assertThat(withoutEachField(new Plain(2, 3, "a", List.of("b"))))
                .isEqualTo(Map.of("copies", REFUSED, "boxed", "null", "title", REFUSED, "tags", "[]"));
        assertThat(withoutEachField(new Marked.Inner("a", "b", new String[0], new String[0])))
                .isEqualTo(Map.of("title", REFUSED, "note", "null", "names", "null", "parts", REFUSED));
        assertThat(withoutEachField(new Marked.Unmarked("a"))).isEqualTo(Map.of("note", "null"));
    }

    @Test
    void aDirectCallIsAsStrictAndAResultIsTolerant() throws Exception {
        byte[] json = "[{}]".getBytes(UTF_8);

        assertThatExceptionOfType(ValueCodecException.class)
                .isThrownBy(() -> values(Plain.class).with(Policy.DROP_IF_EMPTY).read(json, null));
        assertThat(values(Plain.class).read(json, null)).containsExactly(new Plain(0, null, null, null));
    }

    @Test
    void exceptionsAndTheClassesOfLibrariesAreTolerant() throws Exception {
        StateFormat.Values values = values(Failure.class).with(Policy.REFUSE);
        String failure = new String(values.write(new Failure(7, new Plain(2, 3, "a", null))), UTF_8);
        byte[] older =
                failure.replace("\"code\":7,", "").replace("\"copies\":2,", "").getBytes(UTF_8);

        assertThat((Failure) values.read(older, null)[0])
                .extracting(read -> read.code, read -> read.detail.copies())
                .containsExactly(0, 0);
        assertThat(values(DataSize.class).with(Policy.REFUSE).read("[{}]".getBytes(UTF_8), null))
                .containsExactly(DataSize.ofBytes(0));
    }
}
