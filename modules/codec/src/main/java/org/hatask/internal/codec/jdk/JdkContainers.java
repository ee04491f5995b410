package org.hatask.internal.codec.jdk;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Hashtable;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Properties;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.Stack;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.Vector;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.Supplier;
import org.hatask.internal.codec.format.DeclaredType;
import org.hatask.internal.codec.format.JdkClasses;
import org.hatask.internal.codec.format.Shape;
import org.hatask.internal.codec.format.Shapes;
import org.hatask.internal.codec.format.StandIns;
import org.jspecify.annotations.Nullable;
import org.springframework.util.LinkedCaseInsensitiveMap;

/**
 * Registers the supported JDK collections and maps, and one map class of Spring. Their fields are not accessible by
 * reflection, so each entry defines how to read the content and recreate the container. Many JDK container classes are
 * not public and are identified by a sample instance. To add a type, add a line to the static initializer.
 */
@SuppressWarnings("JdkObsolete") // Applications may use these types.
public final class JdkContainers {

    /** Starts the type name of an unmodifiable view, whose only part is the container behind the view. */
    public static final String VIEW = "java.util.Collections.";

    private static final Map<Class<?>, JdkType> ALL = new LinkedHashMap<>();

    private static final List<Class<?>> DEFAULT_IMPLEMENTATIONS = List.of(
            ArrayList.class,
            HashSet.class,
            TreeSet.class,
            ArrayDeque.class,
            LinkedBlockingDeque.class,
            HashMap.class,
            TreeMap.class,
            ConcurrentHashMap.class,
            ConcurrentSkipListMap.class);

    private static final Collection<Object> EMPTY_COLLECTION = List.of();
    private static final SortedSet<Object> NO_ELEMENTS = new TreeSet<>();
    private static final SortedMap<Object, Object> NO_ENTRIES = new TreeMap<>();

    /**
     * {@code Set.of} and {@code Map.of} resolve hash collisions by linear probing, so creating them takes quadratic
     * time even for similar strings. Larger sets and maps are therefore read as hash tables.
     */
    private static final int MAX_LINEAR_PROBING_SIZE = 1000;

