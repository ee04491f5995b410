package org.hatask.internal.attempt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import kotlin.collections.CollectionsKt;
import kotlin.collections.MapsKt;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.hatask.HaTask;
import org.hatask.TaskResultException;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Tasks;
import org.hatask.spi.TaskMigration;
import org.jspecify.annotations.NonNull;
import org.jspecify.annotations.NullUnmarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Writes values for one declaration of a task and reads them for another, as the store and a direct call do. */
class ChangedValuesTest {

    record Price(long cents) {}

    record Cost(long cents) {}

    record Amount(long value) {}

    record Street(String street) {}

    record Address(String street, @Nullable String city) {}

    record Letter(String city, Street to) {}

    record Parcel(Address to) {}

    record Extended(String street, Object extra) {}

    static class Versions {
        @HaTask
        public void extended(Extended to) {}

        @HaTask
        public void plain(Street to) {}

        @HaTask
        public void move(long from, long to) {}

        @HaTask
        public void swapped(long to, long from) {}

        @HaTask
        public void renamed(long source, long target) {}

        @HaTask
        public void noted(@Nullable String note, long from, long to) {}

        @HaTask
        public void optional(long from, long to, Optional<String> note) {}

        @HaTask
        public void flagged(long from, long to, boolean urgent) {}

        @HaTask
        public void shifted(long to, @Nullable Long fee) {}

        @HaTask
        public Price order(double price, List<String> tags) {
            return null;
        }

        @HaTask
        public Amount exactOrder(BigDecimal price, Set<String> tags) {
            return null;
        }

        @HaTask
        public void any(Object value) {}

        @HaTask
        public void mail(String email) {}

        @HaTask
        public void tenantMail(@Nullable String tenant, @Nullable String address) {}

        @HaTask
        public void countedMail(String address, @Nullable Integer copies) {}

        @HaTask
        public void renamedAndNoted(long source, long target, @Nullable String note) {}

        @HaTask
        public void letter(Letter item) {}

        @HaTask
        public void parcel(Parcel item) {}

        @HaTask
        public void street(Street to, @Nullable String city) {}

        @HaTask
        public void required(long from, long to, String note) {}

        @HaTask
        @NullUnmarked
        public void unmarked(long from, long to, String note) {}

        @HaTask
        @NullUnmarked
        public void declared(long from, long to, @NonNull String note) {}

        @HaTask
        public void tour(List<Object> stops) {}
    }

    private final List<TaskMigration> migrations = new ArrayList<>();
    private final TaskCodec codec = new TaskCodec(1024 * 1024, List.of(), value -> false, migrations);

    @Test
    void parametersAreMatchedByNameAndThenByPosition() {
        assertThat(call("move", "swapped", 1L, 2L)).containsExactly(2L, 1L);
        assertThat(call("move", "renamed", 1L, 2L)).containsExactly(1L, 2L);
    }

    @Test
    void aRenamedArgumentMustNotFitANewParameterToo() {
        assertThat(call("mail", "countedMail", "a@b")).containsExactly("a@b", null);
        assertThat(call("move", "renamedAndNoted", 1L, 2L)).containsExactly(1L, 2L, null);
        assertThat(read("tenantMail", "{'email':null}")).containsExactly(null, null);
        assertThat(read("tenantMail", "{'tenant':'a'}")).containsExactly("a", null);
        assertThat(read("tenantMail", "['a']")).containsExactly("a", null);
        assertUnreadable(() -> call("mail", "tenantMail", "s3cret"), "fits both tenant and address");

        migrate(stored -> stored.put("address", stored.remove("email")));
        assertThat(call("mail", "tenantMail", "a@b")).containsExactly(null, "a@b");
    }

    @Test
    void aFieldThatMovedToAnotherObjectIsUnreadable() {
        assertUnreadable(() -> call("letter", "parcel", new Letter("s3cret", new Street("a"))), "city is missing");
        assertUnreadable(() -> call("parcel", "letter", new Parcel(new Address("a", "s3cret"))), "city is missing");
    }

