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
 * Reads what {@link StateWriter} wrote. It counts objects and arrays in the same way, also those that it has no field for: should
 * something refer to one of them, it is read then.
 */
final class StateReader {

    /** Steps of the {@link Budget} for creating an exception, and for each level of nesting in its stack trace. */
    private static final int STEPS_PER_ERROR = 1000;

    private static final int STEPS_PER_LEVEL = 20;

    /** Steps for searching the class path in vain. */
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

    /** Where in the bytes the parser began. */
    private long begin;

    /** By number: an object, or a {@link Later}. */
    private @Nullable Object[] objects = new @Nullable Object[8];

    private final List<String> names = new ArrayList<>();

    private final Map<Lookup, Shape> found = new HashMap<>();

    private record Lookup(Place place, String name, boolean restricted) {}

    /** By number: the offset of a structure that was skipped, or 0. */
    private int[] skipped = {};

    private final Set<Integer> unskipping = new HashSet<>();

    /** Objects that are there but have not all their fields yet. */
    private final BitSet open = new BitSet();

    /** The outermost of these that was referred to since somebody last looked. */
    private int lowestOpen = Integer.MAX_VALUE;

    /** For some of these: comes when they have. */
    private final Map<Integer, Later> complete = new HashMap<>();

    /** Containers that are still empty, with what comes when they are filled. */
    private final Map<Later, Object> unfilled = new LinkedHashMap<>();

    /** @param origin the node where exceptions were thrown that tell no other one; null for this one */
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
    Class<?> load(Place place, String name) throws NotPortableException {
        return allowed.load(place, name, restricted);
    }

    /** Reads the value of a field that <code>owner</code> declares. */
    @Nullable
    Object field(Class<?> owner, Place place) throws IOException {
        boolean before = restricted;
        restricted = allowed.restrictsFieldsOf(owner, before);
        Object value = value(place);
        restricted = before;
        return value;
    }

    /** Reads the rest of an array in which references are refused. */
    @Nullable
    Object[] tree(Place place) throws IOException {
        if (inTree) {
            throw misfit("JSON value");
        }
        inTree = true;
        @Nullable Object[] parts = items(false, place).parts();
        inTree = false;
        return parts;
    }

    NotPortableException misfit(String expected) {
        return new NotPortableException("is no " + expected);
    }

    /** Goes into an array; the number it has. */
    int startArray(String what) throws IOException {
        if (json.currentToken() != JsonToken.START_ARRAY) {
            throw misfit(what);
        }
        return structures++;
    }

    /**
     * What an array holds.
     *
     * @param parts some may be {@link Later}
     * @param awaited comes when the parts have all their fields; null when they do
     */
    record Items(@Nullable Object[] parts, @Nullable Later awaited) {}

    /**
     * Reads the values up to the end of the array, which are at these places in turn.
     *
     * @param lookedAt whether their hashes or their order will matter, which they have only with their fields
     */
    Items items(boolean lookedAt, Place... places) throws IOException {
        int mark = lowestOpen;
        lowestOpen = Integer.MAX_VALUE;
        List<@Nullable Object> items = new ArrayList<>();
        while (json.nextToken() != JsonToken.END_ARRAY) {
            int index = items.size();
            try {
                items.add(value(places[index % places.length]));
            } catch (NotPortableException e) {
                throw e.in("[" + index / places.length + "]");
            }
        }
        int awaited = lowestOpen;
        lowestOpen = Math.min(mark, awaited);
        boolean incomplete = lookedAt && awaited != Integer.MAX_VALUE;
        return new Items(items.toArray(), incomplete ? complete.computeIfAbsent(awaited, number -> new Later()) : null);
    }

    /** Reads the value at whose first token the parser is. What comes may be a {@link Later}. */
    @Nullable
    Object value(Place place) throws IOException {
        JsonToken token = json.currentToken();
        if (token == JsonToken.VALUE_NULL) {
            if (place.declared().raw().isPrimitive()) {
                throw new NotPortableException("is null, but declared as " + place);
            }
            return null;
        }
        if (token == JsonToken.START_OBJECT) {
            return object(place);
        }
        Shape shape = place.expected();
        if (shape == null) {
            shape = place.natural(token);
        }
        if (shape.hasMembers()) {
            throw misfit(place.toString());
        }
        return declared(place, shape).read(this, structures);
    }

    private Shape declared(Place place, Shape shape) throws NotPortableException {
        if (!shape.isAlwaysAllowed()) {
            allowed.require(place, shape.type(), restricted);
        }
        return shape;
    }

