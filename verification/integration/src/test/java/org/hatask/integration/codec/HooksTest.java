package org.hatask.integration.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.Multimap;
import com.google.common.collect.Range;
import jakarta.persistence.Entity;
import java.io.Externalizable;
import java.io.IOException;
import java.io.InvalidObjectException;
import java.io.NotSerializableException;
import java.io.ObjectInput;
import java.io.ObjectInputStream;
import java.io.ObjectOutput;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.hatask.internal.codec.StateFormat;
import org.hatask.internal.codec.format.ValueCodecException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.http.MediaType;

/** A value with the hooks of Java serialization arrives right, or is refused when it is written. */
@SuppressWarnings({"UnusedMethod", "UnusedVariable", "BanSerializableRead"}) // The codec uses the hooks and fields.
class HooksTest {

    private final StateFormat format = new StateFormat(1024 * 1024, List.of());

    record Rule(Range<Integer> range, Range<Integer> again, Map<Range<Integer>, String> names) {
        Rule {
            assertThat(range.hasUpperBound()).isFalse();
        }
    }

    @Test
    void readResolveRunsBeforeAConstructorOrAMapGetsTheValue() throws Exception {
        Range<Integer> range = Range.atLeast(100);
        Rule rule = new Rule(range, range, new HashMap<>(Map.of(Range.atMost(5), "few")));

        assertThat(copy(rule)).isEqualTo(rule);
    }

    static final class Unit implements Serializable {
        static final Unit EURO = new Unit();
        final Node details = cycle();

        private Object readResolve() {
            return EURO;
        }
    }

    record Level(int number) {
        static final Level LOWEST = new Level(0);

        private Object readResolve() {
            return number == 0 ? LOWEST : this;
        }
    }

    static final class Proxied implements Serializable {
        static final Proxied NONE = new Proxied("");
        final String name;
        int uses;

        Proxied(String name) {
            this.name = name;
        }

        private Object writeReplace() {
            return new Proxy(name);
        }

        private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
            in.defaultReadObject();
            throw new InvalidObjectException("Use the proxy");
        }