    @Test
    void aFieldThatMovedToAParameterNeedsAMigration() {
        String json = "{'to':{'street':'a','city':'Rome'}}";
        assertUnreadable(() -> read("street", json), "city is missing");

        migrate(stored -> stored.put("city", fields(stored.get("to")).remove("city")));
        assertThat(read("street", json)).containsExactly(new Street("a"), "Rome");
    }

    @Test
    void aDroppedFieldIsNoMoveIfItIsNullOrHasAnotherName() {
        Parcel parcel = new Parcel(new Address("a", null));

        assertThat(call("letter", "parcel", new Letter(null, new Street("a")))).containsExactly(parcel);
        assertThat(read("parcel", "{'item':{'weight':0,'to':{'street':'a'}}}")).containsExactly(parcel);
    }

    @Test
    void anUnknownFieldIsUnreadableUnlessItIsNull() {
        assertUnreadable(
                () -> readStored("plain", "{'to':{'street':'a','city':'s3cret'}}"), "the field city is not declared");
        assertThat(readStored("plain", "{'to':{'street':'a','city':null}}")).containsExactly(new Street("a"));
    }

    @Test
    void theMessageHasTheLineThatRemovesTheField() {
        String street = Street.class.getName();
        String json =
                "{'stops':{'.type':'java.util.ArrayList','.value':[{'.type':'%s','street':'a','city':'s3cret'},{'.type':'%s','street':'b','city':'Rome'}]}}"
                        .formatted(street, Address.class.getName());

        assertUnreadable(() -> readStored("tour", json), """
                bean: if (task.equals("bean.tour")) { if (stored.get("stops") instanceof List<?> v1) for (Object e1 : v1) \
                if (e1 instanceof Map<?, ?> v2 && "%s".equals(v2.get(".type"))) v2.remove("city"); }""".formatted(street));

        migrate(stored -> {
            if (stored.get("stops") instanceof List<?> v1)
                for (Object e1 : v1)
                    if (e1 instanceof Map<?, ?> v2 && street.equals(v2.get(".type"))) v2.remove("city");
        });
        assertThat(readStored("tour", json)).containsExactly(List.of(new Street("a"), new Address("b", "Rome")));
    }

    @Test
    void aForgedNameIsNotPrinted() {
        assertUnreadable(
                () -> readStored("plain", "{'to':{'street':'a','\\');s3cret(':1}}"), "a field is not declared");
    }

    @Test
    void onlyADirectCallDropsZeroFalseAndEmpty() {
        for (Object empty : List.of(
                0,
                0L,
                0.0,
                false,
                "",
                '\0',
                new BigDecimal("0.00"),
                Optional.empty(),
                new int[0],
                new ArrayList<>(),
                List.of(),
                Map.of(),
                new TreeSet<>(),
                EnumSet.noneOf(DayOfWeek.class),
                Collections.emptyMap(),
                Collections.emptySortedSet(),
                CollectionsKt.emptyList(),
                MapsKt.emptyMap())) {
            String json =
                    new String(codec.writeArguments(task("extended"), new Object[] {new Extended("a", empty)}), UTF_8);

            assertThat(read("plain", json)).as(json).containsExactly(new Street("a"));
            assertUnreadable(() -> readStored("plain", json), "the field extra");
        }
        assertThat(read("plain", "{'to':{'first':[],'street':'a','shared':{'.ref':2}}}"))
                .containsExactly(new Street("a"));
        for (Object value : List.of(
                1,
                0.5,
                true,
                " ",
                Optional.of(0),
                new int[100],
                List.of(0),
                List.of(List.of()),
                Map.of("", 0),
                new TreeSet<>(Set.of(0)),
                EnumSet.of(DayOfWeek.MONDAY),
                Collections.singleton(0),
                DayOfWeek.MONDAY,
                new Price(0))) {
            assertUnreadable(() -> call("extended", "plain", new Extended("a", value)), "the field extra");
        }
    }

    @Test
    void aMigrationRemovesAFieldButAnUnrelatedChangeDoesNot() {
        String json = "{'to':{'street':'a','city':'s3cret'}}";
        migrate(stored -> fields(stored.get("to")).put("street", "b"));
        assertUnreadable(() -> readStored("plain", json), "the field city");

        migrate(stored -> fields(stored.get("to")).remove("city"));
        assertThat(readStored("plain", json)).containsExactly(new Street("b"));
    }