    private Object object(Place place) throws IOException {
        int number = structures++;
        String member = json.nextFieldName();
        if (StateWriter.REFERENCE.equals(member)) {
            return reference(place);
        }
        if (!StateWriter.TYPE.equals(member)) {
            Shape shape = place.expected();
            if (shape == null || !shape.hasMembers()) {
                throw misfit(place.toString());
            }
            return declared(place, shape).read(this, number);
        }
        Shape shape = type(place);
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

    private Shape type(Place place) throws IOException {
        JsonToken token = json.nextToken();
        if (token == JsonToken.VALUE_STRING) {
            names.add(json.getText());
            return find(place, names.get(names.size() - 1));
        }
        int number = token == JsonToken.VALUE_NUMBER_INT ? json.getIntValue() : -1;
        if (number < 0 || number >= names.size()) {
            throw misfit("type");
        }
        return find(place, names.get(number));
    }

    private Shape find(Place place, String name) throws NotPortableException {
        Lookup lookup = new Lookup(place, name, restricted);
        Shape shape = found.get(lookup);
        if (shape == null) {
            shape = allowed.find(place, name, restricted);
            budget.charge(shape instanceof UnknownError ? STEPS_PER_SEARCH : 0);
            found.put(lookup, shape);
        }
        return shape;
    }

    private Object reference(Place place) throws IOException {
        int number = json.nextToken() == JsonToken.VALUE_NUMBER_INT ? json.getIntValue() : -1;
        if (number < 0 || number >= structures || inTree) {
            throw misfit("reference");
        }
        Shape shape = null;
        if (json.nextToken() == JsonToken.FIELD_NAME && json.currentName().equals(StateWriter.TYPE)) {
            shape = type(place);
            json.nextToken();
        }
        if (json.currentToken() != JsonToken.END_OBJECT) {
            throw misfit("reference");
        }
        Object known = known(number);
        if (known == null && number < skipped.length && skipped[number] != 0) {
            known = readSkipped(number, skipped[number], place, shape);
        }
        if (known == null) {
            known = new Later();
            keep(number, known);
        }
        if (open.get(number)) {
            lowestOpen = Math.min(lowestOpen, number);
        }
        Later.then(known, object -> {
            if (!place.accepts(object.getClass())) {
                throw misfit(place.toString());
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

    // What this side has no field for

    void skip() throws IOException {
        int depth = 0;
        do {
            JsonToken token = json.currentToken();
            if (token.isStructStart()) {
                if (structures >= skipped.length) {
                    skipped = Arrays.copyOf(skipped, 2 * structures);
                }
                skipped[structures++] =
                        (int) (begin + json.currentTokenLocation().getByteOffset());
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

    /** Reads it as if it stood here, and comes back. */
    private @Nullable Object readSkipped(int number, int offset, Place place, @Nullable Shape shape)
            throws IOException {
        if (!unskipping.add(number)) {
            return null;
        }
        JsonParser before = json;
        int structuresBefore = structures;
        long beginBefore = begin;
        int namesBefore = names.size();
        try (JsonParser again = factory.createParser(bytes, offset, bytes.length - offset)) {
            json = again;
            begin = offset;
            structures = number;
            again.nextToken();
            Object read = value(shape == null ? place : place.of(shape.type()));
            // Skipped structures can be nested, so the same bytes may be parsed many times.
            budget.charge(STEPS_PER_ERROR / 10 + 8 * again.currentLocation().getByteOffset());
            if (read == null || known(number) == null) {
                // A shared string would be compared again for each reference, and is never written.
                throw misfit("reference");
            }
            keep(number, read);
            return read;
        } finally {
            json = before;
            begin = beginBefore;
            structures = structuresBefore;
            names.subList(namesBefore, names.size()).clear();
        }
    }

    // Objects that hold each other

    /** The object is there, and can be referred to. */
    void there(int number, Object object) throws IOException {
        Object before = known(number);
        keep(number, object);
        if (before instanceof Later later) {
            later.complete(object);
        }
    }

    /** The object is there, and its fields come now. */
    void begun(int number, Object object) throws IOException {
        open.set(number);
        there(number, object);
    }

    /** It has all it holds. */
    void ended(int number) throws IOException {
        open.clear(number);
        if (lowestOpen == number) {
            lowestOpen = Integer.MAX_VALUE;
        }
        Later awaited = complete.remove(number);
        if (awaited != null) {
            awaited.complete(number);
        }
    }

    /** Makes an object from its parts as soon as all of them are there. */
    interface Maker {
        Object make(@Nullable Object[] parts) throws IOException;
    }

    Object made(int number, Items items, Maker maker) throws IOException {
        Later whole = new Later();
        whenThere(items, () -> {
            Object object = maker.make(items.parts());
            Object before = known(number);
            keep(number, object);
            whole.complete(object);
            if (before instanceof Later referred) {
                referred.complete(object);
            }
        });
        Object object = whole.object();
        if (object != null) {
            return object;
        }
        if (!(known(number) instanceof Later)) {
            keep(number, whole);
        }
        return whole;
    }

    /** What can be done when nothing is missing any more. */
    interface Step {
        void run() throws IOException;
    }

    /** Fills a container as soon as all its items are there; who copies it at once, as constructors do, waits for that. */
    Object filled(Object container, Items items, Step fill) throws IOException {
        Later full = new Later();
        whenThere(items, () -> {
            fill.run();
            unfilled.remove(full);
            full.complete(container);
        });
        if (full.object() != null) {
            return container;
        }
        unfilled.put(full, container);
        return full;
    }

    private static void whenThere(Items items, Step step) throws IOException {
        int[] missing = {1};
        Step arrived = () -> {
            if (--missing[0] == 0) {
                step.run();
            }
        };
        if (items.awaited() != null) {
            missing[0]++;
            items.awaited().then(object -> arrived.run());
        }
        @Nullable Object[] parts = items.parts();
        for (int i = 0; i < parts.length; i++) {
            if (parts[i] instanceof Later later) {
                int index = i;
                missing[0]++;
                later.then(object -> {
                    parts[index] = object;
                    arrived.run();
                });
            }
        }
        arrived.run();
    }

    /**
     * Everything is read: replaces what was not there. A container that holds what was made with it, while it was still empty, is
     * given away empty once more.
     */
    void finish(@Nullable Object[] values) throws IOException {
        while (!unfilled.isEmpty()) {
            Map.Entry<Later, Object> first = unfilled.entrySet().iterator().next();
            unfilled.remove(first.getKey());
            first.getKey().complete(first.getValue());
        }
        for (Throwable error : errors) {
            // Whoever catches an exception prints it, and its message may be computed from its fields.
            budget.print(error);
        }
        for (int i = 0; i < values.length; i++) {
            if (values[i] instanceof Later later) {
                values[i] = later.object();
                if (values[i] == null) {
                    throw new NotPortableException("consists of itself");
                }
            }
        }
    }
}
