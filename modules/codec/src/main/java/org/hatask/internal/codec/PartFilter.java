package org.hatask.internal.codec;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Predicate;
import org.hatask.internal.codec.Redactor.Part;
import org.jspecify.annotations.Nullable;

/**
 * Applies a {@link Redactor} to the fields and container elements that {@link StateWriter} is about to write. A part
 * that cannot be serialized is replaced or omitted, so that the rest of the value is still written.
 */
final class PartFilter {

    private final Redactor redactor;
    private final AllowedClasses allowed;
    private final Predicate<Object> isBean;

    /** Where each value that passed the filter was found. */
    private final Map<Object, Part> parts = new IdentityHashMap<>();

    /** The part whose content is being written. */
    private @Nullable Part current;

    PartFilter(Redactor redactor, AllowedClasses allowed, Predicate<Object> isBean) {
        this.redactor = redactor;
        this.allowed = allowed;
        this.isBean = isBean;
    }

    /** Starts the content of a value, and returns the argument for {@link #leave}. */
    @Nullable
    Part enter(Object value) {
        Part outer = current;
        current = parts.getOrDefault(value, outer);
        return outer;
    }

    void leave(@Nullable Part outer) {
        current = outer;
    }

    /** Returns the items to write. With two positions the items are the keys and values of a map. */
    @Nullable
    Object[] filter(@Nullable Object[] items, ValuePosition[] positions, boolean restricted) {
        int step = positions.length == 2 && items.length % 2 == 0 ? 2 : 1;
        List<@Nullable Object> kept = new ArrayList<>(items.length);
        for (int first = 0; first < items.length; first += step) {
            int sizeBefore = kept.size();
            for (int i = first; i < first + step; i++) {
                Object item = items[i];
                String name = i > first && items[first] instanceof String key ? key : "";
                boolean isKey = step == 2 && i == first;
                Object part = item == null
                        ? null
                        : filter(
                                positions[i % positions.length],
                                new Part(current, null, name, isKey, item),
                                restricted);
                if (part == null && item != null) {
                    kept.subList(sizeBefore, kept.size()).clear();
                    break;
                }
                kept.add(part);
            }
        }
        return kept.toArray();
    }

    /** Returns the value to write, or null to omit the part. */
    @Nullable
    Object filter(
            ValuePosition position, @Nullable Field field, String name, @Nullable Object value, boolean restricted) {
        return value == null ? null : filter(position, new Part(current, field, name, false, value), restricted);
    }

    private @Nullable Object filter(ValuePosition position, Part found, boolean restricted) {
        Object written = replace(position, found, restricted);
        if (written != null) {
            parts.put(written, found);
        }
        return written;
    }

    private @Nullable Object replace(ValuePosition position, Part found, boolean restricted) {
        Object part = redactor.redact(found);
        String problem = part == null ? null : findProblem(position, part, restricted);
        if (part == null || problem == null) {
            return part;
        }
        Object copy = isBean.test(part) ? null : asStandardContainer(part);
        if (copy != null && position.accepts(copy.getClass())) {
            return copy;
        }
        Object substitute = redactor.substitute(found, problem);
        return substitute != null && position.accepts(substitute.getClass()) ? substitute : null;
    }

    private @Nullable String findProblem(ValuePosition position, Object value, boolean restricted) {
        if (!JdkTypes.isJdkClass(value.getClass()) && !(value instanceof Enum) && isBean.test(value)) {
            return "is a Spring bean";
        }
        try {
            Shape shape = position.shape(value.getClass());
            if (shape instanceof LazyShape) {
                return null;
            }
            allowed.require(position, shape.type(), restricted);
            // A comparator is often a lambda.
            boolean hasComparator = value instanceof SortedSet<?> set && set.comparator() != null
                    || value instanceof SortedMap<?, ?> map && map.comparator() != null;
            return hasComparator ? "has a comparator" : null;
        } catch (ValueCodecException e) {
            return e.getMessage();
        }
    }

    /** Copies a container of a library, such as the maps that a JSON parser creates. Returns null for other values. */
    private static @Nullable Object asStandardContainer(Object value) {
        if (value instanceof Map<?, ?> map) {
            return new LinkedHashMap<>(map);
        }
        if (value instanceof Set<?> set) {
            return new LinkedHashSet<>(set);
        }
        return value instanceof Collection<?> items ? new ArrayList<>(items) : null;
    }
}
