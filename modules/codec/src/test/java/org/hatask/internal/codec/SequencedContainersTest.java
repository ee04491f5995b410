package org.hatask.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.SequencedCollection;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.hatask.internal.codec.format.JdkClasses;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A sequenced collection or map, and each view of it, keeps its order and its interfaces. */
class SequencedContainersTest {

    private static final List<String> LETTERS = List.of("b", "c", "a");

    private static final List<Class<?>> DECLARED_TYPES = List.of(
            Object.class,
            Collection.class,
            SequencedCollection.class,
            List.class,
            Deque.class,
            LinkedList.class,
            Set.class,
            SequencedSet.class,
            NavigableSet.class,
            Map.class,
            SequencedMap.class,
            NavigableMap.class);

    private final StateFormat format = new StateFormat(10_000, List.of());

    @SuppressWarnings("JdkObsolete") // Applications may use a LinkedList.
    static Stream<Arguments> containersWithEachOfTheirTypes() {
        SequencedSet<String> set = new LinkedHashSet<>(LETTERS);
        SequencedMap<String, Integer> map = new LinkedHashMap<>();
        LETTERS.forEach(letter -> map.put(letter, map.size()));
        return Stream.of(
                        LETTERS.reversed(),
                        new ArrayList<>(LETTERS).reversed(),
                        new LinkedList<>(LETTERS).reversed(),
                        new CopyOnWriteArrayList<>(LETTERS).reversed(),
                        new ArrayDeque<>(LETTERS).reversed(),
                        set,
                        set.reversed(),
                        new TreeSet<>(set),
                        new TreeSet<>(set).reversed(),
                        map,
                        map.reversed(),
                        map.sequencedKeySet().reversed(),
                        map.sequencedValues().reversed(),
                        map.sequencedEntrySet().reversed(),
                        new TreeMap<>(map),
                        new TreeMap<>(map).reversed(),
                        Collections.unmodifiableSequencedCollection(set),
                        Collections.unmodifiableSequencedSet(set),
                        Collections.unmodifiableSequencedMap(map).reversed())
                .flatMap(value -> DECLARED_TYPES.stream()
                        .filter(type -> type.isInstance(value))
                        .map(type -> arguments(type, value.getClass().getName(), value)));
    }

    @ParameterizedTest(name = "{1} as {0}")
    @MethodSource("containersWithEachOfTheirTypes")
    void theCopyHasTheSameOrder(Class<?> declared, String name, Object value) throws IOException {
        Object copy = copy(declared, value);

        assertThat(format.findProblem("value", declared)).isNull();
        assertThat(copy).as(name).isInstanceOf(declared);
        assertThat(JdkClasses.items(copy)).containsExactly(JdkClasses.items(value));
    }

    @Test
    void aWrappedMapThatIgnoresCaseStillDoesOrIsRefused() throws IOException {
        SequencedMap<String, Integer> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        headers.put("Accept", 1);
        Object wrapped = Collections.unmodifiableSequencedMap(headers);

        assertThat(((Map<?, ?>) copy(Map.class, wrapped)).get("ACCEPT")).isEqualTo(1);
        assertThat(((Map<?, ?>) copy(SequencedMap.class, wrapped)).get("ACCEPT"))
                .isEqualTo(1);
        // A descending view does not show its comparator.
        assertThatThrownBy(() -> copy(SequencedMap.class, Collections.unmodifiableSequencedMap(headers.reversed())))
                .hasMessageContaining("ignores the case");
    }

    @Test
    void aScopedValueIsBoundToItsProcess() {
        assertThat(format.findProblem("tenant", ScopedValue.class)).contains("bound to its process");
        assertThatThrownBy(() -> copy(Object.class, ScopedValue.newInstance()))
                .hasMessageContaining("bound to its process");
    }

    private Object copy(Class<?> declared, Object value) throws IOException {
        StateFormat.Values values = format.values(Map.of("value", declared), SequencedContainersTest.class);
        return values.read(values.write(value), null)[0];
    }
}
