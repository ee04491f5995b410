package org.hatask.internal.codec;

import java.io.IOException;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A collection or map of the JDK that is made empty and filled then: written as an array of its elements, or of keys and values in
 * turn. Before them stands the comparator, where it can have one.
 */
final class Container extends Shape {

    private final Function<@Nullable Comparator<Object>, Object> empty;
    private final boolean isSorted;
    private final Place comparators;
    private final Place[] places;

    /**
     * @param empty makes one; gets the comparator where it is sorted by one
     * @param isSorted whether it can have a comparator
     * @param declared where it is
     */
    Container(
            Class<?> type,
            Function<@Nullable Comparator<Object>, Object> empty,
            boolean isSorted,
            Shapes shapes,
            DeclaredType declared) {
        super(type.getName(), type);
        this.empty = empty;
        this.isSorted = isSorted;
        this.comparators = shapes.place(Comparator.class);
        this.places = places(shapes, held(type, declared));
    }

    /** The type with what this place is declared to hold. */
    static DeclaredType held(Class<?> type, DeclaredType declared) {
        return new DeclaredType(
                type,
                Map.class.isAssignableFrom(type)
                        ? List.of(declared.argumentOf(Map.class, 0), declared.argumentOf(Map.class, 1))
                        : List.of(declared.argumentOf(Iterable.class, 0)));
    }

    /** Those of elements, or of keys and values. */
    static Place[] places(Shapes shapes, DeclaredType container) {
        return container.arguments().stream().map(shapes::place).toArray(Place[]::new);
    }

    @Override
    Map<String, Place> held() {
        return Place.each(places);
    }

    @Override
    void write(StateWriter out, Object value) throws IOException {
        if (Budget.looksAtKeys(value)) {
            Collection<?> keys = value instanceof Map<?, ?> map ? map.keySet() : (Collection<?>) value;
            out.costs(budget -> budget.allKeys(value, isSorted ? comparator(value) : null, keys.toArray()));
        }
        out.startArray();
        if (isSorted) {
            try {
                out.value(comparators, comparator(value));
            } catch (NotPortableException e) {
                throw e.in("comparator()");
            }
        }
        int index = 0;
        try {
            if (value instanceof Map<?, ?> map) {
                for (Map.Entry<?, ?> entry : map.entrySet()) {
                    out.value(places[0], entry.getKey());
                    out.value(places[1], entry.getValue());
                    index++;
                }
            } else {
                for (Object each : (Iterable<?>) value) {
                    out.value(places[0], each);
                    index++;
                }
            }
        } catch (NotPortableException e) {
            throw e.in("[" + index + "]");
        }
        out.json().writeEndArray();
    }

    private static @Nullable Comparator<?> comparator(Object value) {
        if (value instanceof SortedSet<?> set) {
            return set.comparator();
        }
        return value instanceof SortedMap<?, ?> map ? map.comparator() : ((PriorityQueue<?>) value).comparator();
    }

    @Override
    Object read(StateReader in, int number) throws IOException {
        return read(in, number, null);
    }

    /** @param target is filled; null to make one */
    @SuppressWarnings("unchecked")
    Object read(StateReader in, int number, @Nullable Object target) throws IOException {
        in.startArray(type().getName());
        Comparator<Object> order = null;
        if (isSorted) {
            in.json().nextToken();
            order = (Comparator<Object>) in.value(comparators);
            if (order instanceof Throwable) {
                throw in.misfit("comparator");
            }
        }
        if (target != null && order != null) {
            throw new NotPortableException("is sorted by a comparator, but of a class of its own");
        }
        Object container = target != null ? target : empty.apply(order);
        if (target == null) {
            in.there(number, container);
        }
        boolean looksAtItems = isSorted || container instanceof Set || container instanceof Map;
        StateReader.Items items = in.items(looksAtItems, places);
        Comparator<Object> comparator = order;
        return in.filled(container, items, () -> fill(in, container, comparator, items.parts()));
    }

    @SuppressWarnings("unchecked")
    private void fill(StateReader in, Object container, @Nullable Comparator<?> order, @Nullable Object[] items)
            throws IOException {
        try {
            if (container instanceof Map<?, ?> map) {
                Budget.Keys keys = in.budget().keys(container, order, JdkContainers.keys(items));
                for (int i = 0; i + 1 < items.length; i += 2) {
                    keys.add(i / 2);
                    ((Map<@Nullable Object, @Nullable Object>) map).put(items[i], items[i + 1]);
                }
            } else if (container instanceof CopyOnWriteArrayList<?> list) {
                // Each single add would copy the list.
                ((Collection<@Nullable Object>) list).addAll(Arrays.asList(items));
            } else {
                Budget.Keys keys = in.budget().keys(container, order, items);
                for (int i = 0; i < items.length; i++) {
                    keys.add(i);
                    ((Collection<@Nullable Object>) container).add(items[i]);
                }
            }
        } catch (RuntimeException e) {
            throw in.misfit(type().getName());
        }
    }
}
