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
 * Limits the work that decoding one input may cause in addition to parsing, so that a small crafted input cannot block
 * a thread for hours. Shared references make hashing and copying exponential in the size of the input, and equal hash
 * codes make filling a set quadratic. Such work cannot be interrupted, so the reader estimates and charges the work in
 * advance. To <em>charge</em> work is to subtract its steps from the budget, and to fail if the budget is used up. One
 * step is about one visited object. An instance is used by one thread.
 *
 * <p>A <em>walk</em> estimates a call of {@code hashCode}, {@code equals}, {@code compareTo} or {@code toString} by
 * visiting the objects that the call would visit. A <em>key</em> is a map key, or an element of a set or priority
 * queue.
 */
final class DecodingBudget {

    /** The steps that every input may use, regardless of its size. They take a fraction of a second. */
    private static final long BASE_STEPS = 20_000_000;

    private static final long STEPS_PER_BYTE = 32;

    /**
     * The characters that the exceptions of every input may print. Text needs memory, so this limit is much lower than
     * the limit for steps.
     */
    private static final long PRINTED_BASE = 250_000;

    private static final long PRINTED_PER_BYTE = 8;

    /** A real cycle repeats its work until the stack overflows, which takes about this many rounds. */
    private static final long CYCLE_ROUNDS = 1000;

    /** The result of walking an object is cached if the walk costs at least this many steps. */
    private static final long MIN_CACHED_STEPS = 1000;

    /** Hash tables keep colliding keys of one of these classes in a balanced tree. */
    private static final Set<Class<?>> SIMPLE_KEYS = Set.of(String.class, Integer.class, Long.class, UUID.class);

    /**
     * The class name prefix of {@code Set.of} and {@code Map.of}, which probe linearly in a table with two slots per
     * key.
     */
    private static final String LINEAR_PROBING_PREFIX = "java.util.ImmutableCollections";

    private final AllowedClasses allowed;
    private final long limit;
    private long spentSteps;
    private long printableCharacters;

    /** The total length of the constructor arguments of each exception, including the message. */
    private final Map<Throwable, Long> messageLengths = new IdentityHashMap<>(0);

    /**
     * The non-JDK objects that enclose the current point of the walk. Their code may stop at a cycle, for example by
     * reading only an id.
     */
    private final Set<Object> enclosingObjects = Collections.newSetFromMap(new IdentityHashMap<>(0));

    private boolean metCycle;

    /**
     * The cached results for the large objects of the current walk. The cache lets an exponential walk exhaust the
     * budget quickly.
     */
    private @Nullable Map<Object, WalkResult> walkResults;

    /** The steps that a walk has charged, and the steps that the real call would take in the worst case. */
    private record WalkResult(long charged, long steps) {}

    /**
     * Creates the budget for an input of this many bytes. The steps are divided by {@code divisor}: 1 for reading, and
     * more for an estimate with a safety margin.
     */
    DecodingBudget(AllowedClasses allowed, int inputLength, int divisor) {
        this.allowed = allowed;
        this.limit = (BASE_STEPS + STEPS_PER_BYTE * inputLength) / divisor;
        this.printableCharacters = PRINTED_BASE + PRINTED_PER_BYTE * inputLength;
    }

    void charge(long steps) throws ValueCodecException {
        // The cap prevents an overflow; any value above the limit has the same effect.
        spentSteps += Math.min(steps, limit + 1);
        if (spentSteps > limit) {
            throw tooExpensive();
        }
    }

    private static ValueCodecException tooExpensive() {
        return new ValueCodecException(
                "takes too long to hash, compare or copy for its size, because of shared references or "
                        + "equal hash codes; use a List, or use ids as set elements and map keys");
    }

    /** Charges a shallow copy of a collection, a map or an array. Copying a set or a map hashes its keys again. */
    void chargeCopy(@Nullable Object value) throws ValueCodecException {
        if (value instanceof Collection<?> collection) {
            charge(collection.size());
            if (value instanceof Set && !(value instanceof SortedSet)) {
                chargeAllKeys(new HashSet<>(), null, collection.toArray());
            }
        } else if (value instanceof Map<?, ?> map) {
            charge(2L * map.size());
            if (!(value instanceof SortedMap)) {
                chargeAllKeys(new HashSet<>(), null, map.keySet().toArray());
            }
        } else if (value != null && value.getClass().isArray()) {
            charge(Array.getLength(value));
        }
    }

    /** Charges a call of the method on a value, and returns the steps of the worst case. */
    long chargeCall(ObjectMethod method, @Nullable Object value) throws ValueCodecException {
        metCycle = false;
        walkResults = null;
        long steps = walk(method, value, 0);
        if (metCycle && steps > limit / CYCLE_ROUNDS) {
            throw tooExpensive();
        }
        return steps;
    }

    /** Charges the conversion of a value to text, and returns the estimated length. Here one step is one character. */
    long chargePrint(@Nullable Object value) throws ValueCodecException {
        long characters = chargeCall(ObjectMethod.PRINT, value);
        printableCharacters -= characters;
        if (printableCharacters < 0) {
            throw new ValueCodecException(
                    "is an exception whose fields are too long to print for its size, because of shared "
                            + "references; store ids in the exception instead of objects");
        }
        return characters;
    }

