package org.hatask.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.DayOfWeek;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

@Timeout(60)
class PlainJsonTest {

    record Item(String name, Object detail) {}

    record OrderId(long id) {}

    record Price(long value, String currency) {}

    record Nothing() {}

    private static String write(Object value) throws Exception {
        byte[] json = new StateFormat(1 << 20, List.of())
                .values(Map.of("value", Object.class), PlainJsonTest.class)
                .write(value);
        return new String(json, StandardCharsets.UTF_8);
    }

    static Stream<Arguments> values() {
        Item shared = new Item("tea", Map.of("cups", 2));
        List<Object> cycle = new ArrayList<>();
        cycle.add(cycle);
        return Stream.of(
                Arguments.of(List.of("tea"), "['tea']"),
                Arguments.of(Long.MAX_VALUE, "9223372036854775807"),
                Arguments.of(new BigDecimal("1.10"), "'1.10'"),
                Arguments.of("a \"b\"\n", "'a \\'b\\'\\n'"),
                Arguments.of(new Item("tea", null), "{'name': 'tea', 'detail': null}"),
                Arguments.of(new Nothing(), "{}"),
                Arguments.of(Collections.singletonList(List.of()), "[[]]"),
                Arguments.of(Collections.singletonMap(7, true), "{'7': true}"),
                Arguments.of(List.of(Map.of("a", 1), Map.of("b", 2)), "[{'a': 1}, {'b': 2}]"),
                Arguments.of(new TreeMap<>(Map.of("b", 2, "a", 1)), "{'a': 1, 'b': 2}"),
                Arguments.of(EnumSet.of(DayOfWeek.FRIDAY), "['FRIDAY']"),
                Arguments.of(EnumSet.noneOf(DayOfWeek.class), "[]"),
                Arguments.of(new PriorityQueue<>(List.of(1, 2)), "[1, 2]"),
                Arguments.of(new TreeSet<>(List.of("b", "a")), "['a', 'b']"),
                Arguments.of(
                        List.of(shared, shared),
                        "[{'name': 'tea', 'detail': {'cups': 2}}, {'name': 'tea', 'detail': {'cups': 2}}]"),
                Arguments.of(cycle, "['(cycle)']"));
    }

    @ParameterizedTest(name = "{1}")
    @MethodSource("values")
    void aValueIsFormattedWithoutTheMarkersOfTheCodec(Object value, String expected) throws Exception {
        assertThat(PlainJson.formatValues(write(value), 1000)).isEqualTo(expected.replace('\'', '"'));
    }

    @Test
    void namedValuesAreFormattedWithAndWithoutTheirNames() {
        String stored = "{\"order\":56,\"items\":[\"tea\"]}";

        assertThat(PlainJson.format(stored, 1000)).isEqualTo("{\"order\": 56, \"items\": [\"tea\"]}");
        assertThat(PlainJson.formatValues(stored, 1000)).isEqualTo("56, [\"tea\"]");
    }

    @Test
    void referencesThatDoubleTheTextStopAtTheLength() {
        // Each array refers twice to the previous one, and has three structures with its references.
        String bomb = IntStream.range(0, 100)
                .mapToObj(i -> "[{\".ref\":N},{\".ref\":N}]".replace("N", String.valueOf(i == 0 ? 1 : 3 * i - 1)))
                .collect(Collectors.joining(",", "[[1],", "]"));

        assertThat(PlainJson.format(bomb, 1000)).doesNotContain("cycle").hasSizeBetween(1000, 3000);
    }

    static Stream<String> corrupt() {
        return Stream.of("[1,", "no JSON", "[{\".ref\":[1]}]", "[{\".type\":7}]", "{\".value\":".repeat(100_000));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("corrupt")
    void corruptInputIsReturnedAndDoesNotMatch(String stored) {
        assertThat(PlainJson.format(stored, 1000)).isEqualTo(stored);
        assertThat(PlainJson.anyValueMatches(stored, "tea"::equals)).isFalse();
        assertThat(FieldSearch.matches(stored, "name", "tea")).isFalse();
    }

    static Stream<Arguments> fields() {
        List<Long> shared = new ArrayList<>(List.of(13L, 14L));
        return Stream.of(
                Arguments.of(new Item("a", 14), true),
                Arguments.of(new Item("a", 14L), true),
                Arguments.of(new Item("a", "14"), true),
                Arguments.of(new Item("a", new BigDecimal("14")), true),
                Arguments.of(new Item("a", new OrderId(14)), true),
                Arguments.of(new Item("a", shared), true),
                Arguments.of(List.of(shared, new Item("a", shared)), true),
                Arguments.of(List.of(new Item("a", new Item("b", 14))), true),
                Arguments.of(new TreeMap<>(Map.of("a", 1, "Detail", 14L)), true),
                Arguments.of(new Item("14", 140), false),
                Arguments.of(new Item("a", "order 14"), false),
                Arguments.of(new Item("a", new Price(14, "EUR")), false),
                Arguments.of(new Item("a", new Item("14", null)), false),
                Arguments.of(new TreeMap<>(Map.of("detail", 1, "other", 14)), false));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("fields")
    void aFieldIsFoundByItsExactValue(Object value, boolean isFound) throws Exception {
        assertThat(FieldSearch.matches(write(value), "detail", "14")).isEqualTo(isFound);
    }

    @Test
    void onlyValuesAreSearched() throws Exception {
        Item item = new Item("a \"b\"", Map.of("cups", 56L));
        List<String> tested = new ArrayList<>();

        PlainJson.anyValueMatches(write(List.of(item, item, new Item("c", null))), text -> !tested.add(text));

        assertThat(tested).containsExactly("a \"b\"", "cups", "56", "c");
    }
}
