package org.hatask.internal.codec;

import java.io.File;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Hashtable;
import java.util.IdentityHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Limits the work that decoding one input may cause in addition to parsing. Shared references make hashing and copying
 * exponential in the size of the input, and equal hash codes make filling a set quadratic. Such work cannot be
 * interrupted, so the reader estimates and charges the work in advance. One step is about one visited object. An
 * instance is used by one thread.
 */
final class Budget {

    /** The steps that every input may use, regardless of its size. They take a fraction of a second. */
    private static final long BASE = 20_000_000;

    private static final long PER_BYTE = 32;

    /**
     * The characters that the exceptions of every input may print. Text needs memory, so this limit is much lower than
     * the limit for steps.
     */
    private static final long PRINTED_BASE = 250_000;

    private static final long PRINTED_PER_BYTE = 8;

    /** A real cycle repeats its work until the stack overflows, which takes about this many rounds. */
    private static final long ROUNDS = 1000;

    /** The result of walking an object is cached if the walk costs at least this many steps. */
    private static final long LARGE = 1000;

    /** Hash tables keep colliding keys of one of these classes in a balanced tree. */
    private static final Set<Class<?>> SIMPLE_KEYS = Set.of(String.class, Integer.class, Long.class, UUID.class);

    /**
     * The class name prefix of {@code Set.of} and {@code Map.of}, which probe linearly in a table with two slots per
     * key.
     */
    private static final String PROBING = "java.util.ImmutableCollections";

    private final AllowedClasses allowed;
    private final long limit;
    private long spent;
    private long printable;

    /** The total length of the constructor arguments of each exception, including the message. */
    private final Map<Throwable, Long> messages = new IdentityHashMap<>(0);

    /**
     * The non-JDK objects that enclose the current point of the walk. Their code may stop at a cycle, for example by
     * reading only an id.
     */
    private @Nullable Set<Object> path;

    private boolean metCycle;

    /**
     * The cached results for the large objects of the current walk. The cache lets an exponential walk exhaust the
     * budget quickly.
     */
    private @Nullable Map<Object, Walked> walked;

    private record Walked(long charged, long steps) {}

    Budget(AllowedClasses allowed, int inputLength, int divisor) {
        this.allowed = allowed;
        this.limit = (BASE + PER_BYTE * inputLength) / divisor;
        this.printable = PRINTED_BASE + PRINTED_PER_BYTE * inputLength;
    }

    void charge(long steps) throws NotPortableException {
        spent += Math.min(steps, limit + 1);
        if (spent > limit) {
            throw tooExpensive();
        }
    }

    private static NotPortableException tooExpensive() {
        return new NotPortableException("takes too long to hash, compare or copy for its size, because of shared references or "
                + "equal hash codes; use a List, or use ids as set elements and map keys");
    }

    /** Charges a shallow copy of a collection, a map or an array. Copying a set or a map hashes its keys again. */
    void copy(@Nullable Object value) throws NotPortableException {
        if (value instanceof Collection<?> collection) {
            charge(collection.size());
            if (value instanceof Set && !(value instanceof SortedSet)) {
                allKeys(new HashSet<>(), null, collection.toArray());
            }
        } else if (value instanceof Map<?, ?> map) {
            charge(2L * map.size());
            if (!(value instanceof SortedMap)) {
                allKeys(new HashSet<>(), null, map.keySet().toArray());
            }
        } else if (value != null && value.getClass().isArray()) {
            charge(Array.getLength(value));
        }
    }

    /** Charges a call of the method on a value, and returns the steps of the worst case. */
    long run(Operation method, @Nullable Object value) throws NotPortableException {
        metCycle = false;
        walked = null;
        long steps = walk(method, value, 0);
        if (metCycle && steps > limit / ROUNDS) {
            throw tooExpensive();
        }
        return steps;
    }

    /** Charges the conversion of a value to text, and returns the estimated length. Here one step is one character. */
    long print(@Nullable Object value) throws NotPortableException {
        long characters = run(Operation.PRINT, value);
        printable -= characters;
        if (printable < 0) {
            throw new NotPortableException("is an exception whose fields are too long to print for its size, because of shared "
                    + "references; store ids in the exception instead of objects");
        }
        return characters;
    }

    /**
     * Records the length of an exception's own message. Calling {@code getMessage} to measure the length could already
     * be too expensive.
     */
    void message(Throwable error, long characters) {
        messages.put(error, characters);
    }