    /**
     * Records the length of an exception's own message. Calling {@code getMessage} to measure the length could already
     * be too expensive.
     */
    void recordMessageLength(Throwable error, long characters) {
        messageLengths.put(error, characters);
    }

    private long walk(ObjectMethod method, @Nullable Object value, int depth) throws ValueCodecException {
        charge(1);
        if (value == null || value instanceof Integer || value instanceof Long || value instanceof Enum) {
            return 1 + (method == ObjectMethod.PRINT ? chargeAndReturn(printedLength(value)) : 0);
        }
        if (value instanceof String text) {
            // The hash code of a string is cached, and comparing is fast. Printing needs memory.
            return 1
                    + chargeAndReturn(
                            method == ObjectMethod.HASH ? 0 : text.length() / (method == ObjectMethod.PRINT ? 1 : 32));
        }
        if (depth > StateFormat.MAX_DEPTH) {
            throw new ValueCodecException(
                    "contains itself or is nested too deeply to be hashed, compared or printed; use a List, "
                            + "or use ids as set elements and map keys");
        }
        WalkResult cached = walkResults == null ? null : walkResults.get(value);
        if (cached != null) {
            charge(cached.charged());
            return cached.steps();
        }
        long before = spentSteps;
        long steps = JdkTypes.isJdkClass(value.getClass())
                ? 1 + walkContent(method, value, depth + 1)
                : walkFields(method, value, depth);
        if (method == ObjectMethod.PRINT && value instanceof Throwable error) {
            steps += chargeAndReturn(error.getClass().getName().length() + messageLengths.getOrDefault(error, 0L));
        }
        if (spentSteps - before >= MIN_CACHED_STEPS) {
            Map<Object, WalkResult> large = walkResults == null ? new IdentityHashMap<>() : walkResults;
            large.put(value, new WalkResult(spentSteps - before, steps));
            walkResults = large;
        }
        return steps;
    }

    private long walkFields(ObjectMethod method, Object value, int depth) throws ValueCodecException {
        ObjectMethod.FieldUsage reads = method.fieldUsage(value.getClass());
        if (reads.isOverridden() && method != ObjectMethod.PRINT && allowed.isForeignException(value.getClass())) {
            throw new ValueCodecException(
                    "is a library exception with its own hashCode, equals or compareTo, used as a set element"
                            + " or map key; use a List");
        }
        if (!enclosingObjects.add(value)) {
            metCycle = true;
            return 1;
        }
        try {
            long steps = 1 + (extendsJdkContainer(value.getClass()) ? walkContent(method, value, depth + 1) : 0);
            if (method == ObjectMethod.PRINT) {
                steps += chargeAndReturn(value.getClass().getName().length());
            }
            for (Field field : reads.fields()) {
                steps += walk(method, field.get(value), depth + 1);
            }
            return Math.min(steps, limit + 1);
        } catch (IllegalAccessException e) {
            throw AccessFailures.translate(e);
        } finally {
            enclosingObjects.remove(value);
        }
    }

    private static boolean extendsJdkContainer(Class<?> type) {
        Class<?> ancestor = type;
        while (!JdkTypes.isJdkClass(ancestor)) {
            ancestor = ancestor.getSuperclass();
        }
        return Collection.class.isAssignableFrom(ancestor) || Map.class.isAssignableFrom(ancestor);
    }

