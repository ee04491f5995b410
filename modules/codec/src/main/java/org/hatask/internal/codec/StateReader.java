package org.hatask.internal.codec;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads the output of {@link StateWriter}. The reader numbers JSON objects and arrays in the same way as the writer,
 * including the ones that it skips as unknown fields. If a later reference points to a skipped structure, that
 * structure is read on demand. An instance reads one input on one thread.
 */
final class StateReader {

    /**
     * The {@link Budget} steps for creating an exception. Each level of nesting adds steps, because the stack
     * trace grows.
     */
    private static final int STEPS_PER_ERROR = 1000;

    private static final int STEPS_PER_LEVEL = 20;

    /** The steps for an unsuccessful search of the class path. */
    private static final int STEPS_PER_SEARCH = 10_000;

    private final JsonFactory factory;
    private final byte[] bytes;
    private final @Nullable String origin;
    private JsonParser json;
    private final AllowedClasses allowed;
    private final Budget budget;
    private final List<@Nullable Throwable> errors = new ArrayList<>();

    /** Whether the current field is restricted, see {@link AllowedClasses}. */
    private boolean restricted;

    /** Whether the current value is part of a JSON tree, which has no references. */
    private boolean inTree;

    private int structures;

    /** The offset in the input at which the current parser started. */
    private long parserOffset;

    /** By structure number: the object, or a {@link Later}. */
    private @Nullable Object[] objects = new @Nullable Object[8];

    private final List<String> names = new ArrayList<>();

    private final Map<Lookup, Shape> shapesByLookup = new HashMap<>();

    private record Lookup(Place position, String name, boolean restricted) {}

    /** By structure number: the offset of a skipped structure, or 0. */
    private int[] skipped = {};

    private final Set<Integer> rereadSkipped = new HashSet<>();

    /** The numbers of the open objects. An object is open if it exists but its fields are still being read. */
    private final BitSet open = new BitSet();

    /** The lowest number of an open object that the current array refers to. */
    private int lowestOpen = Integer.MAX_VALUE;

    /** By the number of an open object: a reference that is resolved when all fields of the object have been read. */
    private final Map<Integer, Later> completions = new HashMap<>();

    /** The containers that are still empty, keyed by the reference that is resolved when the container is filled. */
    private final Map<Later, Object> unfilled = new LinkedHashMap<>();

    /**
     * Creates a reader for one input.
     *
     * @param origin the node of the stack frames that have no node prefix, or null for the local node
     */
    StateReader(JsonFactory factory, byte[] bytes, AllowedClasses allowed, @Nullable String origin) throws IOException {
        this.factory = factory;
        this.bytes = bytes;
        this.json = factory.createParser(bytes);
        this.allowed = allowed;
        this.budget = new Budget(allowed, bytes.length, 1);
        this.origin = origin;
    }

    Budget budget() {
        return budget;
    }

    /** Returns the exceptions that were read, in order. An entry is null until its exception is created. */
    List<@Nullable Throwable> errors() {
        return errors;
    }

    /** Charges one more exception, and returns its index in {@link #errors}. */
    int startError() throws NotPortableException {
        budget.charge(STEPS_PER_ERROR
                + (long) STEPS_PER_LEVEL * json.getParsingContext().getNestingDepth());
        errors.add(null);
        return errors.size() - 1;
    }

    JsonParser json() {
        return json;
    }

    @Nullable
    String origin() {
        return origin;
    }

    @Nullable
    Class<?> load(Place position, String name) throws NotPortableException {
        return allowed.load(position, name, restricted);
    }

    /** Reads the value of a field that <code>owner</code> declares. */
    @Nullable
    Object field(Class<?> owner, Place position) throws IOException {
        boolean before = restricted;
        restricted = allowed.restrictsFieldsOf(owner, before);
        Object value = value(position);
        restricted = before;
        return value;
    }

    /** Reads the rest of an array in which references are not allowed. */
    @Nullable
    Object[] tree(Place position) throws IOException {
        if (inTree) {
            throw misfit("JSON value");
        }
        inTree = true;
        @Nullable Object[] parts = items(false, position).parts();
        inTree = false;
        return parts;
    }

    NotPortableException misfit(String expected) {
        return new NotPortableException("is not a valid " + expected);
    }

    /** Checks that an array starts at the current token, and returns the array's structure number. */
    int startArray(String expected) throws IOException {
        if (json.currentToken() != JsonToken.START_ARRAY) {
            throw misfit(expected);
        }
        return structures++;
    }

    /**
     * The content of a JSON array.
     *
     * @param parts the elements; an element may be a {@link Later}
     * @param awaited resolved when the elements have all their fields; null if there is no need to wait
     */
    record Items(@Nullable Object[] parts, @Nullable Later awaited) {}