    private long walk(Operation method, @Nullable Object value, int depth) throws NotPortableException {
        charge(1);
        if (value == null || value instanceof Integer || value instanceof Long || value instanceof Enum) {
            return 1 + (method == Operation.PRINT ? flat(printedLength(value)) : 0);
        }
        if (value instanceof String text) {
            // The hash code of a string is cached, and comparing is fast. Printing needs memory.
            return 1 + flat(method == Operation.HASH ? 0 : text.length() / (method == Operation.PRINT ? 1 : 32));
        }
        if (depth > StateFormat.MAX_DEPTH) {
            throw new NotPortableException("contains itself or is nested too deeply to be hashed, compared or printed; use a List, "
                    + "or use ids as set elements and map keys");
        }
        Walked cached = walked == null ? null : walked.get(value);
        if (cached != null) {
            charge(cached.charged());
            return cached.steps();
        }
        long before = spent;
        long steps = JdkTypes.isOfJdk(value.getClass())
                ? 1 + walkContent(method, value, depth + 1)
                : walkFields(method, value, depth);
        if (method == Operation.PRINT && value instanceof Throwable error) {
            steps += flat(error.getClass().getName().length() + messages.getOrDefault(error, 0L));
        }
        if (spent - before >= LARGE) {
            Map<Object, Walked> large = walked == null ? new IdentityHashMap<>() : walked;
            large.put(value, new Walked(spent - before, steps));
            walked = large;
        }
        return steps;
    }

    private long walkFields(Operation method, Object value, int depth) throws NotPortableException {
        Operation.Reads reads = method.reads(value.getClass());
        if (reads.isOverridden() && method != Operation.PRINT && allowed.isForeignException(value.getClass())) {
            throw new NotPortableException("is a library exception with its own hashCode, equals or compareTo, used as a set element"
                    + " or map key; use a List");
        }
        Set<Object> enclosing = path;
        if (enclosing == null) {
            enclosing = Collections.newSetFromMap(new IdentityHashMap<>());
            path = enclosing;
        }
        if (!enclosing.add(value)) {
            metCycle = true;
            return 1;
        }
        try {
            long steps = 1 + (inheritsFromJdk(value.getClass()) ? walkContent(method, value, depth + 1) : 0);
            if (method == Operation.PRINT) {
                steps += flat(value.getClass().getName().length());
            }
            for (Field field : reads.fields()) {
                steps += walk(method, field.get(value), depth + 1);
            }
            return Math.min(steps, limit + 1);
        } catch (IllegalAccessException e) {
            throw Unreadable.because(e);
        } finally {
            enclosing.remove(value);
        }
    }

    private static boolean inheritsFromJdk(Class<?> type) {
        Class<?> ancestor = type;
        while (!JdkTypes.isOfJdk(ancestor)) {
            ancestor = ancestor.getSuperclass();
        }
        return Collection.class.isAssignableFrom(ancestor) || Map.class.isAssignableFrom(ancestor);
    }

    /** Walks the content of a JDK object in the same way as the JDK's implementation of the method. */
    private long walkContent(Operation method, Object value, int depth) throws NotPortableException {
        long steps = 0;
        if (value instanceof Map<?, ?> map) {
            for (Map.Entry<?, ?> entry : map.entrySet()) {
                steps += walk(method, entry.getKey(), depth) + walk(method, entry.getValue(), depth);
            }
            return lookUps(method, value, map.keySet(), steps);
        }
        if (value instanceof Collection<?> collection) {
            for (Object each : collection) {
                steps += walk(method, each, depth);
            }
            return value instanceof Set ? lookUps(method, value, collection, steps) : Math.min(steps, limit + 1);
        }
        if (value instanceof Object[] array) {
            return walkContent(method, Arrays.asList(array), depth);
        }
        if (value instanceof Map.Entry<?, ?> entry) {
            return walk(method, entry.getKey(), depth) + walk(method, entry.getValue(), depth);
        }
        if (value instanceof Optional<?> optional) {
            return walk(method, optional.orElse(null), depth);
        }
        if (value instanceof AtomicReference<?> reference && method == Operation.PRINT) {
            return walk(method, reference.get(), depth);
        }
        return flat(method == Operation.PRINT ? printedLength(value) : length(value) / 8);
    }

    /** Returns the length of the text of null, an enum constant or a JDK value that holds no other objects. */
    private static long printedLength(@Nullable Object value) {
        if (value instanceof BitSet bits) {
            return 10L * bits.cardinality();
        }
        if (value instanceof Enum<?> constant) {
            return constant.name().length();
        }
        if (value instanceof Throwable) {
            return 0;
        }
        return value != null && value.getClass().isArray()
                ? 4L * length(value)
                : String.valueOf(value).length();
    }

    /**
     * Scales the steps for {@code equals} of a set or map, which looks up each key up to twice. All keys may collide.
     */
    private long lookUps(Operation method, Object container, Collection<?> keys, long steps) {
        long factor = method != Operation.EQUALS ? 1 : hasCheapKeys(container, keys) ? 2 : 2L * keys.size();
        return (long) Math.min((double) steps * factor, (double) (limit + 1));
    }

    private long flat(long steps) throws NotPortableException {
        charge(steps);
        return steps;
    }

    /** Returns the size of a JDK value that holds no other objects. */
    private static int length(Object value) {
        if (value.getClass().isArray()) {
            return Array.getLength(value);
        }
        if (value instanceof BitSet bits) {
            return bits.length();
        }
        if (value instanceof CharSequence text) {
            return text.length();
        }
        if (value instanceof BigDecimal number) {
            return number.precision();
        }
        if (value instanceof BigInteger number) {
            return number.bitLength() / 3;
        }
        boolean isText = value instanceof URI
                || value instanceof File
                || value instanceof Path
                || value instanceof Locale
                || value instanceof Pattern
                || value instanceof InetAddress
                || value instanceof InetSocketAddress;
        return isText ? value.toString().length() : 0;
    }

