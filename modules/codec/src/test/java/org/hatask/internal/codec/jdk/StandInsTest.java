package org.hatask.internal.codec.jdk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.hatask.internal.codec.jdk.StandInSamples.WORDS;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.Spliterator;
import java.util.TimeZone;
import java.util.TreeSet;
import java.util.UUID;
import java.util.Vector;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.assertj.core.api.SoftAssertions;
import org.hatask.internal.codec.StateFormat;
import org.hatask.internal.codec.format.ValueCodecException;
import org.junit.jupiter.api.Test;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.core.userdetails.User;
import org.springframework.util.LinkedCaseInsensitiveMap;

/** A value of the JDK arrives equal and behaves the same, or is refused before it is sent. */
class StandInsTest {

    private static final int SEEDS = 100;

    private final StateFormat format = new StateFormat(1024 * 1024, List.of());
    private final StateFormat.Values anyValue = values(Object.class);

    record UserRoles(Collection<? extends GrantedAuthority> roles) {}

    static class Recent extends LinkedHashMap<String, String> {
        Recent() {
            super(16, 0.75f, true);
        }
    }

    @Test
    void eachRegisteredTypeHasAGenerator() throws IOException {
        List<JdkType> generated = new StandInSamples(0)
                .ordinary.stream().map(value -> JdkTypes.of(value.getClass())).toList();

        assertThat(generated)
                .containsAll(JdkValues.all())
                .containsAll(JdkContainers.all().values());
    }

    @Test
    void aValueArrivesEqualAndBehavesTheSameOrIsRefused() throws IOException {
        SoftAssertions softly = new SoftAssertions();
        for (int seed = 0; seed < SEEDS && softly.errorsCollected().isEmpty(); seed++) {
            StandInSamples samples = new StandInSamples(seed);
            for (Object value : samples.ordinary) {
                compare(softly, seed, value, anyValue.write(value));
            }
            for (Object value : samples.odd) {
                byte[] written;
                try {
                    written = anyValue.write(value);
                } catch (ValueCodecException refused) {
                    softly.assertThat(refused.getMessage()).as("the remedy").containsPattern("; \\w");
                    continue;
                }
                compare(softly, seed, value, written);
            }
        }
        softly.assertAll();
    }

    private void compare(SoftAssertions softly, int seed, Object value, byte[] written) {
        String description = "seed " + seed + ": " + value.getClass().getName() + " " + value;
        softly.assertThatCode(() -> {
                    Object copy = anyValue.read(written, null)[0];
                    boolean hasEquals =
                            value.getClass().getMethod("equals", Object.class).getDeclaringClass() != Object.class;
                    assertThat(!hasEquals || value.equals(copy))
                            .as("equal to " + copy)
                            .isTrue();
                    assertThat(behaviour(copy)).isEqualTo(behaviour(value));
                    if (keys(value).spliterator().hasCharacteristics(Spliterator.ORDERED)) {
                        assertThat(keys(copy).toArray()).isEqualTo(keys(value).toArray());
                    }
                })
                .as(description)
                .doesNotThrowAnyException();
    }

    private static Collection<?> keys(Object value) {
        return switch (value) {
            case Map<?, ?> map -> map.keySet();
            case Collection<?> collection -> collection;
            default -> List.of();
        };
    }

    /** Uses the value, which may change it, and returns the observations. */
    @SuppressWarnings("unchecked")
    private static Object behaviour(Object value) {
        return switch (value) {
            case Pattern pattern ->
                List.of(
                        pattern.pattern(),
                        pattern.flags(),
                        WORDS.stream().map(pattern.asPredicate()::test).toList());
            case Queue<?> queue -> behaviour((Queue<Object>) queue);
            case Map<?, ?> map -> WORDS.stream().map(map::get).toList();
            case Collection<?> collection ->
                WORDS.stream().map(collection::contains).toList();
            case Calendar calendar -> List.of(calendar.getTimeZone().getID(), calendar.get(Calendar.WEEK_OF_YEAR));
            case TimeZone zone -> zone.getID();
            case Comparator<?> order -> order;
            default -> value.getClass() == Object.class ? "" : value.toString();
        };
    }

    private static List<Object> behaviour(Queue<Object> queue) {
        List<Object> seen = new ArrayList<>();
        if (queue instanceof BlockingQueue<?> blocking) {
            seen.add(blocking.remainingCapacity());
        }
        WORDS.forEach(word -> seen.add(queue.offer(word)));
        while (!queue.isEmpty()) {
            seen.add(queue.remove());
        }
        return seen;
    }

    @Test
    void aWrappedSortedSetKeepsItsOrderAndStaysUnmodifiable() throws IOException {
        Set<String> sorted = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        sorted.addAll(List.of("B", "a", "c"));

        Set<?> copy = (Set<?>) copy(Set.class, Collections.unmodifiableSet(sorted));

        assertThat(copy).hasToString("[a, B, c]").isUnmodifiable();
    }