    static {
        addMutable(ArrayList.class, ArrayList::new);
        addMutable(LinkedList.class, LinkedList::new);
        addMutable(Vector.class, Vector::new);
        // The copy of a synchronized list must be thread-safe too, and each format can read a Vector.
        addAliases(
                Objects.requireNonNull(ALL.get(Vector.class)),
                Collections.synchronizedList(new ArrayList<>()),
                Collections.synchronizedList(new LinkedList<>()));
        addMutable(Stack.class, Stack::new);
        addMutable(ArrayDeque.class, ArrayDeque::new);
        addMutable(CopyOnWriteArrayList.class, CopyOnWriteArrayList::new);
        addMutable(ConcurrentLinkedQueue.class, ConcurrentLinkedQueue::new);
        addMutable(ConcurrentLinkedDeque.class, ConcurrentLinkedDeque::new);
        addMutable(LinkedBlockingQueue.class, LinkedBlockingQueue::new);
        addMutable(LinkedBlockingDeque.class, LinkedBlockingDeque::new);
        addMutable(HashSet.class, HashSet::new);
        addMutable(LinkedHashSet.class, LinkedHashSet::new);
        addMutable(CopyOnWriteArraySet.class, CopyOnWriteArraySet::new);
        addMutable(ConcurrentHashMap.KeySetView.class, ConcurrentHashMap::newKeySet);
        addSorted(TreeSet.class, TreeSet::new);
        addSorted(ConcurrentSkipListSet.class, ConcurrentSkipListSet::new);
        addSorted(PriorityQueue.class, PriorityQueue::new);

        addMutable(HashMap.class, HashMap::new);
        addMutable(LinkedHashMap.class, LinkedHashMap::new);
        // A Hashtable chains the keys of a bucket, so input must not be able to predict the number of buckets.
        addMutable(
                Hashtable.class,
                () -> new Hashtable<>(ThreadLocalRandom.current().nextInt(11, 64)));
        addMutable(Properties.class, Properties::new);
        addMutable(IdentityHashMap.class, IdentityHashMap::new);
        addMutable(ConcurrentHashMap.class, ConcurrentHashMap::new);
        addSorted(TreeMap.class, TreeMap::new);
        addSorted(ConcurrentSkipListMap.class, ConcurrentSkipListMap::new);

        addComposite("java.util.Arrays.asList", Arrays.asList(0), Arrays::asList, null);
        addAliases(
                addComposite("java.util.List.of", List.of(), JdkContainers::listOf, null),
                List.of(0),
                List.of(0, 1).subList(0, 1));
        addAliases(
                addComposite("java.util.Set.of", Set.of(), JdkContainers::setOf, (budget, items) -> {
                    budget.chargeAllKeys(items.length > MAX_LINEAR_PROBING_SIZE ? new HashSet<>() : Set.of(), items);
                }),
                Set.of(0));
        addAliases(
                addComposite("java.util.Map.of", Map.of(), JdkContainers::mapOf, (budget, items) -> {
                    budget.chargeAllKeys(
                            items.length > 2 * MAX_LINEAR_PROBING_SIZE ? new HashSet<>() : Set.of(), keys(items));
                }),
                Map.of(0, 0));
        add(EnumSet.class, EnumSet.class.getName(), EnumContainers::set);
        add(EnumMap.class, EnumMap.class.getName(), EnumContainers::map);
        add(
                LinkedCaseInsensitiveMap.class,
                LinkedCaseInsensitiveMap.class.getName(),
                JdkContainers::caseInsensitiveMapShape);

        addView("unmodifiableCollection", EMPTY_COLLECTION, ArrayList::new, Collections::unmodifiableCollection);
        addAliases(
                addView("unmodifiableList", List.of(), ArrayList::new, Collections::unmodifiableList),
                Collections.unmodifiableList(new LinkedList<>()),
                Collections.emptyList(),
                Collections.singletonList(0),
                Collections.nCopies(1, 0));
        addAliases(
                addView("unmodifiableSet", Set.of(), LinkedHashSet::new, Collections::unmodifiableSet),
                Collections.emptySet(),
                Collections.singleton(0));
        addAliases(
                addView("unmodifiableMap", Map.of(), LinkedHashMap::new, Collections::unmodifiableMap),
                Collections.emptyMap(),
                Collections.singletonMap(0, 0));
        addView(
                "unmodifiableSortedSet",
                (Collection<Object>) NO_ELEMENTS,
                JdkContainers::sortedSet,
                Collections::unmodifiableSortedSet);
        addView(
                "unmodifiableNavigableSet",
                NO_ELEMENTS,
                TreeSet::new,
                set -> Collections.unmodifiableNavigableSet(set));
        addView(
                "unmodifiableSortedMap",
                (Map<Object, Object>) NO_ENTRIES,
                JdkContainers::sortedMap,
                Collections::unmodifiableSortedMap);
        addView("unmodifiableNavigableMap", NO_ENTRIES, TreeMap::new, map -> Collections.unmodifiableNavigableMap(map));
    }

    private JdkContainers() {}

    /** Returns the types by the class of their values. Several classes may map to the same type. */
    static Map<Class<?>, JdkType> all() {
        return ALL;
    }

    /** Returns the default implementation of a declared container type. Any other type is returned unchanged. */
    public static Class<?> defaultImplementation(Class<?> declared) {
        boolean isContainer = Iterable.class.isAssignableFrom(declared) || Map.class.isAssignableFrom(declared);
        return DEFAULT_IMPLEMENTATIONS.stream()
                .filter(candidate -> isContainer && declared.isAssignableFrom(candidate))
                .findFirst()
                .orElse(declared);
    }

    private static JdkType add(Class<?> key, String name, JdkType.ShapeFactory factory) {
        JdkType added = new JdkType(name, key, false, factory);
        ALL.put(key, added);
        return added;
    }

    /** Registers further JDK implementation classes for the same type. */
    private static void addAliases(JdkType type, Object... samples) {
        for (Object sample : samples) {
            ALL.put(sample.getClass(), type);
        }
    }

    private static <T> void addMutable(Class<T> type, Supplier<T> empty) {
        add(
                type,
                type.getName(),
                (shapes, declared) -> new ContainerShape(type, order -> empty.get(), false, shapes, declared));
    }

    private static <T> void addSorted(Class<T> type, Function<@Nullable Comparator<Object>, T> empty) {
        add(type, type.getName(), (shapes, declared) -> new ContainerShape(type, empty::apply, true, shapes, declared));
    }

    private static JdkType addComposite(
            String name,
            Object sample,
            Function<@Nullable Object[], Object> factory,
            CompositeShape.@Nullable AssemblyCost cost) {
        Class<?> key = sample.getClass();
        return add(
                key,
                name,
                (shapes, declared) -> new CompositeShape<>(
                        name,
                        key,
                        JdkClasses::items,
                        factory::apply,
                        cost,
                        ContainerShape.positions(shapes, ContainerShape.withDeclaredArguments(key, declared))));
    }

