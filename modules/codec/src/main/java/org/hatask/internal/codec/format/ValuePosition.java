package org.hatask.internal.codec.format;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import tools.jackson.core.JsonToken;

/**
 * A place that holds a value of a declared type: a parameter, a result, a field or an element of a container. All
 * places with the same declared type share one instance. Caches the {@linkplain Shape shapes}, which write and read the
 * values at this position: one for each class that occurs there. Thread-safe.
 */
public final class ValuePosition {

    private final DeclaredType declared;
    private final Shapes shapes;
    private final Map<Class<?>, Shape> shapesByClass = new ConcurrentHashMap<>();
    private final Map<String, List<Class<?>>> sealedFamily;
    private volatile @Nullable Shape expectedShape;
    private volatile boolean isExpectedResolved;

    /** The first entry of {@link #shapesByClass}. Most positions hold only one class, whose shape then needs no lookup. */
    private volatile @Nullable Selection first;

    private record Selection(Class<?> type, Shape shape) {}

    public ValuePosition(DeclaredType declared, Shapes shapes) {
        this.declared = declared;
        this.shapes = shapes;
        this.sealedFamily = withPermitted(declared.raw())
                .distinct()
                .collect(Collectors.groupingBy(type -> shortName(type.getName())));
    }

    private static Stream<Class<?>> withPermitted(Class<?> type) {
        Stream<Class<?>> permitted = type.isSealed() ? Arrays.stream(type.getPermittedSubclasses()) : Stream.empty();
        return Stream.concat(Stream.of(type), permitted.flatMap(ValuePosition::withPermitted));
    }

    /** Returns a class name without the package and the enclosing classes. */
    static String shortName(String name) {
        return name.substring(Math.max(name.lastIndexOf('.'), name.lastIndexOf('$')) + 1);
    }

    /** Returns the type name to write. The subtype of a sealed type has a short name, so that the classes can be moved. */
    String nameOf(Shape shape) {
        String name = sealedFamily.size() > 1 && !shape.isAlwaysAllowed() ? shortName(shape.name()) : "";
        return findByShortName(name) == shape.type() ? name : shape.name();
    }

    /** Returns the only class of this name among the declared type and its permitted subtypes, or null. */
    public @Nullable Class<?> findByShortName(String name) {
        List<Class<?>> types = sealedFamily.getOrDefault(name, List.of());
        return types.size() == 1 ? types.get(0) : null;
    }

    public DeclaredType declared() {
        return declared;
    }

    /**
     * Returns the shape of a value that is written without a type name. Returns null if the declared type implies no
     * shape. In that case every value needs a type name, except for the types that JSON represents natively.
     */
    public @Nullable Shape expectedShape() throws ValueCodecException {
        if (!isExpectedResolved) {
            expectedShape = shapes.expectedShape(this);
            isExpectedResolved = true;
        }
        return expectedShape;
    }

    /** Returns the shape for instances of this class. */
    public Shape shape(Class<?> type) throws ValueCodecException {
        Selection known = first;
        return known != null && known.type() == type ? known.shape() : lookUp(type);
    }

    private Shape lookUp(Class<?> type) throws ValueCodecException {
        Shape shape = shapesByClass.get(type);
        if (shape == null) {
            try {
                shape = shapes.selectShape(this, type);
            } catch (NoClassDefFoundError | TypeNotPresentException e) {
                throw new ValueCodecException(
                        "is a " + type.getName() + ", which needs a class that is not on the class path of this node ("
                                + e.getMessage() + "); add that library, or pass another type",
                        e);
            }
            shapesByClass.put(type, shape);
            if (first == null) {
                first = new Selection(type, shape);
            }
        }
        return shape;
    }

    /** Returns the shape that a JSON token implies when there is neither an expected shape nor a type name. */
    Shape shapeForToken(JsonToken token) throws ValueCodecException {
        Class<?> type = switch (token) {
            case VALUE_STRING -> String.class;
            case VALUE_NUMBER_INT -> Integer.class;
            case VALUE_NUMBER_FLOAT -> Double.class;
            case VALUE_TRUE, VALUE_FALSE -> Boolean.class;
            case START_ARRAY -> ArrayList.class;
            default -> throw new ValueCodecException("is not a valid " + this);
        };
        if (!accepts(type)) {
            throw new ValueCodecException("is not a valid " + this);
        }
        return shape(type);
    }

    /** Returns the shape that writes only the class name, message and cause of an exception. */
    Shape textOnlyShape(Class<?> error) {
        return shapes.textOnlyShape(error);
    }

    /** Returns the position whose declared type is this subtype of the declared type. */
    public ValuePosition forClass(Class<?> type) {
        return shapes.position(declared.narrow(type));
    }

    /** Returns the element positions of a container, keyed by their names in error paths. */
    public static Map<String, ValuePosition> byPathName(ValuePosition... positions) {
        Map<String, ValuePosition> byName = new LinkedHashMap<>();
        for (int i = 0; i < positions.length; i++) {
            byName.put(positions.length == 1 ? "[]" : "[" + i + "]", positions[i]);
        }
        return byName;
    }

    public boolean accepts(Class<?> type) {
        return ClassUtils.resolvePrimitiveIfNecessary(declared.raw()).isAssignableFrom(type);
    }

    @Override
    public String toString() {
        return declared.toString();
    }
}
