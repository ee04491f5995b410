package org.hatask.internal.codec;

import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.hatask.internal.codec.format.PackedNumbers;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.StateWriter;
import org.hatask.internal.codec.jdk.JdkContainers;
import org.hatask.internal.codec.jdk.JdkType;
import org.hatask.internal.codec.jdk.JdkTypes;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.io.JsonStringEncoder;
import tools.jackson.core.json.JsonFactory;

/**
 * Formats and searches the output of {@link StateWriter} for people. The formatted text is one line of JSON without type names. A map is
 * a JSON object, and a reference repeats its value.
 *
 * <p>The input is not trusted. It is read token by token, so no class is loaded and no tree is built. Formatting stops when the text is
 * long enough, so references cannot multiply the work.
 */
public final class PlainJson {

    /** The limit on the nesting also limits the recursion of this class and of {@link FieldSearch}. */
    static final JsonFactory JSON = JsonFactory.builderWithJackson2Defaults()
            .streamReadConstraints(
                    StreamReadConstraints.builder().maxNestingDepth(1000).build())
            .build();

    /** A value without a type name. */
    private static final String UNTYPED = "";

    /** Stands for the type of the root in {@link #formatValues}. */
    private static final String ROOT_VALUES = "(values)";

    private record Range(int start, int end) {}

    private final JsonParser json;
    private final int length;
    private final StringBuilder text = new StringBuilder();
    private final List<String> typeNames = new ArrayList<>();

    /** The place in {@link #text} of each complete structure, by the number that references use. */
    private final Map<Integer, Range> structures = new HashMap<>();

    private int structureCount;

    private PlainJson(JsonParser json, int length) {
        this.json = json;
        this.length = length;
    }

    /**
     * Formats the values as an array, or as an object if they have names. Returns corrupt input unchanged.
     *
     * @param length the number of characters that the caller needs. The rest of a longer result is not valid
     */
    public static String format(String stored, int length) {
        return format(stored, length, UNTYPED);
    }

    /** Works like {@link #format}, but only separates the values with commas, without names or brackets. */
    public static String formatValues(String stored, int length) {
        return format(stored, length, ROOT_VALUES);
    }

    private static String format(String stored, int length, String typeName) {
        try (JsonParser json = JSON.createParser(ObjectReadContext.empty(), stored)) {
            PlainJson plain = new PlainJson(json, length);
            json.nextToken();
            plain.appendValue(typeName);
            return plain.text.toString();
        } catch (IOException | JacksonException e) {
            return stored;
        }
    }

    /**
     * Tests the text of each string, number and boolean, but no names of fields or types, and no {@link PackedNumbers}. Stops where the
     * input is corrupt.
     */
    public static boolean anyValueMatches(String stored, Predicate<String> test) {
        try (JsonParser json = JSON.createParser(ObjectReadContext.empty(), stored)) {
            for (JsonToken token = json.nextValue(); token != null; token = json.nextValue()) {
                String name = json.currentName();
                boolean isMarker = StateWriter.TYPE.equals(name)
                        || StateWriter.REFERENCE.equals(name)
                        || PackedNumbers.isMember(name);
                if (token.isScalarValue()
                        && token != JsonToken.VALUE_NULL
                        && !isMarker
                        && test.test(json.getString())) {
                    return true;
                }
            }
            return false;
        } catch (JacksonException e) {
            return false;
        }
    }

    private void appendValue(String typeName) throws IOException {
        if (json.hasToken(JsonToken.START_ARRAY) || json.hasToken(JsonToken.START_OBJECT)) {
            int number = structureCount++;
            int start = text.length();
            if (json.hasToken(JsonToken.START_ARRAY) || typeName.equals(ROOT_VALUES)) {
                appendItems(typeName);
            } else {
                appendObject();
            }
            structures.put(number, new Range(start, text.length()));
        } else if (json.hasToken(JsonToken.VALUE_STRING)) {
            appendQuoted(json.getString());
        } else {
            text.append(json.getString());
        }
    }

    private void appendItems(String typeName) throws IOException {
        // An unmodifiable view only wraps another container.
        boolean hasBrackets = !typeName.equals(ROOT_VALUES) && !typeName.startsWith(JdkContainers.VIEW);
        // Only the maps of the JDK alternate keys and values. Spring's map starts with its locale.
        JdkType known = hasBrackets && typeName.startsWith("java.") ? JdkTypes.byName(typeName) : null;
        Class<?> type = known == null ? List.class : known.key();
        // A sorted container starts with its comparator, which is null for the natural order.
        boolean isSorted = SortedSet.class.isAssignableFrom(type)
                || SortedMap.class.isAssignableFrom(type)
                || type == PriorityQueue.class;
        boolean hasItem = nextItem();
        boolean hasNaturalOrder = isSorted && json.hasToken(JsonToken.VALUE_NULL);
        if (hasNaturalOrder) {
            hasItem = nextItem();
        }
        boolean isMap = Map.class.isAssignableFrom(type) && (!isSorted || hasNaturalOrder);
        text.append(!hasBrackets ? "" : isMap ? "{" : "[");
        int lastItemStart = text.length();
        for (int index = 0; hasItem; index++, hasItem = nextItem()) {
            lastItemStart = text.length();
            text.append(index == 0 ? "" : isMap && index % 2 == 1 ? ": " : ", ");
            if (isMap && index % 2 == 0 && json.currentToken().isScalarValue()) {
                appendQuoted(json.getString());
            } else {
                appendValue(UNTYPED);
            }
        }
        if (type == EnumSet.class && text.length() <= length) {
            cutAt(lastItemStart); // The last constant only identifies the enum class.
        }
        text.append(!hasBrackets ? "" : isMap ? "}" : "]");
    }

    private void cutAt(int end) {
        text.setLength(end);
        structures.values().removeIf(range -> range.end() > end);
    }

    private void appendObject() throws IOException {
        int start = text.length();
        String type = UNTYPED;
        int fields = 0;
        while (nextItem()) {
            switch (json.currentName()) {
                case StateWriter.TYPE -> type = StateReader.readTypeName(json, typeNames);
                case StateWriter.VALUE -> appendValue(type);
                case StateWriter.REFERENCE -> {
                    Range earlier = structures.get(json.getIntValue());
                    text.append(earlier == null ? "\"(cycle)\"" : text.substring(earlier.start(), earlier.end()));
                }
                case PackedNumbers.DOUBLES, PackedNumbers.FLOATS ->
                    text.append(PackedNumbers.elements(PackedNumbers.read(json))
                            .limit(length)
                            .map(element -> element instanceof String ? "\"" + element + "\"" : element.toString())
                            .collect(Collectors.joining(", ", "[", "]")));
                default -> {
                    text.append(fields++ == 0 ? "{" : ", ");
                    appendQuoted(json.currentName());
                    text.append(": ");
                    appendValue(UNTYPED);
                }
            }
        }
        text.append(fields > 0 ? "}" : text.length() == start ? "{}" : "");
    }

    /** Moves to the next value of the current structure. Returns false at the end of the structure, or if the text is long enough. */
    private boolean nextItem() {
        return text.length() <= length && !json.nextValue().isStructEnd();
    }

    private void appendQuoted(String value) {
        text.append('"');
        JsonStringEncoder.getInstance().quoteAsString(value, text);
        text.append('"');
    }
}
