package org.hatask.internal.codec;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.stream.Stream;
import org.hatask.internal.codec.format.JdkClasses;
import org.hatask.internal.codec.format.PackedNumbers;
import org.hatask.internal.codec.format.RawArrays;
import org.hatask.internal.codec.format.Shapes;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.StateWriter;
import org.hatask.internal.codec.format.UnknownField;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.codec.format.ValuePosition;
import org.hatask.internal.codec.jdk.JdkContainers;
import org.hatask.internal.codec.jdk.JdkType;
import org.hatask.internal.codec.jdk.JdkTypes;
import org.hatask.internal.codec.jdk.ScalarShape;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;

/**
 * Converts one output of {@link StateWriter} to maps and lists, and back, for a migration or to inspect unknown fields. Loads no class. References and repeated type
 * names are numbers that an edit would invalidate, so the tree has shared nodes and full names instead. Used by one thread.
 */
final class ValueTree {

    /** Kotlin's empty collections are written as objects without fields. The tree has their counterparts in the JDK. */
    private static final Map<String, String> EMPTY_COLLECTIONS = Map.of(
            "kotlin.collections.EmptyList", "java.util.List.of", "kotlin.collections.EmptySet", "java.util.Set.of");

    private final JsonFactory factory;
    private final RawArrays.Input input;
    private final ValuePosition anyValue;
    private final List<Object> nodesByNumber = new ArrayList<>();
    private final List<String> typeNames = new ArrayList<>();
    private final Set<Object> sharedNodes = Collections.newSetFromMap(new IdentityHashMap<>());

    /** The classes of lists and sets are kept outside the tree, so that a migration finds a plain list for each of them. */
    private final IdentityHashMap<Object, String> collectionTypes = new IdentityHashMap<>();

    /** The long arrays, keyed by their lists. The lists need much more memory, so they stay empty until the input has proved valid. */
    private final IdentityHashMap<List<Object>, Object> longArrays = new IdentityHashMap<>();

    private final IdentityHashMap<Object, Integer> writtenNumbers = new IdentityHashMap<>();
    private int writtenCount;

    ValueTree(JsonFactory factory, Shapes shapes, RawArrays.Input input) {
        this.anyValue = shapes.position(Object.class);
        this.factory = factory;
        this.input = input;
    }

    /** Returns the top-level values under the given names. */
    Map<String, @Nullable Object> parse(List<String> names) throws IOException {
        Map<String, @Nullable Object> root = parseWithoutLongArrays(names);
        longArrays.forEach((list, array) -> PackedNumbers.elements(array).forEachOrdered(list::add));
        return root;
    }

    Map<String, @Nullable Object> parseWithoutLongArrays(List<String> names) throws IOException {
        Map<String, @Nullable Object> root = new LinkedHashMap<>();
        nodesByNumber.add(root);
        try (JsonParser json = input.createParser(factory, 0)) {
            json.nextToken();
            for (String name : names) {
                json.nextValue();
                root.put(name, read(json));
            }
        }
        return root;
    }

    /** Returns the Java statement with which a migration removes the field from the parsed tree, or null. */
    @Nullable
    String describeRemoval(UnknownField field) {
        return new MigrationLine(nodesByNumber.get(field.ownerStructure()), field.name())
                .inMembers((Map<?, ?>) nodesByNumber.getFirst(), "stored", 0);
    }

    /** Returns whether the parsed structure with this number is an empty container or optional, or a wrapped zero. */
    boolean isEmpty(int structure) {
        Object node = nodesByNumber.get(structure);
        if (!(node instanceof Map<?, ?> members && members.get(StateWriter.TYPE) instanceof String name)) {
            return hasAtMost(0, node);
        }
        JdkType type = JdkTypes.byName(name);
        Object content = members.get(StateWriter.VALUE);
        if (content == null) {
            return name.equals("kotlin.collections.EmptyMap");
        }
        if (name.startsWith(JdkContainers.VIEW) && content instanceof List<?> parts && parts.size() == 1) {
            content = parts.get(0) instanceof Map<?, ?> inner ? inner.get(StateWriter.VALUE) : parts.get(0);
        }
        // These arrays have one more element: the comparator, or a constant that names the enum.
        boolean hasExtra = type != null
                && Stream.of(SortedSet.class, SortedMap.class, PriorityQueue.class, EnumSet.class)
                        .anyMatch(kind -> kind.isAssignableFrom(type.key()));
        return (content instanceof List || content instanceof Map)
                ? hasAtMost(hasExtra ? 1 : 0, content)
                : UnknownField.isEmptyScalar(String.valueOf(content));
    }

    private boolean hasAtMost(int elements, Object node) {
        return node instanceof List<?> list && list.size() <= elements && !longArrays.containsKey(list);
    }

    private @Nullable Object read(JsonParser json) throws IOException {
        return switch (json.currentToken()) {
            case START_OBJECT -> readObject(json);
            case START_ARRAY -> readList(json, new ArrayList<>());
            case VALUE_STRING -> json.getString();
            case VALUE_NUMBER_INT -> json.getLongValue();
            case VALUE_NUMBER_FLOAT -> json.getDoubleValue();
            case VALUE_TRUE, VALUE_FALSE -> json.getBooleanValue();
            default -> null;
        };
    }