    @Test
    void aMigrationMustRemoveTheOldNameOfAField() {
        String json = "{'to':{'road':'a'}}";
        migrate(stored ->
                fields(stored.get("to")).put("street", fields(stored.get("to")).get("road")));

        assertUnreadable(() -> readStored("plain", json), "the field road");

        migrate(stored -> fields(stored.get("to")).remove("road"));
        assertThat(readStored("plain", json)).containsExactly(new Street("a"));
    }

    @Test
    void aResultMayHaveAnUnknownField() {
        assertThat(codec.readStoredResult(task("order"), "[{\"cents\":1,\"tax\":2}]"))
                .isEqualTo(new Price(1));
    }

    @Test
    void aNewParameterMustAcceptNull() {
        assertThat(call("move", "noted", 1L, 2L)).containsExactly(null, 1L, 2L);
        assertThat(call("move", "optional", 1L, 2L)).containsExactly(1L, 2L, Optional.empty());
        assertThat(call("move", "unmarked", 1L, 2L)).containsExactly(1L, 2L, null);
        assertUnreadable(() -> call("move", "flagged", 1L, 2L), "urgent is missing");
        assertUnreadable(() -> call("move", "declared", 1L, 2L), "note is missing");
        // The package of this test is @NullMarked.
        assertUnreadable(() -> call("move", "required", 1L, 2L), "note is missing");
    }

    @Test
    void aNewRequiredFieldNeedsAMigrationExceptInAResult() {
        byte[] saved = "[{}]".getBytes(UTF_8);
        assertUnreadable(() -> readStored("plain", "{'to':{}}"), "to.street is missing");
        assertUnreadable(() -> read("plain", "{'to':{}}"), "to.street is missing");
        assertUnreadable(() -> codec.readCheckpoint(task("move"), saved, Price.class), "checkpoint.cents is missing");
        assertUnreadable(() -> codec.readSaved(task("move"), "charge", saved, Price.class), "charge.cents is missing");
        assertThat(codec.readStoredResult(task("order"), "[{}]")).isEqualTo(new Price(0));

        migrate(stored -> fields(stored.get("charge")).putIfAbsent("cents", 1));
        assertThat(codec.readSaved(task("move"), "charge", saved, Price.class)).isEqualTo(new Price(1));
    }

    @Test
    void anArgumentIsDroppedOnlyIfItIsNull() {
        assertThat(call("noted", "move", null, 1L, 2L)).containsExactly(1L, 2L);
        assertUnreadable(() -> call("noted", "move", "s3cret", 1L, 2L), "note is not declared");
        assertUnreadable(() -> call("move", "shifted", 1L, 2L), "from is not declared");
    }

    @Test
    void argumentsWithoutNamesAreMatchedByPosition() {
        assertThat(read("shifted", "[1]")).containsExactly(1L, null);
        assertUnreadable(() -> read("move", "[1,2,null]"), "value 3 is not declared");

        migrate(stored -> stored.remove("arg0"));
        assertThat(read("move", "[1,2,3]")).containsExactly(2L, 3L);
    }

    @Test
    void aCheckpointIsReadAsTheRequestedClass() {
        byte[] json = codec.writeCheckpoint(task("move"), new Price(1999));
        byte[] moved = new String(json, UTF_8).replace("org.hatask", "com.gone").getBytes(UTF_8);

        assertThat(codec.readCheckpoint(task("move"), json, Cost.class)).isEqualTo(new Cost(1999));
        assertThat(codec.readCheckpoint(task("move"), moved, Cost.class)).isEqualTo(new Cost(1999));
        assertUnreadable(() -> codec.readCheckpoint(task("move"), json, Amount.class), "checkpoint.value");
    }

