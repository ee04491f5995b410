package org.hatask.internal.codec;

import java.io.IOException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hatask.internal.codec.format.AccessFailures;
import org.hatask.internal.codec.format.JdkClasses;
import org.hatask.internal.codec.format.Shape;
import org.hatask.internal.codec.format.Shapes;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.StateWriter;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.codec.format.ValuePosition;
import org.jspecify.annotations.Nullable;

/**
 * Serializes a {@code JsonNode} of Jackson 2 or 3 as the equivalent maps, lists and scalars. Uses reflection, because
 * the node belongs to the application's Jackson, and not to HA Task's own copy.
 */
final class JsonNodeShape extends Shape {

    private static final Set<String> JSON_NODE_CLASS_NAMES =
            Set.of("com.fasterxml.jackson.databind.JsonNode", "tools.jackson.databind.JsonNode");

    private final Object mapper;
    private final Method toValue;
    private final Method toTree;
    private final ValuePosition objectPosition;

    JsonNodeShape(Class<?> node, Shapes shapes) throws ValueCodecException {
        super(node.getName(), node, Form.ARRAY);
        try {
            Class<?> type = Class.forName(node.getPackageName() + ".json.JsonMapper", true, node.getClassLoader());
            this.mapper = type.getConstructor().newInstance();
            this.toValue = method(type, "treeToValue", Class.class);
            this.toTree = method(type, "valueToTree", Object.class);
        } catch (ReflectiveOperationException e) {
            throw new ValueCodecException("is a JsonNode of an unsupported Jackson version", e);
        }
        this.objectPosition = shapes.position(Object.class);
    }

    static boolean isTree(String className) {
        return JSON_NODE_CLASS_NAMES.contains(className);
    }

    /** Returns the {@code JsonNode} base class of the given class, or null if the class is not a node. */
    static @Nullable Class<?> findNodeClass(Class<?> type) {
        for (Class<?> each = type; each != null; each = each.getSuperclass()) {
            if (isTree(each.getName())) {
                return each;
            }
        }
        return null;
    }

    private static Method method(Class<?> mapper, String name, Class<?> lastParameter) throws NoSuchMethodException {
        return Arrays.stream(mapper.getMethods())
                .filter(method -> method.getName().equals(name)
                        && method.getParameterTypes()[method.getParameterCount() - 1] == lastParameter)
                .findFirst()
                .orElseThrow(() -> new NoSuchMethodException(name));
    }

    @Override
    public void write(StateWriter out, Object value) throws IOException {
        out.writeItems(
                new @Nullable Object[] {toPlainValue(out, call(toValue, value, Object.class), 0)}, objectPosition);
    }

    /** Copies a tree without shared references, and turns the object of a <code>POJONode</code> into JSON as Jackson would. */
    private @Nullable Object toPlainValue(StateWriter out, @Nullable Object value, int depth)
            throws ValueCodecException {
        if (isScalar(value)) {
            return value instanceof byte[] bytes ? bytes.clone() : value;
        }
        if (depth > StateReader.MAX_DEPTH) {
            throw new ValueCodecException("is nested too deeply");
        }
        out.rejectBean(value);
        if (value instanceof Map<?, ?> map && map.keySet().stream().allMatch(String.class::isInstance)) {
            Map<Object, @Nullable Object> copy = new LinkedHashMap<>();
            for (Map.Entry<?, ?> entry : map.entrySet()) {
                copy.put(entry.getKey(), toPlainValue(out, entry.getValue(), depth + 1));
            }
            return copy;
        }
        if (value instanceof List<?> list) {
            List<@Nullable Object> copy = new ArrayList<>();
            for (Object each : list) {
                copy.add(toPlainValue(out, each, depth + 1));
            }
            return copy;
        }
        // The JsonNode is inside an exception or a user, which are written without beans.
        if (out.mayOmitFields()) {
            // Jackson would call the object's getters, which may lead to a bean.
            throw new ValueCodecException("is a JsonNode that wraps an object");
        }
        return toPlainValue(out, call(toValue, call(toTree, value), Object.class), depth + 1);
    }

    @Override
    public Object read(StateReader in, int number) throws IOException {
        in.startArray(name());
        @Nullable Object[] parts = in.readTree(objectPosition);
        if (parts.length != 1 || !isPlain(parts[0])) {
            throw in.typeMismatch(name());
        }
        Object tree = call(toTree, parts[0]);
        in.register(number, tree);
        return tree;
    }

    /**
     * Returns whether the value contains only maps, lists and scalars. Jackson would call the getters of any other
     * object.
     */
    private static boolean isPlain(@Nullable Object value) {
        if (value != null && value.getClass() == LinkedHashMap.class) {
            return ((Map<?, ?>) value)
                    .entrySet().stream()
                            .allMatch(entry -> entry.getKey() instanceof String && isPlain(entry.getValue()));
        }
        if (value != null && value.getClass() == ArrayList.class) {
            return ((List<?>) value).stream().allMatch(JsonNodeShape::isPlain);
        }
        return isScalar(value);
    }

    private static boolean isScalar(@Nullable Object value) {
        return value == null
                || value instanceof String
                || value instanceof Boolean
                || value instanceof byte[]
                || (value instanceof Number && JdkClasses.isJdkClass(value.getClass()));
    }

    private Object call(Method method, @Nullable Object... arguments) throws ValueCodecException {
        try {
            return method.invoke(mapper, arguments);
        } catch (ReflectiveOperationException e) {
            throw AccessFailures.translate(e);
        }
    }
}