    /**
     * Registers an unmodifiable view. The view is serialized as a copy of its content, which the reader wraps again.
     */
    private static <V, C> JdkType addView(String name, V empty, Function<V, C> copy, Function<C, V> wrap) {
        Class<?> inner = copy.apply(empty).getClass();
        Class<?> key = wrap.apply(copy.apply(empty)).getClass();
        String fullName = VIEW + name;
        return add(
                key,
                fullName,
                (shapes, declared) -> new CompositeShape<V>(
                        fullName,
                        key,
                        value -> new Object[] {copy.apply(value)},
                        parts -> wrap.apply(JdkValues.get(parts, 0)),
                        shapes.position(ContainerShape.withDeclaredArguments(inner, declared))));
    }

    /**
     * Returns the shape of the case-insensitive maps that {@code JdbcTemplate} returns as rows. Copying the fields
     * would lose the anonymous map behind the case-insensitive views. The shape also writes other maps that ignore the
     * case of their keys.
     */
    private static Shape caseInsensitiveMapShape(Shapes shapes, DeclaredType declared) {
        return new CompositeShape<Map<?, ?>>(
                LinkedCaseInsensitiveMap.class.getName(),
                LinkedCaseInsensitiveMap.class,
                map -> new Object[] {
                    // The locale is usually the JVM's default, which may be malformed.
                    map instanceof LinkedCaseInsensitiveMap<?> own
                            ? Locale.forLanguageTag(own.getLocale().toLanguageTag())
                            : Locale.ROOT,
                    new LinkedHashMap<>(map)
                },
                parts -> {
                    Map<String, Object> map = new LinkedCaseInsensitiveMap<>(JdkValues.<Locale>get(parts, 0));
                    map.putAll(JdkValues.get(parts, 1));
                    return map;
                },
                (budget, parts) -> {
                    for (String key : JdkValues.<Map<String, ?>>get(parts, 1).keySet()) {
                        // For some letters outside ASCII, toLowerCase reads or copies the whole key.
                        budget.charge(1
                                + key.length()
                                        * (1 + key.chars().filter(c -> c > 127).count()));
                    }
                },
                shapes.position(Locale.class),
                shapes.position(ContainerShape.withDeclaredArguments(LinkedHashMap.class, declared)));
    }

    /** Copies a sorted set, or a wrapper of one. */
    private static NavigableSet<Object> sortedSet(Collection<Object> elements) {
        TreeSet<Object> copy = new TreeSet<>(StandIns.comparator(elements));
        copy.addAll(elements);
        return copy;
    }

    /** Copies a sorted map, or a wrapper of one. */
    private static NavigableMap<Object, Object> sortedMap(Map<Object, Object> entries) {
        TreeMap<Object, Object> copy = new TreeMap<>(StandIns.comparator(entries));
        copy.putAll(entries);
        return copy;
    }

    /** Returns the keys of alternating keys and values. */
    static @Nullable Object[] keys(@Nullable Object[] items) {
        @Nullable Object[] keys = new @Nullable Object[items.length / 2];
        Arrays.setAll(keys, i -> items[2 * i]);
        return keys;
    }

    /** Creates the list with a stream, because {@code List.of} rejects null elements. */
    private static Object listOf(@Nullable Object[] items) {
        return Arrays.stream(items).toList();
    }

    private static Object setOf(@Nullable Object[] items) {
        return items.length > MAX_LINEAR_PROBING_SIZE
                ? Collections.unmodifiableSet(new LinkedHashSet<>(List.of(items)))
                : Set.of(items);
    }

    private static Object mapOf(@Nullable Object[] items) {
        if (items.length <= 2 * MAX_LINEAR_PROBING_SIZE) {
            return Map.ofEntries(entries(items));
        }
        Map<Object, Object> map = new LinkedHashMap<>();
        Arrays.stream(entries(items)).forEach(entry -> map.put(entry.getKey(), entry.getValue()));
        return Collections.unmodifiableMap(map);
    }

    private static Map.Entry<?, ?>[] entries(@Nullable Object[] items) {
        Map.Entry<?, ?>[] entries = new Map.Entry<?, ?>[items.length / 2];
        Arrays.setAll(entries, i -> Map.entry(JdkValues.get(items, 2 * i), JdkValues.get(items, 2 * i + 1)));
        return entries;
    }
}
