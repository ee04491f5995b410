package org.hatask.internal.codec.jdk;

import java.io.IOException;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import org.hatask.internal.codec.format.DeclaredType;
import org.hatask.internal.codec.format.DecodingBudget;
import org.hatask.internal.codec.format.JdkClasses;
import org.hatask.internal.codec.format.Shape;
import org.hatask.internal.codec.format.Shapes;
import org.hatask.internal.codec.format.StandIns;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.StateWriter;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.codec.format.ValuePosition;
import org.jspecify.annotations.Nullable;

/**
 * Serializes a JDK collection or map that is created empty and then filled. The JSON is an array of the elements, or of
 * alternating keys and values. For a sorted container, the array starts with the comparator.
 */
public final class ContainerShape extends Shape {

    private final Function<@Nullable Comparator<Object>, Object> factory;
    private final boolean isSorted;
    private final ValuePosition comparatorPosition;
    /** The declared type of the elements, or the declared types of the keys and the values. */
    private final ValuePosition[] positions;

    /**
     * Creates the shape of one container class.
     *
     * @param factory creates an empty container; receives the comparator of a sorted container
     * @param isSorted whether the container can have a comparator
     * @param declared the declared type of the position that holds the container
     */
    public ContainerShape(
            Class<?> type,
            Function<@Nullable Comparator<Object>, Object> factory,
            boolean isSorted,
            Shapes shapes,
            DeclaredType declared) {
        super(type.getName(), type, Form.ARRAY);
        this.factory = factory;
        this.isSorted = isSorted;
        this.comparatorPosition = shapes.position(Comparator.class);
        this.positions = positions(shapes, withDeclaredArguments(type, declared));
    }

    /** Returns the container class with the element type, or the key and value types, of the declared type. */
    static DeclaredType withDeclaredArguments(Class<?> type, DeclaredType declared) {
        return new DeclaredType(
                type,
                Map.class.isAssignableFrom(type)
                        ? List.of(declared.argumentOf(Map.class, 0), declared.argumentOf(Map.class, 1))
                        : List.of(declared.argumentOf(Iterable.class, 0)));
    }

    /** Returns the position of the elements, or the positions of the keys and the values. */
    static ValuePosition[] positions(Shapes shapes, DeclaredType container) {
        return container.arguments().stream().map(shapes::position).toArray(ValuePosition[]::new);
    }

    @Override
    public Map<String, ValuePosition> childPositions() {
        return ValuePosition.byPathName(positions);
    }

    @Override
    public void write(StateWriter out, Object value) throws IOException {
        if (value instanceof Properties properties
                && !properties.stringPropertyNames().stream().allMatch(properties::containsKey)) {
            throw new ValueCodecException("is a Properties object whose defaults would be lost; copy all its"
                    + " stringPropertyNames() to one without defaults");
        }
        if (DecodingBudget.hashesOrComparesKeys(value)) {
            Collection<?> keys = value instanceof Map<?, ?> map ? map.keySet() : (Collection<?>) value;
            out.addReadCost(budget -> budget.chargeAllKeys(value, keys.toArray()));
        }
        out.startArray();
        if (isSorted) {
            try {
                out.writeValue(comparatorPosition, StandIns.comparator(value));
            } catch (ValueCodecException e) {
                throw e.prependPath("comparator()");
            }
        }
        int index = 0;
        try {
            if (value instanceof Map<?, ?> map) {
                for (Map.Entry<?, ?> entry : map.entrySet()) {
                    out.writeValue(positions[0], entry.getKey());
                    out.writeValue(positions[1], entry.getValue());
                    index++;
                }
            } else {
                for (Object each : (Iterable<?>) value) {
                    out.writeValue(positions[0], each);
                    index++;
                }
            }
        } catch (ValueCodecException e) {
            throw e.prependPath("[" + index + "]");
        }
        out.json().writeEndArray();
    }

    @Override
    public Object read(StateReader in, int number) throws IOException {
        Object container = factory.apply(readStart(in));
        in.register(number, container);
        boolean comparesItems = comparesItems(container);
        StateReader.Items items = in.readItems(comparesItems, positions);
        if (comparesItems) {
            in.refillAfterHooks(() -> refill(in, container));
        }
        return in.fillWhenResolved(container, items, () -> fill(in, container, items.parts()));
    }

    /** Reads the content of an open object whose class extends the container class. It is added after the fields. */
    public void readInherited(StateReader in, int number, Object target, InheritedContent content) throws IOException {
        if (readStart(in) != null) {
            throw new ValueCodecException("is a subclass of a sorted collection or map and has a comparator, which is"
                    + " not supported; pass its content in a JDK collection");
        }
        StateReader.Items items = in.afterFieldsOf(number, in.readItems(comparesItems(target), positions));
        in.fillWhenResolved(target, items, () -> content.fill(in, target, items.parts()));
    }

    private boolean comparesItems(Object container) {
        return isSorted || container instanceof Set || container instanceof Map;
    }

    /** Reads the start of the array, and returns the comparator. */
    @SuppressWarnings("unchecked")
    private @Nullable Comparator<Object> readStart(StateReader in) throws IOException {
        in.startArray(type().getName());
        if (!isSorted) {
            return null;
        }
        in.json().nextToken();
        Comparator<Object> order = (Comparator<Object>) in.readValue(comparatorPosition);
        // An exception of any library passes the class check, so its code must not run as a comparator.
        if (order instanceof Throwable) {
            throw in.typeMismatch("comparator");
        }
        return order;
    }

    private void refill(StateReader in, Object container) throws IOException {
        @Nullable Object[] items = JdkClasses.items(container);
        if (container instanceof Map<?, ?> map) {
            map.clear();
        } else {
            ((Collection<?>) container).clear();
        }
        fill(in, container, items);
    }

    @SuppressWarnings("unchecked")
    private void fill(StateReader in, Object container, @Nullable Object[] items) throws IOException {
        try {
            if (container instanceof Map<?, ?> map) {
                DecodingBudget.KeyCharger keys = in.budget().keyCharger(container, JdkContainers.keys(items));
                for (int i = 0; i + 1 < items.length; i += 2) {
                    keys.add(i / 2);
                    ((Map<@Nullable Object, @Nullable Object>) map).put(items[i], items[i + 1]);
                }
            } else if (container instanceof CopyOnWriteArrayList<?> list) {
                // Each single add would copy the list.
                ((Collection<@Nullable Object>) list).addAll(Arrays.asList(items));
            } else {
                DecodingBudget.KeyCharger keys = in.budget().keyCharger(container, items);
                for (int i = 0; i < items.length; i++) {
                    keys.add(i);
                    ((Collection<@Nullable Object>) container).add(items[i]);
                }
            }
        } catch (RuntimeException e) {
            throw in.typeMismatch(type().getName());
        }
        if (items.length > (container instanceof Map<?, ?> map ? 2 * map.size() : ((Collection<?>) container).size())) {
            throw new ValueCodecException("has equal elements or keys, of which all but one would be lost");
        }
    }
}
