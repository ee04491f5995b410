package org.hatask.internal.attempt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.junit.jupiter.api.Named.named;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.HaTask;
import org.hatask.RemoteTaskException;
import org.hatask.TaskArgumentException;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Tasks;
import org.hatask.support.Extended;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.util.LinkedCaseInsensitiveMap;

/**
 * Small input that would cost hours or gigabytes is rejected, while legitimate graphs of the same shape are accepted.
 */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class BoundedDecodingTest {

    record Pair(Object left, @Nullable Object right) {}

    record Tree(Tree left, Tree right) {}

    record Person(int id, Set<Person> friends) {
        @Override
        public int hashCode() {
            return id;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Person that && id == that.id;
        }
    }

    static class Items extends ArrayList<Object> {}

    enum ByText implements Comparator<Object> {
        ORDER;

        @Override
        public int compare(Object a, Object b) {
            return a.toString().compareTo(b.toString());
        }
    }

    /** Is hashed by its id, or with a constant as is often recommended for JPA. */
    static class Entity {
        Long id;
        boolean constantHash;
        final Set<Entity> related = new HashSet<>();

        Entity(long id, boolean constantHash) {
            this.id = id;
            this.constantHash = constantHash;
        }

        @Override
        public int hashCode() {
            return Keys.hash(this);
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Entity that && id.equals(that.id);
        }
    }

    /** Keeps the code of a hash function outside the entity's class. */
    static class Keys {
        static int hash(Entity entity) {
            return entity.constantHash ? 1 : entity.id.hashCode();
        }
    }

    static class Desk {

        @HaTask
        public void any(Object value) {}
    }

    private static final TaskDefinition ANY = Tasks.of(Desk.class, "any");

    /** Returns 60 nested lists that each hold the next one twice. The outermost is the structure with this number. */
    private static String lists(int number) {
        return nested(number, "[%s,%s]", "[]");
    }

    private static String nested(int number, String pair, String innermost) {
        String json = innermost;
        for (int level = 60; level > 0; level--) {
            json = pair.formatted(json, "{'.ref':" + (number + level) + "}");
        }
        return json;
    }

    private static String objects(int number, Class<?> type) {
        return nested(number, "{'.type':'" + type.getName() + "','left':%s,'right':%s}", "[]");
    }

    private static String jdk(String type, String items) {
        return "{'.type':'java.util." + type + "','.value':[" + items + "]}";
    }

    private static String times(int count, IntFunction<String> item) {
        return IntStream.range(0, count).mapToObj(item).collect(Collectors.joining(","));
    }

    static Stream<Named<String>> attacks() {
        String colliding = times(50_000, i -> "[" + i + "," + -31 * i + "]");
        String mapChain = "1";
        for (int i = 0; i < 60; i++) {
            mapChain = jdk("HashMap", mapChain + ",null");
        }
        String type = "{'.type':'" + BoundedDecodingTest.class.getName() + "$";
        return Stream.of(
                named("shared lists in a set", jdk("HashSet", lists(3))),
                named("shared lists as a key", jdk("concurrent.ConcurrentHashMap", lists(3) + ",1")),
                named("shared lists in Set.of", jdk("Set.of", lists(3) + ",1,2")),
                named("shared lists in Map.of", jdk("Map.of", lists(3) + ",1,2,3")),
                named("shared records", jdk("HashSet", objects(3, Pair.class))),
                named("shared lists in a record", jdk("HashSet", type + "Pair','left':" + lists(4) + "}")),
                named(
                        "shared lists in a subclass of a list",
                        jdk("HashSet", type + "Items','.items':[" + lists(5) + "]}")),
                named("shared lists in an Optional", jdk("HashSet", jdk("Optional", lists(5)))),
                named("shared lists in an entry", jdk("HashSet", jdk("AbstractMap$SimpleEntry", "1," + lists(5)))),
                named(
                        "many keys that share a list",
                        "[[" + times(100_000, i -> "1") + "],"
                                + jdk("HashSet", times(10_000, i -> "[" + i + ",{'.ref':2}]")) + "]"),
                named(
                        "equal slots in Set.of",
                        "[" + times(100, set -> jdk("Set.of", times(1000, i -> "" + 2000 * i))) + "]"),
                named("comparator", jdk("TreeSet", type + "ByText','.value':'ORDER'}," + lists(4))),
                named("equal hash codes", jdk("HashSet", colliding)),
                named(
                        "a set that compares with all",
                        jdk("concurrent.CopyOnWriteArraySet", times(50_000, i -> "" + i))),
                named(
                        "maps that look up each key twice",
                        jdk("HashSet", mapChain + "," + mapChain.replace("1", "'\\u0001'"))),
                named("a list that contains itself", "[[{'.ref':2}]," + jdk("HashSet", "{'.ref':2}") + "]"),
                named("a JSON tree", "{'.type':'com.fasterxml.jackson.databind.JsonNode','.value':[" + lists(3) + "]}"),
                named(
                        "a message that prints shared lists",
                        "{'.type':'java.lang.Error','.with':['m'],'.cause':{'.type':"
                                + "'com.vendor.client.Vendor$PrintingException','.with':['m'],'value':" + lists(5)
                                + "}}"),
                named(
                        "a chain of SQL exceptions without an end",
                        "{'.type':'java.sql.SQLException','.with':['m','s',1],'.next':{'.ref':1},'.next':{'.ref':1}}"),
                named(
                        "copies of a shared array",
                        "[{'.type':'[B','.value':['" + "////".repeat(100_000) + "']},"
                                + times(10_000, i -> jdk("BitSet", "{'.ref':2}")) + "]"),
                named(
                        "a shared string",
                        type + "Pair','unknown':{'.type':'java.lang.String','.value':'x'},'left':{'.ref':2}}"),
                named("a long pattern", jdk("regex.Pattern", "'" + "a".repeat(500_000) + "',0")),
                named("canonical equivalence", jdk("regex.Pattern", "'a" + "\u0301\u0323".repeat(20) + "',128")));
    }

    @ParameterizedTest
    @MethodSource("attacks")
    @Extended
    void anAttackIsRefused(String value) {
        assertThatExceptionOfType(CodecException.class)
                .isThrownBy(() -> read(value))
                .withMessageMatching(
                        ".*(too long to (hash|print)|contains itself|is not a valid (reference|java.sql)|is a Pattern).*");
    }

    @Test
    void collidingKeysOfLargeImmutableSetsAndLongCopyOnWriteListsAreReadInTime() {
        assertThat((Set<?>) read(jdk("Set.of", times(20_000, i -> "" + 40_000 * i))))
                .hasSize(20_000);
        assertThat((List<?>) read(jdk("concurrent.CopyOnWriteArrayList", times(1_000_000, i -> "1"))))
                .hasSize(1_000_000);
    }

    @Test
    void anErrorThatCannotBePrintedArrivesAsItsText() {
        String type = "'com.vendor.client.Vendor$PrintingException'";
        String error = "[[" + type + "],'m',{'.type':" + type + ",'.with':['m'],'value':" + lists(4) + "}]";

        assertThat(Tasks.CODEC.readError(ANY, bytes(error), "n2").error()).isInstanceOf(RemoteTaskException.class);
    }

    static Stream<Named<String>> printedValues() {
        return Stream.of(
                named("null", "null"),
                named("text", "'" + "x".repeat(60) + "'"),
                named("number", "-1.2345678901234567e-300"),
                named("calendar", jdk("GregorianCalendar", "0,['Europe/Berlin'],[-12219292800000],1,1,true")),
                named("bits", jdk("BitSet", "['" + "////".repeat(100) + "']")));
    }

    /** The copy is either refused or has a short message, at each depth of shared lists. */
    @ParameterizedTest
    @MethodSource("printedValues")
    void aSmallErrorNeverHasAHugeMessage(String innermost) {
        String type = "'com.vendor.client.Vendor$PrintingException'";
        for (int depth = 1; depth <= 24; depth++) {
            String json = "[" + innermost + "]";
            for (int level = depth; level > 0; level--) {
                json = "[" + json + ",{'.ref':" + (4 + level) + "}]";
            }
            String error = "[[" + type + "],'m',{'.type':" + type + ",'.with':['m'],'value':" + json + "}]";

            Throwable copy = Tasks.CODEC.readError(ANY, bytes(error), "n2").error();

            assertThat(copy.getMessage().length()).isLessThan(1_000_000);
            assertThat(depth > 3 || !(copy instanceof RemoteTaskException)).isTrue();
        }
    }

    static Stream<Named<Object>> refusedValues() {
        List<Object> key = new ArrayList<>();
        Set<Object> set = new HashSet<>(List.of(key));
        key.add(read(lists(1)));
        return Stream.of(
                named("use a List", set),
                named("pass it as a string", new BigDecimal("1e1000000000")),
                named("pass it as a string", Pattern.compile("a", Pattern.CANON_EQ)),
                named("max-message-size", Collections.nCopies(100_000, "x".repeat(1_000_000))));
    }

    @Test
    @Extended
    void theSenderRefusesValuesThatTheReceiverWouldRefuse() {
        refusedValues().forEach(value -> {
            assertThat(Tasks.CODEC.isImmutable(value.getPayload())).isFalse();
            assertThatExceptionOfType(TaskArgumentException.class)
                    .isThrownBy(() -> Tasks.CODEC.writeArguments(ANY, new Object[] {value.getPayload()}))
                    .withMessageContaining(value.getName());
        });
    }

    @Test
    void sharedReferencesThatAreNotHashedArrive() {
        Tree tree = null;
        for (int i = 0; i < 60; i++) {
            tree = new Tree(tree, tree);
        }
        List<?> lists = (List<?>) ((Map<?, ?>) copy(Map.of("key", read(lists(1))))).get("key");
        Tree copy = (Tree) copy(tree);

        assertThat(lists.get(0) == lists.get(1)).isTrue();
        assertThat(copy.left() == copy.right()).isTrue();
        assertThat(Tasks.CODEC.isImmutable(tree)).isFalse();
    }

    @Test
    void entitiesWithManyToManyRelationsArrive() {
        List<Entity> all =
                IntStream.range(0, 200).mapToObj(i -> new Entity(i, false)).toList();
        all.forEach(entity -> entity.related.addAll(all));

        assertThat(((Entity) copy(all.get(0))).related).hasSize(200).allMatch(each -> each.related.size() == 200);
    }

    @Test
    void recordsWithTheirOwnHashCodeMayReferToEachOther() {
        List<Person> all = IntStream.range(0, 30)
                .mapToObj(i -> new Person(i, new HashSet<>()))
                .toList();
        all.forEach(person -> person.friends().addAll(all));

        assertThat(((Person) copy(all.get(0))).friends().size()).isEqualTo(30);
    }

    @Test
    void aRowOfJdbcTemplateArrivesWithItsClassAndBehaviour() {
        Map<String, Object> row = new LinkedCaseInsensitiveMap<>(Locale.GERMAN);
        row.put("NAME", null);
        row.put("Amount", BigDecimal.TEN);

        Object copy = Tasks.CODEC.readArguments(ANY, Tasks.CODEC.writeArguments(ANY, new Object[] {row}))[0];

        assertThat(copy).isInstanceOfSatisfying(LinkedCaseInsensitiveMap.class, arrived -> {
            assertThat(arrived.toString()).isEqualTo("{NAME=null, Amount=10}");
            assertThat(arrived.getLocale()).isEqualTo(Locale.GERMAN);
            assertThat(arrived.keySet().contains("name")).isTrue();
            assertThat(arrived.remove("AMOUNT")).isEqualTo(BigDecimal.TEN);
        });
    }

    @Test
    @Extended
    void largeSetsArrive() {
        List<Integer> shared = IntStream.range(0, 100).boxed().toList();
        List<Set<?>> sets = List.of(
                IntStream.range(0, 50_000).mapToObj(i -> new Pair(i, shared)).collect(Collectors.toSet()),
                IntStream.range(0, 3_000).mapToObj(i -> new Entity(i, true)).collect(Collectors.toSet()),
                IntStream.range(0, 20_000).mapToObj(i -> "key" + i).collect(Collectors.toUnmodifiableSet()));

        sets.forEach(set -> assertThat(copy(set).equals(set)).isTrue());
    }

    private static Object copy(Object value) {
        return Tasks.CODEC.readArguments(ANY, Tasks.CODEC.writeArguments(ANY, new Object[] {value}))[0];
    }

    private static Object read(String value) {
        return Tasks.CODEC.readArguments(ANY, bytes("[" + value + "]"))[0];
    }

    private static byte[] bytes(String json) {
        return json.replace('\'', '"').getBytes(UTF_8);
    }
}
