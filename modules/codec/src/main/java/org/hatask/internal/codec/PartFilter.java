package org.hatask.internal.codec;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Applies a {@link Redactor} to the fields and container elements that {@link StateWriter} is about to write. A part
 * that cannot be serialized is replaced or omitted, so that the rest of the value is still written.
 */
final class PartFilter {

    private final Redactor redactor;
    private final AllowedClasses allowed;
    private final Predicate<Object> isBean;

    PartFilter(Redactor redactor, AllowedClasses allowed, Predicate<Object> isBean) {
        this.redactor = redactor;
        this.allowed = allowed;
        this.isBean = isBean;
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
                Object part = filter(positions[i % positions.length], null, name, item, restricted);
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
        Object part = value == null ? null : redactor.redact(field, name, value);
        String problem = part == null ? null : findProblem(position, part, restricted);
        if (part == null || problem == null) {
            return part;
        }
        Object copy = isBean.test(part) ? null : asStandardContainer(part);
        if (copy != null && position.accepts(copy.getClass())) {
            return copy;
        }
        Object substitute = redactor.substitute(field, part, problem);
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
