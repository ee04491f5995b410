package org.hatask.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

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
            assertThat(pet.age).isZero();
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

    @Test
    void anUnknownEnumConstantIsReportedClearly() throws Exception {
        assertThat(read(NewSide.BUY, OldSide.class)).isEqualTo(OldSide.BUY);
        assertThatExceptionOfType(ValueCodecException.class)
                .isThrownBy(() -> read(NewSide.SELL, OldSide.class))
                .withMessageContaining("another version of the application");
    }
}