    /**
     * Reads the values up to the end of the array. The positions apply to the values in rotation.
     *
     * @param needsFields whether the values will be hashed or compared, which requires all their fields
     */
    Items items(boolean needsFields, Place... positions) throws IOException {
        int mark = lowestOpen;
        lowestOpen = Integer.MAX_VALUE;
        List<@Nullable Object> items = new ArrayList<>();
        while (json.nextToken() != JsonToken.END_ARRAY) {
            int index = items.size();
            try {
                items.add(value(positions[index % positions.length]));
            } catch (NotPortableException e) {
                throw e.in("[" + index / positions.length + "]");
            }
        }
        int awaited = lowestOpen;
        lowestOpen = Math.min(mark, awaited);
        boolean incomplete = needsFields && awaited != Integer.MAX_VALUE;
        return new Items(items.toArray(), incomplete ? completions.computeIfAbsent(awaited, number -> new Later()) : null);
    }

    /** Reads the value that starts at the current token. The result may be a {@link Later}. */
    @Nullable
    Object value(Place position) throws IOException {
        JsonToken token = json.currentToken();
        if (token == JsonToken.VALUE_NULL) {
            if (position.declared().raw().isPrimitive()) {
                throw new NotPortableException("is null, but declared as " + position);
            }
            return null;
        }
        if (token == JsonToken.START_OBJECT) {
            return object(position);
        }
        Shape shape = position.expected();
        if (shape == null) {
            shape = position.natural(token);
        }
        if (shape.hasMembers()) {
            throw misfit(position.toString());
        }
        return declared(position, shape).read(this, structures);
    }

    private Shape declared(Place position, Shape shape) throws NotPortableException {
        if (!shape.isAlwaysAllowed()) {
            allowed.require(position, shape.type(), restricted);
        }
        return shape;
    }

    private Object object(Place position) throws IOException {
        int number = structures++;
        String member = json.nextFieldName();
        if (StateWriter.REFERENCE.equals(member)) {
            return reference(position);
        }
        if (!StateWriter.TYPE.equals(member)) {
            Shape shape = position.expected();
            if (shape == null || !shape.hasMembers()) {
                throw misfit(position.toString());
            }
            return declared(position, shape).read(this, number);
        }
        Shape shape = type(position);
        String next = json.nextFieldName();
        if (shape.hasMembers()) {
            return shape.read(this, number);
        }
        if (!StateWriter.VALUE.equals(next)) {
            throw misfit(shape.name());
        }
        json.nextToken();
        Object value = shape.read(this, number);
        if (json.nextToken() != JsonToken.END_OBJECT) {
            throw misfit(shape.name());
        }
        return value;
    }

    private Shape type(Place position) throws IOException {
        JsonToken token = json.nextToken();
        if (token == JsonToken.VALUE_STRING) {
            names.add(json.getText());
            return find(position, names.get(names.size() - 1));
        }
        int number = token == JsonToken.VALUE_NUMBER_INT ? json.getIntValue() : -1;
        if (number < 0 || number >= names.size()) {
            throw misfit("type");
        }
        return find(position, names.get(number));
    }

    private Shape find(Place position, String name) throws NotPortableException {
        Lookup lookup = new Lookup(position, name, restricted);
        Shape shape = shapesByLookup.get(lookup);
        if (shape == null) {
            shape = allowed.find(position, name, restricted);
            budget.charge(shape instanceof UnknownError ? STEPS_PER_SEARCH : 0);
            shapesByLookup.put(lookup, shape);
        }
        return shape;
    }

    private Object reference(Place position) throws IOException {
        int number = json.nextToken() == JsonToken.VALUE_NUMBER_INT ? json.getIntValue() : -1;
        if (number < 0 || number >= structures || inTree) {
            throw misfit("reference");
        }
        Shape shape = null;
        if (json.nextToken() == JsonToken.FIELD_NAME && json.currentName().equals(StateWriter.TYPE)) {
            shape = type(position);
            json.nextToken();
        }
        if (json.currentToken() != JsonToken.END_OBJECT) {
            throw misfit("reference");
        }
        Object known = known(number);
        if (known == null && number < skipped.length && skipped[number] != 0) {
            known = readSkipped(number, skipped[number], position, shape);
        }
        if (known == null) {
            known = new Later();
            keep(number, known);
        }
        if (open.get(number)) {
            lowestOpen = Math.min(lowestOpen, number);
        }
        Later.then(known, object -> {
            if (!position.accepts(object.getClass())) {
                throw misfit(position.toString());
            }
        });
        return known;
    }

    private @Nullable Object known(int number) {
        return number < objects.length ? objects[number] : null;
    }

    private void keep(int number, Object object) {
        if (number >= objects.length) {
            objects = Arrays.copyOf(objects, Math.max(number + 1, objects.length * 2));
        }
        objects[number] = object;
    }

    // Unknown fields