    @Test
    void aSynchronizedListStaysThreadSafe() throws IOException {
        Object copy = copy(List.class, Collections.synchronizedList(new ArrayList<>(List.of("a"))));

        assertThat(copy).isInstanceOf(Vector.class).isEqualTo(List.of("a"));
    }

    @Test
    void aSetThatALibraryHasSortedAndWrappedArrives() throws IOException {
        var authorities =
                User.withUsername("ada").password("").roles("B", "A").build().getAuthorities();

        assertThat(values(UserRoles.class).read(values(UserRoles.class).write(new UserRoles(authorities)), null)[0])
                .hasToString("UserRoles[roles=[ROLE_A, ROLE_B]]");
    }

    @Test
    void aQueueIsRefusedUnlessOnlyItsElementsAreDeclared() throws IOException {
        Queue<Integer> queue = new PriorityBlockingQueue<>(List.of(1, 3, 2));

        assertThatThrownBy(() -> values(Queue.class).write(queue)).hasMessageContainingAll("order", "PriorityQueue");
        assertThat(copy(Collection.class, queue)).isEqualTo(List.of(1, 3, 2));
    }

    @Test
    void aViewIsRefusedIfItsCopyLacksTheDeclaredType() {
        Object view = new ConcurrentSkipListMap<>(Map.of("a", 1)).headMap("b");

        assertThatThrownBy(() -> values(ConcurrentMap.class).write(view)).hasMessageContaining("more general type");
    }

    @Test
    void aMapInAccessOrderIsRefusedAndStaysUnchanged() {
        Recent recent = new Recent();
        recent.put("a", "1");
        recent.put("b", "2");

        assertThatThrownBy(() -> anyValue.write(recent)).hasMessageContaining("access order");
        assertThat(recent.keySet()).containsExactly("a", "b");
        assertThatThrownBy(() -> anyValue.write(new LinkedHashMap<>(16, 0.75f, true)))
                .hasMessageContaining("access order");
    }

    @Test
    @SuppressWarnings("IdentityHashMapUsage") // The map only gets its content from another one.
    void anIdentityMapStillFindsAMutableKey() throws IOException {
        Object key = new ArrayList<>(List.of("a"));

        List<?> copy = (List<?>) copy(List.class, List.of(key, new IdentityHashMap<>(Map.of(key, 1))));

        assertThat(((Map<?, ?>) copy.get(1)).get(copy.get(0))).isEqualTo(1);
    }

    @Test
    @SuppressWarnings("IdentityHashMapUsage") // The map only gets its content from another one.
    void anIdentityMapIsRefusedIfItsCopyWouldNotFindAKey() {
        for (Object key : List.of("a", 1000, UUID.randomUUID())) {
            assertThatThrownBy(() -> anyValue.write(new IdentityHashMap<>(Map.of(key, 1))))
                    .hasMessageContaining("pass a HashMap");
        }
    }

    @Test
    void aWrapperDoesNotHideTheAccessOrder() throws IOException {
        Map<String, Integer> recent = new LinkedHashMap<>(16, 0.75f, true);
        recent.put("b", 1);
        recent.put("a", 2);

        for (UnaryOperator<Map<String, Integer>> wrap : List.<UnaryOperator<Map<String, Integer>>>of(
                Collections::synchronizedMap,
                Collections::unmodifiableMap,
                map -> Collections.checkedMap(map, String.class, Integer.class),
                map -> Collections.unmodifiableMap(Collections.synchronizedMap(map)))) {
            assertThatThrownBy(() -> anyValue.write(wrap.apply(recent))).hasMessageContaining("access order");
            assertThat(copy(Map.class, wrap.apply(new LinkedHashMap<>(recent)))).hasToString("{b=1, a=2}");
        }
    }

    @Test
    void aValueThatWouldBeRefusedIsAlsoCheckedInALocalCall() {
        assertThat(format.isImmutable(Locale.of("pt_BR"))).isFalse();
        assertThatThrownBy(() -> anyValue.write(Locale.of("pt_BR"))).hasMessageContaining("Locale.forLanguageTag");
    }

    @Test
    void aRowOfJdbcTemplateArrivesWithAMalformedDefaultLocale() throws IOException {
        Map<String, Object> row = new LinkedCaseInsensitiveMap<>(Locale.of("pt_BR"));
        row.put("ID", 1);

        assertThat(((Map<?, ?>) copy(Map.class, row)).get("id")).isEqualTo(1);
    }

    private Object copy(Class<?> declared, Object value) throws IOException {
        return values(declared).read(values(declared).write(value), null)[0];
    }

    private StateFormat.Values values(Class<?> declared) {
        return format.values(Map.of("value", declared), StandInsTest.class);
    }
}