    /** Walks the content of a JDK object in the same way as the JDK's implementation of the method. */
    private long walkContent(ObjectMethod method, Object value, int depth) throws ValueCodecException {
        long steps = 0;
        if (value instanceof Map<?, ?> map) {
            for (Map.Entry<?, ?> entry : map.entrySet()) {
                steps += walk(method, entry.getKey(), depth) + walk(method, entry.getValue(), depth);
            }
            return scaleForLookups(method, value, map.keySet(), steps);
        }
        if (value instanceof Collection<?> collection) {
            for (Object each : collection) {
                steps += walk(method, each, depth);
            }
            return value instanceof Set
                    ? scaleForLookups(method, value, collection, steps)
                    : Math.min(steps, limit + 1);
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
        if (value instanceof AtomicReference<?> reference && method == ObjectMethod.PRINT) {
            return walk(method, reference.get(), depth);
        }
        return chargeAndReturn(method == ObjectMethod.PRINT ? printedLength(value) : length(value) / 8);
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
    private long scaleForLookups(ObjectMethod method, Object container, Collection<?> keys, long steps) {
        long factor = method != ObjectMethod.EQUALS ? 1 : hasCheapKeys(container, keys) ? 2 : 2L * keys.size();
        return (long) Math.min((double) steps * factor, (double) (limit + 1));
    }

    private long chargeAndReturn(long steps) throws ValueCodecException {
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

    /** Returns whether lookups stay fast even if all keys have the same hash code. */
    private static boolean hasCheapKeys(Object container, Collection<?> keys) {
        if (container instanceof Hashtable
                || container instanceof CopyOnWriteArraySet
                || usesLinearProbing(container)) {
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

    private static boolean usesLinearProbing(Object container) {
        return container.getClass().getName().startsWith(LINEAR_PROBING_PREFIX);
    }

    /** Returns whether a container hashes or compares the elements or keys that are added. */
    static boolean hashesOrComparesKeys(Object container) {
        return container instanceof Set
                || container instanceof PriorityQueue
                || container instanceof Map && !(container instanceof IdentityHashMap);
    }

    /** Charges the keys of one container. */
    interface KeyCharger {

        /**
         * Charges one key. Call this method for each index in turn, directly before the key is added, because a key may
         * refer to the container itself.
         */
        void add(int index) throws ValueCodecException;
    }

    /**
     * Starts to charge the filling of a container.
     *
     * @param container the container, or another instance of its class
     * @param comparator the comparator of a sorted container
     */
    KeyCharger keyCharger(Object container, @Nullable Comparator<?> comparator, @Nullable Object[] keys) {
        if (!hashesOrComparesKeys(container) || hasCheapKeys(container, Arrays.asList(keys))) {
            return index -> {};
        }
        if (container instanceof SortedSet || container instanceof SortedMap || container instanceof PriorityQueue) {
            // An application's comparator may read as much of a key as equals does.
            boolean isNatural = comparator == null || JdkTypes.isJdkClass(comparator.getClass());
            return new SortedKeyCharger(isNatural ? ObjectMethod.COMPARE : ObjectMethod.EQUALS, keys);
        }
        return new HashedKeyCharger(container, keys);
    }

    /** Charges all keys at once, for a container that is already filled or is created in one step. */
    void chargeAllKeys(Object container, @Nullable Comparator<?> comparator, @Nullable Object[] keys)
            throws ValueCodecException {
        KeyCharger charges = keyCharger(container, comparator, keys);
        for (int i = 0; i < keys.length; i++) {
            charges.add(i);
        }
    }

    private final class SortedKeyCharger implements KeyCharger {

        private final ObjectMethod method;
        private final @Nullable Object[] keys;

        private long maxKeySteps;

        SortedKeyCharger(ObjectMethod method, @Nullable Object[] keys) {
            this.method = method;
            this.keys = keys;
        }

        @Override
        public void add(int index) throws ValueCodecException {
            long before = spentSteps;
            chargeCall(method, keys[index]);
            int comparisons = Integer.SIZE - Integer.numberOfLeadingZeros(index);
            long steps = spentSteps - before;
            // Most comparisons end with the smaller key, but one may read all of a large key near the root.
            charge(steps * comparisons + maxKeySteps / 16);
            maxKeySteps = Math.max(maxKeySteps, steps);
        }
    }

    private final class HashedKeyCharger implements KeyCharger {

        private final @Nullable Object[] keys;
        private final boolean comparesWithAll;

        /** By index: the steps of <code>equals</code>, or 0 until the key collides. */
        private final long[] equalsSteps;

        /** By index: the previous key with the same hash code, or -1. */
        private final int[] previousWithSameHash;

        private final Map<Integer, Integer> lastByHash = new HashMap<>();

        /** For linear probing: the index of the key in each slot, plus one. */
        private final int[] slots;

        HashedKeyCharger(Object container, @Nullable Object[] keys) {
            this.keys = keys;
            this.comparesWithAll = container instanceof CopyOnWriteArraySet;
            this.equalsSteps = new long[keys.length];
            this.previousWithSameHash = new int[keys.length];
            this.slots = new int[usesLinearProbing(container) ? 2 * keys.length : 0];
        }

        @Override
        public void add(int index) throws ValueCodecException {
            Object key = keys[index];
            chargeCall(ObjectMethod.HASH, key);
            int hash = key == null || comparesWithAll || keys.length == 1 ? 0 : key.hashCode();
            if (slots.length > 0) {
                // Set.of compares two elements directly, without their hash codes.
                int slot = keys.length == 2 ? 0 : Math.floorMod(hash, slots.length);
                for (; slots[slot] != 0; slot = (slot + 1) % slots.length) {
                    chargeComparison(index, slots[slot] - 1);
                }
                slots[slot] = index + 1;
            } else {
                Integer last = lastByHash.put(hash, index);
                previousWithSameHash[index] = last == null ? -1 : last;
                for (int other = previousWithSameHash[index]; other >= 0; other = previousWithSameHash[other]) {
                    chargeComparison(index, other);
                }
            }
        }

        private void chargeComparison(int one, int other) throws ValueCodecException {
            charge(Math.max(equalsStepsOf(one), equalsStepsOf(other)));
        }

        private long equalsStepsOf(int index) throws ValueCodecException {
            if (equalsSteps[index] == 0) {
                equalsSteps[index] = chargeCall(ObjectMethod.EQUALS, keys[index]);
            }
            return equalsSteps[index];
        }
    }
}
