package org.hatask.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.hatask.internal.codec.format.ValueCodecException;
import org.junit.jupiter.api.Test;
import org.springframework.core.ResolvableType;

/**
 * Checks that two versions of an application can read each other's values. Two classes simulate the versions; the test
 * swaps their names in the JSON.
 */
class VersionsTest {

    static class OldPet {
        String name = "Rex";
    }

    static class NewPet {
        String name = "Rex";
        int age = 3;
    }

    static class OldOwner {
        String name = "Ada";
        List<OldPet> pets = new ArrayList<>();
        Object last;
    }

    /** Has a new field before the existing fields. */
    static class NewOwner {
        List<Object> history = new ArrayList<>();
        NewPet favourite;
        String name = "Ada";
        List<NewPet> pets = new ArrayList<>();
        Object last;
    }

    record OldPoint(int x) {}

    record NewPoint(int x, int y, String label) {}

    enum OldSide {
        BUY
    }

    enum NewSide {
        BUY,
        SELL
    }

    record Labelled(int x, String label) {}

    record Renamed(int left) {}

    sealed interface Before<T> {
        record Paid<T>(T what) implements Before<T> {}
    }

    sealed interface After<T> {
        record Paid<T>(T what) implements After<T> {}

        record Refunded<T>(T what) implements After<T> {}
    }

    private final StateFormat format = new StateFormat(1024 * 1024, List.of());

    /** Writes a value with one version of a class and reads it with the other version. */
    private Object read(Object value, Class<?> as) throws ValueCodecException {
        byte[] json = format.values(Map.of("value", value.getClass()), VersionsTest.class)
                .write(value);
        String text = new String(json, StandardCharsets.UTF_8);
        String other = value.getClass().getSimpleName().startsWith("New")
                ? text.replace("$New", "$Old")
                : text.replace("$Old", "$New");
        return format.values(Map.of("value", as), VersionsTest.class)
                .read(other.getBytes(StandardCharsets.UTF_8), null)[0];
    }

    @Test
    void aFieldThatOnlyTheWriterHasIsSkipped() throws Exception {
        assertThat(read(new NewPet(), OldPet.class)).usingRecursiveComparison().isEqualTo(new OldPet());
        assertThat(read(new NewPoint(1, 2, "a"), OldPoint.class)).isEqualTo(new OldPoint(1));
    }

    @Test
    void aFieldThatTheWriterLacksGetsItsDefaultValue() throws Exception {
        assertThat((NewPet) read(new OldPet(), NewPet.class)).satisfies(pet -> {
            assertThat(pet.name).isEqualTo("Rex");
            assertThat(pet.age).isEqualTo(3);
        });
        assertThat(read(new OldPoint(1), NewPoint.class)).isEqualTo(new NewPoint(1, 0, null));
    }

    @Test
    void aReferenceIntoASkippedFieldIsResolved() throws Exception {
        NewOwner owner = new NewOwner();
        owner.favourite = new NewPet();
        NewPet second = new NewPet();
        second.name = "Tom";
        owner.history.add(Map.of("first", List.of(second)));
        owner.history.add(owner);
        owner.pets.add(owner.favourite);
        owner.pets.add(second);
        owner.last = second;

        OldOwner read = (OldOwner) read(owner, OldOwner.class);

        assertThat(read.pets).extracting(pet -> pet.name).containsExactly("Rex", "Tom");
        assertThat(read.last).isSameAs(read.pets.get(1));
        assertThat(read.name).isEqualTo("Ada");
    }

    private Object convert(Object value, Type from, Type to) throws ValueCodecException {
        byte[] json = format.values(Map.of("value", from), VersionsTest.class).write(value);
        return format.values(Map.of("value", to), VersionsTest.class).read(json, null)[0];
    }

    private void assertUnreadable(Object value, Type from, Type to, String message) {
        assertThatExceptionOfType(ValueCodecException.class)
                .isThrownBy(() -> convert(value, from, to))
                .withMessageContaining(message);
    }