    @Test
    void migrationsConvertTypesOneAfterAnother() {
        assertUnreadable(() -> call("order", "exactOrder", 19.99, List.of("a")), "price is not a valid");
        migrate(stored -> stored.put("price", BigDecimal.valueOf((Double) stored.get("price"))));
        assertUnreadable(() -> call("order", "exactOrder", 19.99, List.of("a")), "tags is not a valid");
        migrate(stored -> stored.put("tags", new LinkedHashSet<>((List<?>) stored.get("tags"))));

        for (List<String> tags :
                List.of(List.of("a", "a"), new ArrayList<>(List.of("a")), Collections.singletonList("a"))) {
            assertThat(call("order", "exactOrder", 19.99, tags)).containsExactly(new BigDecimal("19.99"), Set.of("a"));
        }
        assertThat(call("order", "exactOrder", 19.99, CollectionsKt.emptyList()))
                .endsWith(Set.of());
    }

    @Test
    void resultsAndCheckpointsAreMigrated() {
        byte[] result = codec.writeResult(task("order"), new Price(1999));
        byte[] checkpoint = codec.writeCheckpoint(task("order"), new Price(7));
        assertThatExceptionOfType(TaskResultException.class)
                .isThrownBy(() -> codec.readResult(task("exactOrder"), result))
                .withCauseInstanceOf(CodecException.class);

        migrations.add((task, kind, stored) -> {
            assertThat(task).isEqualTo("bean.exactOrder");
            String key = kind == TaskMigration.Kind.RESULT ? "result" : "checkpoint";
            return Map.of(key, Map.of("value", ((Map<?, ?>) stored.get(key)).get("cents")));
        });

        assertThat(codec.readResult(task("exactOrder"), result)).isEqualTo(new Amount(1999));
        assertThat(codec.readCheckpoint(task("exactOrder"), checkpoint, Amount.class))
                .isEqualTo(new Amount(7));
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void aFailingMigrationAffectsOnlyUnreadableValues(CapturedOutput log) {
        migrate(stored -> {
            throw new IllegalStateException("s3cret");
        });

        assertThat(call("move", "move", 1L, 2L)).containsExactly(1L, 2L);
        assertUnreadable(() -> call("move", "flagged", 1L, 2L), "threw java.lang.IllegalStateException");
        assertThat(log).contains("IllegalStateException: s3cret", "TaskCodec.migrate(");
    }

    @Test
    void aMigrationCanNameOnlyAllowedClasses() {
        String json = "{'value':{'.type':'com.gone.Price','cents':1}}";
        assertUnreadable(() -> read("any", json), "value has the class com.gone.Price");

        migrate(stored -> stored.put("value", Map.of("cents", 1, ".type", Price.class.getName())));
        assertThat(read("any", json)).containsExactly(new Price(1));

        migrate(stored -> stored.put("value", Map.of(".type", "org.springframework.util.StopWatch")));
        assertUnreadable(() -> read("any", json), "not allowed");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "7", "{'other':1,'more':", "[{'.ref':9}]", "[{'.type':'org.springframework.util.StopWatch'}]"
            })
    void corruptArgumentsStayUnreadableAfterAMigration(String json) {
        migrate(stored -> {});

        assertUnreadable(() -> read("any", json), "bean.any");
    }

    private void migrate(Consumer<Map<String, Object>> edit) {
        migrations.add((task, kind, stored) -> {
            edit.accept(stored);
            return stored;
        });
    }

    private Object[] call(String writer, String reader, Object... arguments) {
        return codec.readArguments(task(reader), codec.writeArguments(task(writer), arguments));
    }

    private Object[] read(String reader, String json) {
        return codec.readArguments(task(reader), json.replace('\'', '"').getBytes(UTF_8));
    }

    private Object[] readStored(String task, String json) {
        return codec.readStoredArguments(task(task), json.replace('\'', '"'));
    }

    @SuppressWarnings("unchecked")
    private static Map<String, Object> fields(Object node) {
        return (Map<String, Object>) node;
    }

    private static TaskDefinition task(String name) {
        return Tasks.of(Versions.class, name);
    }

    private static void assertUnreadable(ThrowingCallable read, String reason) {
        assertThatExceptionOfType(CodecException.class)
                .isThrownBy(read)
                .withMessageContainingAll(reason, "TaskMigration")
                .withMessageNotContaining("s3cret");
    }
}
