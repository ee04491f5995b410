package org.hatask.internal.codec.format;

import java.lang.reflect.Modifier;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.Spliterator;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * Ensures that the copy of a collection or a map finds and orders its entries like the original. The class alone does
 * not decide this: a wrapper hides the container behind it, and a constructor may have set a capacity or an order.
 */
public final class StandIns {

    private static final Class<?> UNMODIFIABLE_SORTED_SET =
            Collections.unmodifiableSortedSet(new TreeSet<>()).getClass();
    private static final Class<?> UNMODIFIABLE_SORTED_MAP =
            Collections.unmodifiableSortedMap(new TreeMap<>()).getClass();
    private static final Class<?> IDENTITY_KEYS =
            new IdentityHashMap<>().keySet().spliterator().getClass();

    private StandIns() {}

    /**
     * Returns the shape for this collection or map, or refuses it.
     *
     * @param shape the shape for the class of the container
     * @param isLenient whether the container belongs to an exception or a user. The application cannot replace such a
     *     container, so it keeps at least its entries and their current order
     */
    static Shape select(ValuePosition position, Shape shape, Object container, ClassRules rules, boolean isLenient)
            throws ValueCodecException {
        if (container instanceof Queue<?> queue) {
            checkQueue(position, shape, queue);
        }
        if (!isLenient && container instanceof Map<?, ?> map) {
            checkMap(position, map);
        }
        Class<?> type = container.getClass();
        if (shape.type() != type
                && JdkClasses.isJdkClass(type)
                && !position.accepts(shape.type())
                && Modifier.isPublic(position.declared().raw().getModifiers())) {
            throw new ValueCodecException("is a " + type.getName() + ", whose copy would not be a " + position
                    + "; copy its content to another collection, or declare a more general type");
        }
        // A wrapper passes on the spliterator of the container behind it.
        boolean mayBeWrapper = type.getNestHost() == Collections.class
                && !(container instanceof List || container instanceof SortedSet || container instanceof SortedMap);
        if (mayBeWrapper || (container instanceof Set && type.getNestHost() == IdentityHashMap.class)) {
            Spliterator<?> keys = keys(container).spliterator();
            if (!isLenient && keys.getClass() == IDENTITY_KEYS) {
                throw new ValueCodecException("is a view of an IdentityHashMap, whose copy would compare with equals;"
                        + " pass its content in a list");
            }
            if (keys.hasCharacteristics(Spliterator.SORTED) && !isEntrySet(container)) {
                Comparator<?> order = keys.getComparator();
                // A library's comparator is usually not allowed, such as that of a user's authorities.
                if (order == null || !(isLenient || rules.belongsToLibrary(order.getClass()))) {
                    if (order != null && order.getClass().isHidden()) {
                        throw new ValueCodecException("is a wrapper of a collection or map that is sorted by a lambda,"
                                + " which cannot be copied; pass its content in a list or a LinkedHashMap, or sort it"
                                + " with a Comparator class of your own");
                    }
                    return position.shape(sortedClass(container));
                }
            }
        }
        return shape.needsTypeName() && container instanceof Map<?, ?> map
                ? CaseInsensitiveMaps.select(position, shape, map)
                : shape;
    }

    /** Returns the comparator of a sorted container, or of a wrapper of one. Null stands for the natural order. */
    @SuppressWarnings("unchecked") // The comparator only gets the keys of this container.
    public static @Nullable Comparator<Object> comparator(Object container) {
        return (Comparator<Object>)
                switch (container) {
                    case SortedSet<?> set -> set.comparator();
                    case SortedMap<?, ?> map -> map.comparator();
                    case PriorityQueue<?> queue -> queue.comparator();
                    default -> keys(container).spliterator().getComparator();
                };
    }

    private static Collection<?> keys(Object container) {
        return container instanceof Map<?, ?> map ? map.keySet() : (Collection<?>) container;
    }

    /** The entries of a sorted map are sorted too, but their set compares them with {@code equals}. */
    private static boolean isEntrySet(Object container) {
        if (container instanceof Collection<?> collection) {
            Iterator<?> elements = collection.iterator();
            return !elements.hasNext() || elements.next() instanceof Map.Entry;
        }
        return false;
    }

    private static Class<?> sortedClass(Object wrapper) {
        Class<?> sorted = wrapper instanceof Map ? UNMODIFIABLE_SORTED_MAP : UNMODIFIABLE_SORTED_SET;
        for (Class<?> each = sorted; each != Object.class; each = each.getSuperclass()) {
            if (each.isInstance(wrapper)) {
                return sorted;
            }
        }
        return wrapper instanceof Map ? TreeMap.class : TreeSet.class;
    }

    private static void checkQueue(ValuePosition position, Shape shape, Queue<?> queue) throws ValueCodecException {
        Class<?> declared = position.declared().raw();
        boolean losesOrder = shape.type() == LinkedList.class && !(queue instanceof Deque);
        boolean isBounded =
                queue instanceof BlockingQueue<?> blocking && blocking.remainingCapacity() < Integer.MAX_VALUE / 2;
        if ((losesOrder || isBounded) && declared != Collection.class && declared != Iterable.class) {
            throw new ValueCodecException("is a " + queue.getClass().getName() + ", whose copy would not keep its order"
                    + " or its capacity; pass a list, an ArrayDeque or a PriorityQueue");
        }
    }

    private static void checkMap(ValuePosition position, Map<?, ?> map) throws ValueCodecException {
        if (WrappedMaps.unwrap(map) instanceof LinkedHashMap<?, ?> linked && isInAccessOrder(linked)) {
            throw new ValueCodecException("is a LinkedHashMap in access order, which a copy would not be; pass"
                    + " new LinkedHashMap<>(map)");
        }
        if (map instanceof IdentityHashMap) {
            for (Object key : map.keySet()) {
                boolean isConstant = key == null || key instanceof Enum || key instanceof Class;
                if (!isConstant && !position.shape(key.getClass()).hasIdentity()) {
                    throw new ValueCodecException("is an IdentityHashMap whose copy would not find a key of the "
                            + key.getClass() + ", because each occurrence arrives as another object; pass a HashMap");
                }
            }
        }
    }

    /** Reads the first key of a clone, because the map has no getter for its order. */
    @SuppressWarnings({"unchecked", "NonApiType"}) // The clone is discarded, and only this class has an access order.
    private static boolean isInAccessOrder(LinkedHashMap<?, ?> map) {
        LinkedHashMap<Object, Object> clone = (LinkedHashMap<Object, Object>) map.clone();
        // A subclass could pass an added key to its own code, such as a listener for evictions.
        while (clone.size() < 2 && map.getClass() == LinkedHashMap.class) {
            clone.put(new Object(), "");
        }
        if (clone.size() < 2) {
            return false;
        }
        Object first = clone.firstEntry().getKey();
        Object _ = clone.getOrDefault(first, "");
        return clone.firstEntry().getKey() != first;
    }
}