    private static Type generic(Class<?> type, Class<?>... arguments) {
        return ResolvableType.forClassWithGenerics(type, arguments).getType();
    }

    @Test
    void aRenamedFieldIsUnreadable() {
        assertUnreadable(
                List.of(new OldPoint(1)),
                generic(List.class, OldPoint.class),
                generic(List.class, Renamed.class),
                "value[0].left is missing");
    }

    @Test
    void aRemovedFieldBesideANullFieldIsNoRename() throws Exception {
        assertThat(read(new NewPoint(1, 2, null), Labelled.class)).isEqualTo(new Labelled(1, null));
    }

    @Test
    void aSealedTypeAndItsTypeArgumentCanBeRenamed() throws Exception {
        assertThat(convert(
                        new Before.Paid<>(new OldPoint(1)),
                        generic(Before.class, OldPoint.class),
                        generic(After.class, Labelled.class)))
                .isEqualTo(new After.Paid<>(new Labelled(1, null)));
    }

    @Test
    void aNewSubtypeIsNotMistakenForOneWithTheSameFields() {
        assertUnreadable(new After.Refunded<>(1), After.class, Before.class, "Refunded, which is no subtype");
    }

    @Test
    void aNumberIsReadOnlyIfItKeepsItsDigits() throws Exception {
        assertThat(convert(7L, long.class, int.class)).isEqualTo(7);
        assertThat(convert(7, int.class, double.class)).isEqualTo(7.0);
        assertThat(convert(new BigDecimal("19.90"), BigDecimal.class, float.class))
                .isEqualTo(19.9f);
        assertUnreadable(1L << 40, long.class, int.class, "not a valid");
        assertUnreadable(1.5, double.class, long.class, "not a valid");
        assertUnreadable(Math.PI, double.class, float.class, "not a valid");
        assertUnreadable((1L << 53) + 1, long.class, double.class, "not a valid");
        assertUnreadable(1, int.class, boolean.class, "not a valid");
    }

    @Test
    void anotherContainerNeitherLosesNorGainsElements() throws Exception {
        List<Integer> twice = new ArrayList<>(List.of(1, 1));
        assertUnreadable(twice, List.class, Set.class, "would be lost");
        assertUnreadable(twice, List.class, Map.class, "not a valid");
        assertUnreadable(twice, List.class, Optional.class, "not a valid");
        assertUnreadable(new HashMap<>(Map.of(1, 2)), Map.class, List.class, "not a valid");
        assertUnreadable(new HashSet<>(Set.of(OldSide.BUY)), Set.class, EnumSet.class, "not a valid");
        assertThat(convert(new TreeSet<>(twice), TreeSet.class, Set.class)).isEqualTo(Set.of(1));
    }

    @Test
    void aMigrationMayRemoveTheFirstOccurrenceOfASharedObject() throws Exception {
        NewOwner owner = new NewOwner();
        owner.pets = List.of(new NewPet());
        owner.history.add(owner.pets.get(0));
        owner.last = owner;
        StateFormat.Values values = format.values(Map.of("value", NewOwner.class), VersionsTest.class);

        NewOwner read = (NewOwner) values.readMigrated(values.write(owner), tree -> {
            ((Map<?, ?>) tree.get("value")).remove("history");
            return tree;
        })[0];

        assertThat(read.pets).extracting(pet -> pet.name).containsExactly("Rex");
        assertThat(read.last).isSameAs(read);
    }

    @Test
    void anUnknownEnumConstantIsReportedClearly() throws Exception {
        assertThat(read(NewSide.BUY, OldSide.class)).isEqualTo(OldSide.BUY);
        assertThatExceptionOfType(ValueCodecException.class)
                .isThrownBy(() -> read(NewSide.SELL, OldSide.class))
                .withMessageContaining("another version of the application");
    }
}