    private Object readList(JsonParser json, List<@Nullable Object> list) throws IOException {
        nodesByNumber.add(list);
        while (json.nextToken() != JsonToken.END_ARRAY) {
            list.add(read(json));
        }
        return list;
    }

    private Object readObject(JsonParser json) throws IOException {
        Map<String, @Nullable Object> members = new LinkedHashMap<>();
        int number = nodesByNumber.size();
        nodesByNumber.add(members);
        while (json.nextValue() != JsonToken.END_OBJECT) {
            String name = json.currentName();
            if (name.equals(StateWriter.REFERENCE)) {
                if (nodesByNumber.get(json.getIntValue()) instanceof String) {
                    throw new ValueCodecException("is not a valid reference");
                }
                nodesByNumber.set(number, nodesByNumber.get(json.getIntValue()));
                sharedNodes.add(nodesByNumber.get(number));
            } else if (name.equals(StateWriter.TYPE)) {
                String type = StateReader.readTypeName(json, typeNames);
                members.put(name, type);
                if (EMPTY_COLLECTIONS.containsKey(type)) {
                    replaceWithList(number, EMPTY_COLLECTIONS.get(type));
                }
            } else if (StateReader.isLongArray(name)) {
                Object value = readLongValue(json);
                if (members.containsKey(StateWriter.TYPE)) {
                    members.put(StateWriter.VALUE, value);
                } else {
                    nodesByNumber.set(number, value);
                }
            } else if (members.get(StateWriter.TYPE) instanceof String type && isPlainCollection(type)) {
                List<@Nullable Object> list = replaceWithList(number, type);
                readList(json, list);
                if (type.startsWith(JdkContainers.VIEW) && list.remove(0) instanceof List<?> content) {
                    // Moves the elements, so that forged references cannot multiply them.
                    list.addAll(content);
                    content.clear();
                }
            } else {
                members.put(name, read(json));
            }
        }
        return nodesByNumber.get(number);
    }

    /** Returns a long string, or the list that will hold the numbers of a long array. */
    private Object readLongValue(JsonParser json) throws IOException {
        Object value = json.currentName().equals(RawArrays.MEMBER) ? input.read(json) : PackedNumbers.read(json);
        if (value instanceof String) {
            return value;
        }
        List<Object> numbers = new ArrayList<>();
        longArrays.put(numbers, value);
        return numbers;
    }

    private List<@Nullable Object> replaceWithList(int number, String type) {
        List<@Nullable Object> list = new ArrayList<>();
        nodesByNumber.set(number, list);
        collectionTypes.put(list, type);
        return list;
    }

    private static boolean isPlainCollection(String name) {
        JdkType type = JdkTypes.byName(name);
        return type != null && Collection.class.isAssignableFrom(type.key()) && !JdkClasses.hasOwnLayout(type.key());
    }

    byte[] serialize(Map<String, @Nullable Object> root) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonGenerator json = factory.createGenerator(ObjectWriteContext.empty(), bytes)) {
            write(json, root);
        }
        return bytes.toByteArray();
    }

    private void write(JsonGenerator json, @Nullable Object node) throws IOException {
        Integer earlier = sharedNodes.contains(node) ? writtenNumbers.putIfAbsent(node, writtenCount) : null;
        String type = collectionTypes.get(node);
        if (earlier != null) {
            write(json, Map.of(StateWriter.REFERENCE, earlier));
        } else if (type != null && node instanceof List<?> list) {
            List<?> content = new ArrayList<>(list);
            Object value = type.startsWith(JdkContainers.VIEW) ? List.of(content) : content;
            write(json, Map.of(StateWriter.TYPE, type, StateWriter.VALUE, value));
        } else if (node instanceof Map<?, ?> members) {
            writtenCount++;
            json.writeStartObject();
            List<?> names = new ArrayList<>(members.keySet());
            // The reader needs the type first.
            names.sort(Comparator.comparing(name -> !name.equals(StateWriter.TYPE)));
            for (Object name : names) {
                json.writeName(name.toString());
                write(json, members.get(name));
            }
            json.writeEndObject();
        } else if (node instanceof Collection<?> items) {
            writtenCount++;
            json.writeStartArray();
            for (Object item : items) {
                write(json, item);
            }
            json.writeEndArray();
        } else {
            writeScalar(json, node);
        }
    }

    private void writeScalar(JsonGenerator json, @Nullable Object node) throws IOException {
        if (node == null) {
            json.writeNull();
        } else if (node instanceof Enum<?> constant) {
            json.writeString(constant.name());
        } else if (anyValue.shape(node.getClass()) instanceof ScalarShape<?> scalar) {
            scalar.write(json, node);
        } else {
            throw new ValueCodecException(
                    "the tree contains a " + node.getClass().getName() + " instead of a map of its fields");
        }
    }
}