    void skip() throws IOException {
        int depth = 0;
        do {
            JsonToken token = json.currentToken();
            if (token.isStructStart()) {
                if (structures >= skipped.length) {
                    skipped = Arrays.copyOf(skipped, 2 * structures);
                }
                skipped[structures++] =
                        (int) (parserOffset + json.currentTokenLocation().getByteOffset());
                depth++;
            } else if (token.isStructEnd()) {
                depth--;
            } else if (token == JsonToken.FIELD_NAME && json.currentName().equals(StateWriter.TYPE)) {
                if (json.nextToken() == JsonToken.VALUE_STRING) {
                    names.add(json.getText());
                }
            }
        } while (depth > 0 && json.nextToken() != null);
    }

    /**
     * Reads a skipped structure with a second parser, as a value at the given position, and then restores the first
     * parser.
     */
    private @Nullable Object readSkipped(int number, int offset, Place position, @Nullable Shape shape)
            throws IOException {
        if (!rereadSkipped.add(number)) {
            return null;
        }
        JsonParser before = json;
        int structuresBefore = structures;
        long beginBefore = parserOffset;
        int namesBefore = names.size();
        try (JsonParser parser = factory.createParser(bytes, offset, bytes.length - offset)) {
            json = parser;
            parserOffset = offset;
            structures = number;
            parser.nextToken();
            Object read = value(shape == null ? position : position.of(shape.type()));
            // Skipped structures can be nested, so the same bytes may be parsed many times.
            budget.charge(STEPS_PER_ERROR / 10 + 8 * parser.currentLocation().getByteOffset());
            if (read == null || known(number) == null) {
                // The writer never refers to a string. A shared string would be compared again for each reference.
                throw misfit("reference");
            }
            keep(number, read);
            return read;
        } finally {
            json = before;
            parserOffset = beginBefore;
            structures = structuresBefore;
            names.subList(namesBefore, names.size()).clear();
        }
    }

    // Reference cycles

    /** Registers an object under its number, and resolves the forward references to the object. */
    void there(int number, Object object) throws IOException {
        Object before = known(number);
        keep(number, object);
        if (before instanceof Later reference) {
            reference.complete(object);
        }
    }

    /** Registers an object whose fields are read next. */
    void begun(int number, Object object) throws IOException {
        open.set(number);
        there(number, object);
    }

    /** Records that all fields of the object have been read. */
    void ended(int number) throws IOException {
        open.clear(number);
        if (lowestOpen == number) {
            lowestOpen = Integer.MAX_VALUE;
        }
        Later awaited = completions.remove(number);
        if (awaited != null) {
            awaited.complete(number);
        }
    }

    /** Creates an object from its parts, after all parts are resolved. */
    interface Maker {
        Object make(@Nullable Object[] parts) throws IOException;
    }

    Object made(int number, Items items, Maker assembler) throws IOException {
        Later result = new Later();
        whenThere(items, () -> {
            Object object = assembler.make(items.parts());
            Object before = known(number);
            keep(number, object);
            result.complete(object);
            if (before instanceof Later referred) {
                referred.complete(object);
            }
        });
        Object object = result.object();
        if (object != null) {
            return object;
        }
        if (!(known(number) instanceof Later)) {
            keep(number, result);
        }
        return result;
    }

    /** An action that runs after all items are resolved. */
    interface Step {
        void run() throws IOException;
    }

    /**
     * Fills a container as soon as all its items are resolved. Returns a forward reference until then, because a
     * constructor that receives the container may copy its content.
     */
    Object filled(Object container, Items items, Step fill) throws IOException {
        Later filled = new Later();
        whenThere(items, () -> {
            fill.run();
            unfilled.remove(filled);
            filled.complete(container);
        });
        if (filled.object() != null) {
            return container;
        }
        unfilled.put(filled, container);
        return filled;
    }

    private static void whenThere(Items items, Step action) throws IOException {
        int[] missing = {1};
        Step arrived = () -> {
            if (--missing[0] == 0) {
                action.run();
            }
        };
        if (items.awaited() != null) {
            missing[0]++;
            items.awaited().then(object -> arrived.run());
        }
        @Nullable Object[] parts = items.parts();
        for (int i = 0; i < parts.length; i++) {
            if (parts[i] instanceof Later reference) {
                int index = i;
                missing[0]++;
                reference.then(object -> {
                    parts[index] = object;
                    arrived.run();
                });
            }
        }
        arrived.run();
    }

    /**
     * Resolves the remaining forward references at the end of the input. If a container's content can only be created
     * from the container itself, the container is passed on while it is still empty.
     */
    void finish(@Nullable Object[] values) throws IOException {
        while (!unfilled.isEmpty()) {
            Map.Entry<Later, Object> first = unfilled.entrySet().iterator().next();
            unfilled.remove(first.getKey());
            first.getKey().complete(first.getValue());
        }
        for (Throwable error : errors) {
            // The code that catches an exception usually prints it, and the message may be computed from its fields.
            budget.print(error);
        }
        for (int i = 0; i < values.length; i++) {
            if (values[i] instanceof Later reference) {
                values[i] = reference.object();
                if (values[i] == null) {
                    throw new NotPortableException("is part of a reference cycle that cannot be recreated");
                }
            }
        }
    }
}