    private static boolean hasCheapKeys(Object container, Collection<?> keys) {
        if (container instanceof Hashtable || container instanceof CopyOnWriteArraySet || probes(container)) {
            return false;
        }
        Class<?> common = null;
        for (Object key : keys) {
            if (key != null && key.getClass() != common) {
                if (common != null || !SIMPLE_KEYS.contains(key.getClass())) {
                    return false;
                }
                common = key.getClass();
            }
        }
        return true;
    }

    private static boolean probes(Object container) {
        return container.getClass().getName().startsWith(PROBING);
    }

    /** Returns whether a container hashes or compares the elements or keys that are added. */
    static boolean looksAtKeys(Object container) {
        return container instanceof Set
                || container instanceof PriorityQueue
                || container instanceof Map && !(container instanceof IdentityHashMap);
    }

    /** Charges the keys of one container. */
    interface Keys {

        /**
         * Charges one key. Call this method for each index in turn, directly before the key is added, because a key may
         * refer to the container itself.
         */
        void add(int index) throws NotPortableException;
    }

    /**
     * Starts to charge the filling of a container.
     *
     * @param container the container, or another instance of its class
     * @param comparator the comparator of a sorted container
     */
    Keys keys(Object container, @Nullable Comparator<?> comparator, @Nullable Object[] keys) {
        if (!looksAtKeys(container) || hasCheapKeys(container, Arrays.asList(keys))) {
            return index -> {};
        }
        if (container instanceof SortedSet || container instanceof SortedMap || container instanceof PriorityQueue) {
            // An application's comparator may read as much of a key as equals does.
            boolean isNatural = comparator == null || JdkTypes.isOfJdk(comparator.getClass());
            return new Sorted(isNatural ? Operation.COMPARE : Operation.EQUALS, keys);
        }
        return new Hashed(container, keys);
    }

    /** Charges all keys at once, for a container that is already filled or is created in one step. */
    void allKeys(Object container, @Nullable Comparator<?> comparator, @Nullable Object[] keys)
            throws NotPortableException {
        Keys charges = keys(container, comparator, keys);
        for (int i = 0; i < keys.length; i++) {
            charges.add(i);
        }
    }

    private final class Sorted implements Keys {

        private final Operation method;
        private final @Nullable Object[] keys;

        private long heaviest;

        Sorted(Operation method, @Nullable Object[] keys) {
            this.method = method;
            this.keys = keys;
        }

        @Override
        public void add(int index) throws NotPortableException {
            long before = spent;
            run(method, keys[index]);
            int comparisons = Integer.SIZE - Integer.numberOfLeadingZeros(index);
            long steps = spent - before;
            // Most comparisons end with the smaller key, but one may read all of a large key near the root.
            charge(steps * comparisons + heaviest / 16);
            heaviest = Math.max(heaviest, steps);
        }
    }

    private final class Hashed implements Keys {

        private final @Nullable Object[] keys;
        private final boolean comparesWithAll;

        /** By index: the steps of <code>equals</code>, or 0 until the key collides. */
        private final long[] comparing;

        /** By index: the previous key with the same hash code, or -1. */
        private final int[] previous;

        private final Map<Integer, Integer> lastByHash = new HashMap<>();

        /** For linear probing: the index of the key in each slot, plus one. */
        private final int[] slots;

        Hashed(Object container, @Nullable Object[] keys) {
            this.keys = keys;
            this.comparesWithAll = container instanceof CopyOnWriteArraySet;
            this.comparing = new long[keys.length];
            this.previous = new int[keys.length];
            this.slots = new int[probes(container) ? 2 * keys.length : 0];
        }

        @Override
        public void add(int index) throws NotPortableException {
            Object key = keys[index];
            run(Operation.HASH, key);
            int hash = key == null || comparesWithAll || keys.length == 1 ? 0 : key.hashCode();
            if (slots.length > 0) {
                // Set.of compares two elements directly, without their hash codes.
                int slot = keys.length == 2 ? 0 : Math.floorMod(hash, slots.length);
                for (; slots[slot] != 0; slot = (slot + 1) % slots.length) {
                    compare(index, slots[slot] - 1);
                }
                slots[slot] = index + 1;
            } else {
                Integer last = lastByHash.put(hash, index);
                previous[index] = last == null ? -1 : last;
                for (int other = previous[index]; other >= 0; other = previous[other]) {
                    compare(index, other);
                }
            }
        }

        private void compare(int one, int other) throws NotPortableException {
            charge(Math.max(comparing(one), comparing(other)));
        }

        private long comparing(int index) throws NotPortableException {
            if (comparing[index] == 0) {
                comparing[index] = run(Operation.EQUALS, keys[index]);
            }
            return comparing[index];
        }
    }
}