        record Proxy(String name) implements Serializable {
            private Object readResolve() {
                return name.isEmpty() ? NONE : new Proxied(name);
            }
        }
    }

    static List<Object> constants() {
        return List.of(Unit.EURO, Level.LOWEST, Proxied.NONE);
    }

    @ParameterizedTest
    @MethodSource("constants")
    void aConstantArrivesAsTheConstantAtEachReference(Object constant) throws Exception {
        assertThat(copy(new Object[] {constant, constant}))
                .allSatisfy(each -> assertThat(each).isSameAs(constant));
    }

    @Test
    void aValueWithAProxyKeepsAllItsFields() throws Exception {
        Proxied value = new Proxied("a");
        value.uses = 3;

        assertThat(copy(value)).usingRecursiveComparison().isEqualTo(value);
    }

    static class Interned implements Serializable {
        Object holder;

        Object readResolve() {
            return new Interned();
        }
    }

    @Test
    void aReplacementIsRefusedIfACycleRefersToTheOriginal() {
        Interned value = new Interned();
        value.holder = List.of(value);

        assertRefused(Interned.class, value, "readResolve", "cycle", "transient");
    }

    static class Special extends Interned {}

    @Test
    void aReplacementIsRefusedIfItIsNotOfTheDeclaredType() {
        assertRefused(Special.class, new Special(), "readResolve", "supertype");
    }

    @Test
    void theReadObjectOfASuperclassRuns() throws Exception {
        assertThat(copy(MediaType.parseMediaType("text/plain;charset=utf-8")).getCharset())
                .isEqualTo(UTF_8);
    }

    /** Computes its path from its parent, whose name is read after the children. */
    static final class Node implements Serializable {
        final Set<Node> children = new HashSet<>();
        Node parent;
        String name;
        transient String path;

        Node(Node parent, String name) {
            this.parent = parent;
            this.name = name;
            this.path = computePath();
        }

        private String computePath() {
            return parent == null ? name : parent.name + "/" + name;
        }

        private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
            in.defaultReadObject();
            path = computePath();
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Node that && name.equals(that.name);
        }

        @Override
        public int hashCode() {
            return Objects.hashCode(path);
        }
    }

    private static Node cycle() {
        Node root = new Node(null, "root");
        root.children.add(new Node(root, "child"));
        return root;
    }

    @Test
    void inACycleTheHooksRunWhenAllFieldsAreSetAndASetFindsItsElements() throws Exception {
        Node copy = copy(cycle());

        Node child = copy.children.iterator().next();
        assertThat(child.path).isEqualTo("root/child");
        assertThat(copy.children.contains(child)).isTrue();
    }

    static class Text implements Serializable {
        String text = "a";
        transient String upper = "A";
    }

    static class AssignsInitialValues implements Serializable {
        List<String> items = new ArrayList<>(List.of("a"));

        private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
            items = new ArrayList<>();
            in.defaultReadObject();
        }
    }

    static class UsesFieldsByName implements Serializable {
        int number = 3;
        transient int twice = 6;

        private void writeObject(ObjectOutputStream out) throws IOException {
            out.putFields().put("number", number);
            out.writeFields();
        }

        private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
            number = in.readFields().get("number", 0);
            in.registerValidation(() -> twice = 2 * number, 0);
        }
    }

    static class HasCache extends Text {
        private void writeObject(ObjectOutputStream out) throws IOException {
            out.defaultWriteObject();
        }

        private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
            in.defaultReadObject();
            upper = text.toUpperCase(Locale.ROOT);
        }
    }

    static class Encodes implements Serializable {
        int pin = 5;
        transient boolean isValid = true;

        private void writeObject(ObjectOutputStream out) throws IOException {
            pin = -pin;
            out.defaultWriteObject();
        }

        private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
            in.defaultReadObject();
            pin = -pin;
            isValid = true;
        }
    }

    static class WritesAVersion implements Serializable {
        String text = "a";

        private void writeObject(ObjectOutputStream out) throws IOException {
            out.defaultWriteObject();
            out.writeInt(1);
        }
    }

    static class WritesItsFieldsOneByOne implements Serializable {
        List<LocalDate> days = List.of(LocalDate.EPOCH);
        transient Object cache;

        private void writeObject(ObjectOutputStream out) throws IOException {
            out.writeObject(days);
        }

        private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
            days = new ArrayList<>();
            days.addAll(List.of((LocalDate[]) in.readObject()));
        }
    }

    static class ForbidsSerialization implements Serializable {
        String text = "a";
        transient Object cache;

        private void writeObject(ObjectOutputStream out) throws IOException {
            throw new NotSerializableException();
        }

        private void readObject(ObjectInputStream in) throws IOException {
            throw new InvalidObjectException("Forbidden");
        }

        private Object readResolve() throws NotSerializableException {
            throw new NotSerializableException();
        }
    }

    public static class External implements Externalizable {
        String text = "a";
        transient Object cache;

        @Override
        public void writeExternal(ObjectOutput out) throws IOException {
            out.writeUTF(text);
        }

        @Override
        public void readExternal(ObjectInput in) throws IOException {
            text = in.readUTF();
        }
    }

    /** Accepts only some classes from a stream, like fastjson's {@code JSONObject}. */
    static class FiltersItsContent implements Serializable {
        Object content = LocalDate.EPOCH;

        private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
            in.defaultReadObject();
            if (!(content instanceof String)) {
                throw new SecurityException();
            }
        }
    }

    static List<Object> valuesWhoseFieldsSuffice() {
        return List.of(
                new FiltersItsContent(),
                new AssignsInitialValues(),
                new UsesFieldsByName(),
                new HasCache(),
                new Encodes(),
                new WritesAVersion(),
                new WritesItsFieldsOneByOne(),
                new ForbidsSerialization(),
                new External());
    }

    @ParameterizedTest
    @MethodSource("valuesWhoseFieldsSuffice")
    void aValueWhoseFieldsHoldItsStateArrivesAndStaysUnchanged(Object value) throws Exception {
        Object fresh = value.getClass().getDeclaredConstructor().newInstance();

        assertThat(copy(value)).usingRecursiveComparison().isEqualTo(fresh);
        assertThat(value).usingRecursiveComparison().isEqualTo(fresh);
    }

    static class PutsATransientField extends Text {
        private void writeObject(ObjectOutputStream out) throws IOException {
            out.putFields().put("upper", upper);
            out.writeFields();
        }
    }

    static class PacksATransientField extends Text {
        String packed;

        private void writeObject(ObjectOutputStream out) throws IOException {
            packed = upper;
            out.defaultWriteObject();
        }
    }

    public static class ExternalWithState extends External {
        transient int[] numbers = {1};

        @Override
        public void writeExternal(ObjectOutput out) throws IOException {
            out.writeInt(numbers[0]);
        }
    }

    public static class ExternalWithADerivedField extends External {
        transient int length = 1;

        @Override
        public void readExternal(ObjectInput in) throws IOException {
            super.readExternal(in);
            length = text.length();
        }
    }

    static List<Object> valuesWithTransientState() {
        return List.of(
                new PutsATransientField(),
                new PacksATransientField(),
                new ExternalWithState(),
                new ExternalWithADerivedField());
    }

    @ParameterizedTest
    @MethodSource("valuesWithTransientState")
    void aValueWhoseHookWritesATransientFieldIsRefused(Object value) {
        assertRefused(Object.class, value, "writes more than the fields", "pass its content");
    }

    @Test
    void aMultimapIsRefused() {
        Multimap<String, String> recipients = ArrayListMultimap.create();
        recipients.putAll("to", List.of("ada", "bob"));

        assertRefused(Multimap.class, recipients, "value is a", "ArrayListMultimap", "writeObject", "JDK collection");
    }

    static class Positive implements Serializable {
        int number;

        private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
            in.defaultReadObject();
            if (number <= 0) {
                throw new InvalidObjectException("secret");
            }
        }
    }

    @Test
    void aValueThatItsReadObjectRejectsIsNeitherWrittenNorRead() {
        assertRefused(Positive.class, new Positive(), "value was rejected by readObject", "InvalidObjectException");
        assertThatThrownBy(() -> values(Positive.class).read("[{\"number\":0}]".getBytes(UTF_8), null))
                .hasMessageContaining("readObject")
                .hasMessageNotContaining("secret");
    }

    static class FailsToRestore extends Text {
        private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
            in.defaultReadObject();
            throw new IllegalStateException();
        }
    }

    @Test
    void aValueIsRefusedIfItsReadObjectFailsToRestoreATransientField() {
        assertRefused(FailsToRestore.class, new FailsToRestore(), "readObject", "IllegalStateException");
    }

    static class Refused extends RuntimeException {
        final Range<Integer> allowed = Range.atLeast(1);
        final Positive invalid = new Positive();

        private Object readResolve() {
            throw new AssertionError();
        }
    }

    @Test
    void anExceptionRunsNoHookOfItsOwnAndArrivesIfTheHookOfAFieldFails() throws Exception {
        Refused copy = copy(new Refused());

        assertThat(copy.allowed.hasUpperBound()).isFalse();
        assertThat(copy.invalid).isNotNull();
    }

    @Entity
    static class Row extends Positive {}

    @Test
    void anEntityRunsNoHook() throws Exception {
        assertThat(copy(new Row())).isNotNull();
    }

    private StateFormat.Values values(Class<?> declared) {
        return format.values(Map.of("value", declared), HooksTest.class);
    }

    @SuppressWarnings("unchecked")
    private <T> T copy(T value) throws ValueCodecException {
        StateFormat.Values values = values(value.getClass());
        return (T) values.read(values.write(new Object[] {value}), null)[0];
    }

    private void assertRefused(Class<?> declared, Object value, String... words) {
        assertThatThrownBy(() -> values(declared).write(value))
                .isInstanceOf(ValueCodecException.class)
                .hasMessageContainingAll(words);
    }
}
