package org.hatask.internal.codec;

import java.io.IOException;
import java.lang.reflect.Method;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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

    private static final List<Class<?>> NUMBERS = List.of(
            Short.class, Integer.class, Long.class, Float.class, Double.class, BigInteger.class, BigDecimal.class);

    /** Stands for a {@code MissingNode}. No other node is written as a character, so formats 1 to 3 reject it. */
    private static final Character MISSING = '?';

    /** The application's {@code JsonNodeFactory}. A mapper would change the types and the scales of numbers. */
    private final Object factory;

    /** The factory's methods, by the class of the value that the node stands for. */
    private final Map<Class<?>, Method> creators = new HashMap<>();

    /** The methods that return the content of a node, by the name of its {@code JsonNodeType}. */
    private final Map<String, Method> getters = new HashMap<>();

    private final Method getNodeType;
    private final Method set;
    private final Method add;
    private final ValuePosition objectPosition;

    JsonNodeShape(Class<?> node, Shapes shapes) throws ValueCodecException {
        super(node.getName(), node, Form.ARRAY);
        String text = node.getName().startsWith("tools.") ? "string" : "text";
        try {
            Class<?> type = Class.forName(node.getPackageName() + ".node.JsonNodeFactory", true, node.getClassLoader());
            this.factory = type.getField("instance").get(null);
            for (Class<?> number : NUMBERS) {
                creators.put(number, type.getMethod("numberNode", number));
            }
            creators.put(String.class, type.getMethod(text + "Node", String.class));
            creators.put(Boolean.class, type.getMethod("booleanNode", boolean.class));
            creators.put(byte[].class, type.getMethod("binaryNode", byte[].class));
            creators.put(Void.class, type.getMethod("nullNode"));
            creators.put(Character.class, type.getMethod("missingNode"));
            creators.put(Map.class, type.getMethod("objectNode"));
            creators.put(List.class, type.getMethod("arrayNode"));
            getters.put("STRING", node.getMethod(text + "Value"));
            getters.put("NUMBER", node.getMethod("numberValue"));
            getters.put("BOOLEAN", node.getMethod("booleanValue"));
            getters.put("BINARY", node.getMethod("binaryValue"));
            getters.put("OBJECT", node.getMethod("properties"));
            getters.put(
                    "POJO",
                    Class.forName(type.getPackageName() + ".POJONode", true, node.getClassLoader())
                            .getMethod("getPojo"));
            this.getNodeType = node.getMethod("getNodeType");
            this.set = type.getMethod("objectNode").getReturnType().getMethod("set", String.class, node);
            this.add = type.getMethod("arrayNode").getReturnType().getMethod("add", node);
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

    @Override
    public void write(StateWriter out, Object value) throws IOException {
        out.writeItems(new @Nullable Object[] {toPlainValue(value, 0)}, objectPosition);
    }

    /** Copies a tree without shared references. */
    private @Nullable Object toPlainValue(Object node, int depth) throws ValueCodecException {
        if (depth > StateReader.MAX_DEPTH) {
            throw new ValueCodecException("is nested too deeply");
        }
        String kind = call(getNodeType, node).toString();
        Object content = getters.containsKey(kind) ? call(getters.get(kind), node) : node;
        return switch (kind) {
            case "NULL" -> null;
            case "OBJECT" -> {
                Map<Object, @Nullable Object> copy = new LinkedHashMap<>();
                for (Object each : (Set<?>) content) {
                    Map.Entry<?, ?> entry = (Map.Entry<?, ?>) each;
                    copy.put(entry.getKey(), toPlainValue(entry.getValue(), depth + 1));
                }
                yield copy;
            }
            case "ARRAY" -> {
                List<@Nullable Object> copy = new ArrayList<>();
                for (Object each : (Iterable<?>) node) {
                    copy.add(toPlainValue(each, depth + 1));
                }
                yield copy;
            }
            case "MISSING" -> MISSING;
            case "BINARY", "POJO" -> {
                // The method valueToTree of Jackson 3 puts bytes into a POJONode.
                if (content instanceof byte[] bytes) {
                    yield bytes.clone();
                }
                throw new ValueCodecException("is a JsonNode that wraps an object, as after putPOJO; convert it with"
                        + " your mapper, as in mapper.readTree(mapper.writeValueAsString(node))");
            }
            default -> content;
        };
    }

    @Override
    public Object read(StateReader in, int number) throws IOException {
        in.startArray(name());
        @Nullable Object[] parts = in.readTree(objectPosition);
        if (parts.length != 1) {
            throw in.typeMismatch(name());
        }
        Object tree = toNode(in, parts[0]);
        in.register(number, tree);
        return tree;
    }

    /** Accepts only the maps, lists and scalars that the writer uses. */
    private Object toNode(StateReader in, @Nullable Object value) throws IOException {
        if (value == null) {
            return create(Void.class);
        }
        if (value.getClass() == LinkedHashMap.class) {
            Object node = create(Map.class);
            for (Map.Entry<?, ?> entry : ((Map<?, ?>) value).entrySet()) {
                if (!(entry.getKey() instanceof String key)) {
                    throw in.typeMismatch(name());
                }
                call(set, node, key, toNode(in, entry.getValue()));
            }
            return node;
        }
        if (value.getClass() == ArrayList.class) {
            Object node = create(List.class);
            for (Object each : (List<?>) value) {
                call(add, node, toNode(in, each));
            }
            return node;
        }
        if (MISSING.equals(value)) {
            return create(Character.class);
        }
        if (!(value instanceof Character) && creators.containsKey(value.getClass())) {
            return create(value.getClass(), value);
        }
        // Formats 1 to 3 have written the number in a POJONode, such as a Byte or an AtomicLong.
        if (value instanceof Number other && JdkClasses.isJdkClass(value.getClass())) {
            return create(Long.class, other.longValue());
        }
        throw in.typeMismatch(name());
    }

    private Object create(Class<?> type, Object... content) throws ValueCodecException {
        return call(Objects.requireNonNull(creators.get(type)), factory, content);
    }

    private static Object call(Method method, Object target, Object... arguments) throws ValueCodecException {
        try {
            return method.invoke(target, arguments);
        } catch (ReflectiveOperationException e) {
            throw AccessFailures.translate(e);
        }
    }
}
