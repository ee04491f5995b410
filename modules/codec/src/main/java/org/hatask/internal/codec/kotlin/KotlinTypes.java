package org.hatask.internal.codec.kotlin;

import java.lang.reflect.InvocationTargetException;
import java.util.AbstractMap.SimpleEntry;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.hatask.internal.codec.format.AccessFailures;
import org.hatask.internal.codec.format.JdkClasses;
import org.hatask.internal.codec.format.Shape;
import org.hatask.internal.codec.format.Shapes;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.codec.format.ValuePosition;
import org.hatask.internal.codec.jdk.CompositeShape;
import org.hatask.internal.codec.jdk.ContainerShape;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.util.ClassUtils;

/**
 * Selects the shapes for the classes of Kotlin's standard library. The classes are identified by name, because Kotlin
 * may be absent.
 */
public final class KotlinTypes {

    private static final String ARRAY_DEQUE = "kotlin.collections.ArrayDeque";
    private static final String LAZY = "kotlin.Lazy";
    private static final String INITIALIZED_LAZY = "kotlin.InitializedLazyImpl";

    /** The classes that only hold data. Like the values of the JDK, they are allowed in every task. */
    private static final Set<String> VALUES = Set.of(
            ARRAY_DEQUE,
            INITIALIZED_LAZY,
            "kotlin.KotlinVersion",
            "kotlin.Pair",
            "kotlin.Result",
            "kotlin.Result$Failure",
            "kotlin.Triple",
            "kotlin.Unit",
            "kotlin.collections.EmptyList",
            "kotlin.collections.EmptyMap",
            "kotlin.collections.EmptySet",
            "kotlin.collections.IndexedValue",
            "kotlin.comparisons.NaturalOrderComparator",
            "kotlin.comparisons.ReverseOrderComparator",
            "kotlin.properties.NotNullVar",
            "kotlin.text.Regex",
            "kotlin.text.RegexOption",
            "kotlin.time.Duration",
            "kotlin.time.DurationUnit",
            "kotlin.time.Instant",
            "kotlin.time.TimedValue",
            "kotlin.uuid.Uuid");

    /** Matches the unsigned numbers, their arrays, and the ranges and progressions. These also only hold data. */
    private static final Pattern NUMBERS_AND_RANGES = Pattern.compile("kotlin\\.(U(Byte|Short|Int|Long)(Array)?"
            + "|ranges\\.((Char|U?Int|U?Long)(Range|Progression)"
            + "|(Comparable|ComparableOpenEnd|(Closed|OpenEnd)(Double|Float))Range))");

    private KotlinTypes() {}

    public static boolean isValue(String className) {
        return VALUES.contains(className)
                || NUMBERS_AND_RANGES.matcher(className).matches();
    }

    /** Returns the shape for a Kotlin object or a class of Kotlin's library, or null if the general rules apply to the class. */
    public static @Nullable Shape selectShape(Shapes shapes, ValuePosition position, Class<?> type)
            throws ValueCodecException {
        Shape singleton = KotlinObjectShape.of(type);
        if (singleton != null || !type.getName().startsWith("kotlin.")) {
            return singleton;
        }
        if (type.getName().equals(ARRAY_DEQUE)) {
            return new ContainerShape(
                    type, order -> BeanUtils.instantiateClass(type), false, shapes, position.declared());
        }
        Class<?> lazy = ClassUtils.resolveClassName(LAZY, type.getClassLoader());
        if (lazy.isAssignableFrom(type)) {
            return type.getName().equals(INITIALIZED_LAZY)
                    ? lazyShape(type, lazy, shapes.position(position.declared().argumentOf(lazy, 0)))
                    : position.shape(ClassUtils.resolveClassName(INITIALIZED_LAZY, type.getClassLoader()));
        }
        // Builders and views are implementation details that change between Kotlin versions,
        // so only their content is serialized.
        Class<?> standard = Map.Entry.class.isAssignableFrom(type) ? SimpleEntry.class : JdkClasses.standardClass(type);
        return standard != null && !isValue(type.getName()) && position.accepts(standard)
                ? position.shape(standard)
                : null;
    }

    /** Serializes the computed value, as Java serialization does, because the initializer is code. */
    private static Shape lazyShape(Class<?> initialized, Class<?> lazy, ValuePosition valuePosition) {
        return new CompositeShape<>(
                INITIALIZED_LAZY,
                initialized,
                value -> new @Nullable Object[] {valueOf(lazy, value)},
                parts -> {
                    try {
                        return initialized.getConstructor(Object.class).newInstance(parts[0]);
                    } catch (ReflectiveOperationException e) {
                        throw new ValueCodecException("cannot be instantiated as " + LAZY, e);
                    }
                },
                valuePosition);
    }

    private static @Nullable Object valueOf(Class<?> lazy, Object instance) throws ValueCodecException {
        try {
            return lazy.getMethod("getValue").invoke(instance);
        } catch (InvocationTargetException e) {
            throw new ValueCodecException(
                    "is a lazy property whose initializer threw "
                            + e.getTargetException().getClass().getName() + "; use a getter instead of 'by lazy'",
                    e.getTargetException());
        } catch (ReflectiveOperationException e) {
            throw AccessFailures.translate(e);
        }
    }
}
