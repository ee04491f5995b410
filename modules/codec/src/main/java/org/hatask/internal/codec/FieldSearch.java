package org.hatask.internal.codec;

import java.util.BitSet;
import org.hatask.internal.codec.format.PackedNumbers;
import org.hatask.internal.codec.format.StateWriter;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;

/**
 * Searches the output of {@link StateWriter} for a parameter, a field or a map entry with one value, at any depth. Like {@link PlainJson},
 * this class reads the untrusted input token by token.
 */
public final class FieldSearch {

    private final JsonParser json;
    private final String name;
    private final String value;

    /** The containers that have the value as an item, by the number that references use. */
    private final BitSet containers = new BitSet();

    private int structureCount;
    private boolean isFound;

    private FieldSearch(JsonParser json, String name, String value) {
        this.json = json;
        this.name = name;
        this.value = value;
    }

    /**
     * Returns whether a field has the value, or is a container with the value. Returns false for corrupt input.
     *
     * @param name the name of the field, in upper or lower case
     * @param value the whole text of a string, a number or a literal, in upper or lower case
     */
    public static boolean matches(String stored, String name, String value) {
        try (JsonParser json = PlainJson.JSON.createParser(ObjectReadContext.empty(), stored)) {
            FieldSearch search = new FieldSearch(json, name, value);
            if (json.nextToken() != null) {
                search.readValue();
            }
            return search.isFound;
        } catch (JacksonException e) {
            return false;
        }
    }

    /** Reads the current value, and returns whether that is the wanted value or a container with that value. */
    private boolean readValue() {
        if (json.currentToken().isScalarValue()) {
            return value.equalsIgnoreCase(json.getString());
        }
        int number = structureCount++;
        boolean hasValue = json.hasToken(JsonToken.START_ARRAY) ? readItems() : readFields();
        containers.set(number, hasValue);
        return hasValue;
    }

    /** A map is stored like a list of alternating keys and values, so each string counts as the name of the next item. */
    private boolean readItems() {
        boolean hasValue = false;
        boolean followsName = false;
        while (!json.nextValue().isStructEnd()) {
            boolean isName = json.hasToken(JsonToken.VALUE_STRING) && name.equalsIgnoreCase(json.getString());
            if (readValue()) {
                hasValue = true;
                isFound |= followsName;
            }
            followsName = isName;
        }
        return hasValue;
    }

    /**
     * Looks for the wanted field in an object. Returns whether the wanted value is all that the object holds, as in
     * {@code OrderId(long id)}, or whether the object refers to a container with that value.
     */
    private boolean readFields() {
        boolean hasValue = false;
        boolean hasOtherValue = false;
        while (!json.nextValue().isStructEnd()) {
            String field = json.currentName();
            if (field.equals(StateWriter.REFERENCE)) {
                hasValue = json.getIntValue() >= 0 && containers.get(json.getIntValue());
            } else if (field.equals(StateWriter.TYPE) || PackedNumbers.isMember(field)) {
                json.skipChildren();
            } else if (readValue()) {
                hasValue = true;
                isFound |= field.equalsIgnoreCase(name);
            } else {
                hasOtherValue = true;
            }
        }
        return hasValue && !hasOtherValue;
    }
}
