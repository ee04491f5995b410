package org.hatask.internal.codec.format;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.json.JsonFactory;

/**
 * Reads the output of {@link StateWriter}. An instance reads one input on one thread.
 *
 * <p>A <em>structure</em> is a JSON object or array. Structures are numbered in the order in which they start, and a
 * repeated Java object appears as a reference to such a number. The reader skips fields that its version of a class
 * does not have, but still numbers their structures. If a later reference points to a skipped structure, that structure
 * is read on demand.
 *
 * <p>A {@linkplain ValuePosition position} is a parameter, a result, a field or a container element, with its declared
 * type. A {@linkplain Shape shape} writes and reads the instances of one class. To <em>charge</em> work is to subtract
 * it from the {@link DecodingBudget}. In names, "error" means any {@code Throwable}.
 *
 * <p>The maps and sets are created for their first entry, because most inputs are a few scalars and need none of them.
 */
public final class StateReader {

    /** The maximum nesting of objects and arrays. Reading deeper input could overflow the thread's stack. */
    public static final int MAX_DEPTH = 500;

    /**
     * The {@link DecodingBudget} units for creating an exception. Each level of nesting adds units, because the stack
     * trace grows.
     */
    private static final int UNITS_PER_ERROR = 1000;

    private static final int UNITS_PER_LEVEL = 20;

    private static final @Nullable Object[] NO_OBJECTS = {};
    private static final boolean[] NONE_OPEN = {};
    private static final int[] NO_OFFSETS = {};

    private final JsonFactory factory;
    private final RawArrays.Input input;
    private final @Nullable String origin;
    private JsonParser json;
    private final ClassRules allowed;
    private final FieldRestrictions restrictions;
    private final DecodingBudget budget;
    private final List<@Nullable Throwable> errors = new ArrayList<>();

    /** Whether the current field is restricted, see {@link ClassRules}. */
    private boolean restricted;

    /** Whether the current value is part of a JSON tree, which has no references. */
    private boolean inTree;

    /** Starts at 1, because structure 0 holds the top-level values. */
    private int structureCount = 1;

    /** The offset in the input at which the current parser started. */
    private long parserOffset;

    /** By structure number: the object, or a {@link ForwardReference}. */
    private @Nullable Object[] objects = NO_OBJECTS;

    /** The type names in the order of their first use. Later uses in the input are indexes into this list. */
    private final List<String> typeNames = new ArrayList<>();

    private Map<Lookup, Shape> shapesByLookup = Map.of();

    private record Lookup(ValuePosition position, String name, boolean restricted) {}

    /** By structure number: the offset of a skipped structure, or 0. */
    private int[] skippedOffsets = NO_OFFSETS;

    private Set<Integer> rereadNumbers = Set.of();

    private final List<UnknownField> unknownFields = new ArrayList<>();
    private Set<String> missingNames = Set.of();

    /**
     * By structure number: whether the object is open, that is, it exists but its fields are still being read. A {@code BitSet} would
     * scan all lower bits whenever its highest bit is cleared, and so make a list of objects quadratic.
     */
    private boolean[] isOpen = NONE_OPEN;

    /**
     * The lowest number of an open object that the current array refers to, or {@code MAX_VALUE} if there is none. That
     * object is the outermost one and is completed last, so a set or map must wait for it before hashing its keys.
     */
    private int lowestOpenNumber = Integer.MAX_VALUE;

    /** By the number of an open object: a reference that is resolved when all fields of the object have been read. */
    private Map<Integer, ForwardReference> completions = Map.of();

    /** The containers that are still empty, keyed by the reference that is resolved when the container is filled. */
    private Map<ForwardReference, Object> unfilledContainers = Map.of();

    private final ReadHooks hooks = new ReadHooks();

    /** Whether the current value is inside an exception, whose fields may stay null. */
    private boolean inError;

    private boolean requiresFields;

    /** The number of the innermost structure that is being read. */
    private int currentStructure;

    /** The references outside exceptions to objects that did not exist yet. */
    private final List<ForwardReference> requiredReferences = new ArrayList<>();

    /**
     * Creates a reader for one input.
     *
     * @param origin the node of the stack frames that have no node prefix, or null for the local node
     */
    public StateReader(JsonFactory factory, RawArrays.Input input, ClassRules allowed, @Nullable String origin) {
        this.factory = factory;
        this.input = input;
        this.json = input.createParser(factory, 0);
        this.allowed = allowed;
        this.restrictions = new FieldRestrictions(allowed);
        this.budget = new DecodingBudget(allowed, input.length(), 1);
        this.origin = origin;
    }

    boolean isLibraryData(Class<?> type) {
        return allowed.isLibraryData(type);
    }

    /** Makes a missing field without an initial value an error. By default, such a field is null or zero. */
    public void requireFields() {
        requiresFields = true;
    }

    /** Exempts exceptions, whose fields the writer may omit, and the classes that the application cannot change. */
    public boolean requiresFieldsOf(Class<?> owner) {
        return requiresFields && !inError && !allowed.belongsToLibrary(owner);
    }

    public DecodingBudget budget() {
        return budget;
    }

    /** Returns the exceptions that were read, in order. An entry is null until its exception is created. */
    public List<@Nullable Throwable> errors() {
        return errors;
    }

    /** Charges one more exception, and returns its index in {@link #errors}. */
    public int startError() throws ValueCodecException {
        budget.charge(UNITS_PER_ERROR
                + (long) UNITS_PER_LEVEL * json.streamReadContext().getNestingDepth());
        errors.add(null);
        inError = true;
        return errors.size() - 1;
    }

    public JsonParser json() {
        return json;
    }

    public @Nullable String origin() {
        return origin;
    }

    public @Nullable Class<?> load(ValuePosition position, String name) throws ValueCodecException {
        return allowed.load(position, name, restricted);
    }

    /** Reads the value of a field that <code>owner</code> declares. */
    public @Nullable Object readField(Class<?> owner, ValuePosition position) throws IOException {
        boolean before = restricted;
        restricted = restrictions.apply(owner, before);
        Object value = readValue(position);
        restricted = before;
        return value;
    }

    /** Reads the rest of an array in which references are not allowed. */
    public @Nullable Object[] readTree(ValuePosition position) throws IOException {
        if (inTree) {
            throw typeMismatch("JSON value");
        }
        inTree = true;
        @Nullable Object[] parts = readItems(false, position).parts();
        inTree = false;
        return parts;
    }

    public ValueCodecException typeMismatch(String expected) {
        return new ValueCodecException("is not a valid " + expected);
    }

    /** Checks that an array starts at the current token, and returns the array's structure number. */
    public int startArray(String expected) throws IOException {
        if (json.currentToken() != JsonToken.START_ARRAY) {
            throw typeMismatch(expected);
        }
        return structureCount++;
    }

    /**
     * The content of a JSON array.
     *
     * @param parts the elements; an element may be a {@link ForwardReference}
     * @param awaited resolved when the elements have all their fields; null if there is no need to wait
     */
    public record Items(@Nullable Object[] parts, @Nullable ForwardReference awaited) {

        private boolean mayHaveToWait() {
            for (Object part : parts) {
                if (part instanceof ForwardReference) {
                    return true;
                }
            }
            return awaited != null;
        }
    }

    /**
     * Reads the values up to the end of the array. The positions repeat, as in {@link StateWriter#writeItems}.
     *
     * @param needsFields whether the values will be hashed or compared, which requires all their fields
     */
    public Items readItems(boolean needsFields, ValuePosition... positions) throws IOException {
        int outerLowestOpenNumber = lowestOpenNumber;
        lowestOpenNumber = Integer.MAX_VALUE;
        List<@Nullable Object> items = new ArrayList<>();
        while (json.nextToken() != JsonToken.END_ARRAY) {
            int index = items.size();
            try {
                items.add(readValue(positions[positions.length == 1 ? 0 : index % positions.length]));
            } catch (ValueCodecException e) {
                throw e.prependPath("[" + index / positions.length + "]");
            }
        }
        int awaited = lowestOpenNumber;
        lowestOpenNumber = Math.min(outerLowestOpenNumber, awaited);
        boolean incomplete = needsFields && awaited != Integer.MAX_VALUE;
        return new Items(items.toArray(), incomplete ? completionOf(awaited) : null);
    }

    /** Returns items that also wait for all fields of the open object that holds them. */
    public Items afterFieldsOf(int number, Items items) {
        // An object that is awaited already is this one or an outer one.
        return items.awaited() != null ? items : new Items(items.parts(), completionOf(number));
    }

    private ForwardReference completionOf(int number) {
        completions = completions.isEmpty() ? new HashMap<>() : completions;
        return completions.computeIfAbsent(number, open -> new ForwardReference());
    }

    /** Reads the value that starts at the current token. The result may be a {@link ForwardReference}. */
    public @Nullable Object readValue(ValuePosition position) throws IOException {
        JsonToken token = json.currentToken();
        if (token == JsonToken.VALUE_NULL) {
            if (position.declared().raw().isPrimitive()) {
                throw new ValueCodecException("is null, but declared as " + position);
            }
            return null;
        }
        return token.isStructStart() ? readStructure(position, false) : readImplied(position);
    }

    /** Reads a JSON object or array, and runs the hooks of the objects that this completes. */
    private Object readStructure(ValuePosition position, boolean mayBeRenamed) throws IOException {
        ReadHooks.Start start = hooks.start(structureCount);
        boolean wasInError = inError;
        int unfilledBefore = unfilledContainers.size();
        int outerStructure = currentStructure;
        currentStructure = structureCount;
        Object value =
                json.hasToken(JsonToken.START_OBJECT) ? readObject(position, mayBeRenamed) : readImplied(position);
        inError = wasInError;
        currentStructure = outerStructure;
        if (unfilledContainers.size() > unfilledBefore && hooks.reachesNothingBefore(start)) {
            // Only finish() can fill these containers.
            hooks.reach(0);
        }
        Object replacement = hooks.end(start, structureCount);
        if (replacement == null) {
            return value;
        }
        if (!position.accepts(replacement.getClass())) {
            throw new ValueCodecException("is replaced by readResolve with a "
                    + replacement.getClass().getName() + ", but declared as " + position
                    + "; declare a common supertype");
        }
        store(start.number(), replacement);
        return replacement;
    }

    /** Runs the hook when the value and all objects that it reaches are complete. Call this last in {@link Shape#read}. */
    public void addHook(Object value, ReadHooks.Hook hook) {
        hooks.add(value, hook, inError);
    }

    /** Runs the action after the hooks of the current cycle, if there are any, because a hook can change a hash code. */
    public void refillAfterHooks(DeferredAction refill) {
        hooks.addRefill(refill);
    }

    /** Reads a scalar or an array, which has no type name. */
    private Object readImplied(ValuePosition position) throws IOException {
        Shape shape = position.expectedShape();
        if (shape == null) {
            shape = position.shapeForToken(json.currentToken());
        }
        if (shape.hasMembers() || shape.needsTypeName()) {
            throw typeMismatch(position.toString());
        }
        return requireAllowed(position, shape).read(this, structureCount);
    }

    /**
     * Reads a value that was written without a declared type. Its type name therefore does not indicate a subtype, and gives way to
     * the position's type if the named class does not fit.
     */
    public @Nullable Object readUndeclared(ValuePosition position) throws IOException {
        boolean mayBeRenamed = !JdkClasses.isJdkClass(position.declared().raw());
        return json.hasToken(JsonToken.START_OBJECT) ? readStructure(position, mayBeRenamed) : readValue(position);
    }

    private Shape readRenamedType(ValuePosition position) throws IOException {
        json.nextToken();
        String name = readTypeName(json, typeNames);
        try {
            return find(position, name);
        } catch (ValueCodecException e) {
            if (allowed.isJdkTypeName(name)) {
                throw e;
            }
            Shape declared = position.expectedShape();
            return declared != null
                    ? requireAllowed(position, declared)
                    : find(position, ValuePosition.shortName(name));
        }
    }

    private Shape requireAllowed(ValuePosition position, Shape shape) throws ValueCodecException {
        if (!shape.isAlwaysAllowed()) {
            allowed.require(position, shape.type(), restricted);
        }
        return shape;
    }

    private Object readObject(ValuePosition position, boolean mayBeRenamed) throws IOException {
        int number = structureCount++;
        String member = json.nextName();
        if (StateWriter.REFERENCE.equals(member)) {
            return readReference(position);
        }
        if (isLongArray(member)) {
            return readLongArray(position.declared().raw(), number);
        }
        if (!StateWriter.TYPE.equals(member)) {
            Shape shape = position.expectedShape();
            if (shape == null || !shape.hasMembers()) {
                throw typeMismatch(position.toString());
            }
            return requireAllowed(position, shape).read(this, number);
        }
        Shape shape = mayBeRenamed ? readRenamedType(position) : readType(position);
        String next = json.nextName();
        if (isLongArray(next)) {
            return readLongArray(shape.type(), number);
        }
        if (shape.hasMembers()) {
            return shape.read(this, number);
        }
        if (!StateWriter.VALUE.equals(next)) {
            throw typeMismatch(shape.name());
        }
        json.nextToken();
        Object value = shape.read(this, number);
        if (json.nextToken() != JsonToken.END_OBJECT) {
            throw typeMismatch(shape.name());
        }
        return value;
    }

    /** Returns whether the member of a JSON object holds or names a long array, or the bytes of a long string. */
    public static boolean isLongArray(@Nullable String member) {
        return RawArrays.MEMBER.equals(member) || PackedNumbers.isMember(member);
    }

    private Object readLongArray(Class<?> expected, int number) throws IOException {
        json.nextToken();
        Object array = RawArrays.MEMBER.equals(json.currentName()) ? readRawArray(number) : PackedNumbers.read(json);
        // Like a string in the JSON, a long string needs no type name.
        boolean fits = array instanceof String ? expected.isInstance(array) : array.getClass() == expected;
        if (!fits || json.nextToken() != JsonToken.END_OBJECT) {
            throw typeMismatch(expected.getTypeName());
        }
        // A reference must not find a string, because the decoding budget assumes that strings are not shared.
        if (!(array instanceof String)) {
            register(number, array);
        }
        return array;
    }

    private Object readRawArray(int number) throws IOException {
        // An array in nested skipped structures may have been read already, and its entry can be read only once.
        Object known = inTree ? null : objectAt(number);
        return known != null && known.getClass().isArray() ? known : input.read(json);
    }

    private Shape readType(ValuePosition position) throws IOException {
        json.nextToken();
        return find(position, readTypeName(json, typeNames));
    }

    /** Reads a new name, which is added to the earlier names, or the index of an earlier name. */
    public static String readTypeName(JsonParser json, List<String> earlier) throws IOException {
        if (json.hasToken(JsonToken.VALUE_STRING)) {
            earlier.add(json.getString());
            return json.getString();
        }
        int number = json.hasToken(JsonToken.VALUE_NUMBER_INT) ? json.getIntValue() : -1;
        if (number < 0 || number >= earlier.size()) {
            throw new ValueCodecException("is not a valid type");
        }
        return earlier.get(number);
    }

    private Shape find(ValuePosition position, String name) throws ValueCodecException {
        Lookup lookup = new Lookup(position, name, restricted);
        Shape shape = shapesByLookup.get(lookup);
        if (shape == null) {
            shape = allowed.find(position, name, restricted, budget);
            shapesByLookup = shapesByLookup.isEmpty() ? new HashMap<>() : shapesByLookup;
            shapesByLookup.put(lookup, shape);
        }
        return shape;
    }

    private Object readReference(ValuePosition position) throws IOException {
        int number = json.nextToken() == JsonToken.VALUE_NUMBER_INT ? json.getIntValue() : -1;
        if (number < 0 || number >= structureCount || inTree) {
            throw typeMismatch("reference");
        }
        Shape shape = null;
        if (json.nextToken() == JsonToken.PROPERTY_NAME && json.currentName().equals(StateWriter.TYPE)) {
            shape = readType(position);
            json.nextToken();
        }
        if (json.currentToken() != JsonToken.END_OBJECT) {
            throw typeMismatch("reference");
        }
        Object known = objectAt(number);
        if (known == null && number < skippedOffsets.length && skippedOffsets[number] != 0) {
            known = readSkipped(number, skippedOffsets[number], position, shape);
        }
        if (known == null) {
            known = new ForwardReference();
            store(number, known);
        }
        if (known instanceof ForwardReference reference && !inError) {
            requiredReferences.add(reference);
        }
        hooks.reach(number);
        if (isOpen[number]) {
            lowestOpenNumber = Math.min(lowestOpenNumber, number);
        }
        ForwardReference.whenResolved(known, object -> {
            if (!position.accepts(object.getClass())) {
                throw typeMismatch(position.toString());
            }
        });
        return known;
    }

    private @Nullable Object objectAt(int number) {
        return number < objects.length ? objects[number] : null;
    }

    private void store(int number, Object object) {
        makeRoomFor(number);
        objects[number] = object;
    }

    private void makeRoomFor(int number) {
        if (number >= objects.length) {
            objects = Arrays.copyOf(objects, Math.max(number + 8, objects.length * 2));
            isOpen = Arrays.copyOf(isOpen, objects.length);
        }
    }

    // Unknown fields

    /** Records that the value at the current token belongs to a field that the class lacks. */
    void recordUnknown(Class<?> owner) {
        boolean isScalar = json.currentToken().isScalarValue();
        unknownFields.add(new UnknownField(
                owner,
                currentStructure,
                json.currentName(),
                isScalar ? 0 : structureCount,
                isScalar && UnknownField.isEmptyScalar(json.getString())));
    }

    /** Returns the unknown fields so far. A shape that parses its own format adds to this list. */
    public List<UnknownField> unknownFields() {
        return unknownFields;
    }

    /** Records a declared field or parameter that was not stored. */
    public void recordMissing(String name) {
        missingNames = missingNames.isEmpty() ? new HashSet<>() : missingNames;
        missingNames.add(name);
    }

    public void requireNoMovedField() throws ValueCodecException {
        for (UnknownField field : unknownFields) {
            if (missingNames.contains(field.name())) {
                throw new ValueCodecException(
                        field.name() + " is missing, while a field of that name would be lost elsewhere");
            }
        }
    }

    /** Skips the current value, but records its structures and type names, because later input may refer to them. */
    public void skip() {
        int depth = 0;
        do {
            JsonToken token = json.currentToken();
            if (token.isStructStart()) {
                if (structureCount >= skippedOffsets.length) {
                    skippedOffsets = Arrays.copyOf(skippedOffsets, 2 * structureCount);
                }
                skippedOffsets[structureCount++] =
                        (int) (parserOffset + json.currentTokenLocation().getByteOffset());
                depth++;
            } else if (token.isStructEnd()) {
                depth--;
            } else if (token == JsonToken.PROPERTY_NAME && json.currentName().equals(StateWriter.TYPE)) {
                if (json.nextToken() == JsonToken.VALUE_STRING) {
                    typeNames.add(json.getString());
                }
            }
        } while (depth > 0 && json.nextToken() != null);
    }

    /**
     * Reads a skipped structure with a second parser, as a value at the given position, and then restores the first
     * parser.
     */
    private @Nullable Object readSkipped(int number, int offset, ValuePosition position, @Nullable Shape shape)
            throws IOException {
        rereadNumbers = rereadNumbers.isEmpty() ? new HashSet<>() : rereadNumbers;
        if (!rereadNumbers.add(number)) {
            return null;
        }
        JsonParser before = json;
        int structuresBefore = structureCount;
        long parserOffsetBefore = parserOffset;
        int namesBefore = typeNames.size();
        try (JsonParser parser = input.createParser(factory, offset)) {
            json = parser;
            parserOffset = offset;
            structureCount = number;
            parser.nextToken();
            Object read = readValue(shape == null ? position : position.forClass(shape.type()));
            // Skipped structures can be nested, so the same bytes may be parsed many times.
            budget.charge(UNITS_PER_ERROR / 10 + 8 * parser.currentLocation().getByteOffset());
            if (read == null || objectAt(number) == null) {
                // The writer never refers to a string. A shared string would be compared again for each reference.
                throw typeMismatch("reference");
            }
            store(number, read);
            return read;
        } finally {
            json = before;
            parserOffset = parserOffsetBefore;
            structureCount = structuresBefore;
            typeNames.subList(namesBefore, typeNames.size()).clear();
        }
    }

    // Reference cycles

    /** Registers an object under its number, and resolves the forward references to the object. */
    public void register(int number, Object object) throws IOException {
        Object before = objectAt(number);
        store(number, object);
        if (before instanceof ForwardReference reference) {
            reference.resolve(object);
        }
    }

    /** Registers an object whose fields are read next. */
    public void openObject(int number, Object object) throws IOException {
        makeRoomFor(number);
        isOpen[number] = true;
        register(number, object);
    }

    /** Records that all fields of the object have been read. */
    public void closeObject(int number) throws IOException {
        isOpen[number] = false;
        if (lowestOpenNumber == number) {
            lowestOpenNumber = Integer.MAX_VALUE;
        }
        ForwardReference awaited = completions.isEmpty() ? null : completions.remove(number);
        if (awaited != null) {
            // Only the event matters; the resolved value is not used.
            awaited.resolve(number);
        }
    }

    /** Creates an object from its parts, after all parts are resolved. */
    public interface Assembler {
        Object assemble(@Nullable Object[] parts) throws IOException;
    }

    /**
     * Creates and registers the object as soon as its parts are resolved. Returns a forward reference if they are not
     * resolved yet.
     */
    public Object assemble(int number, Items items, Assembler assembler) throws IOException {
        if (!items.mayHaveToWait()) {
            Object object = assembler.assemble(items.parts());
            register(number, object);
            return object;
        }
        ForwardReference result = new ForwardReference();
        runWhenResolved(items, () -> {
            Object object = assembler.assemble(items.parts());
            Object before = objectAt(number);
            store(number, object);
            result.resolve(object);
            if (before instanceof ForwardReference referred) {
                referred.resolve(object);
            }
        });
        Object object = result.object();
        if (object != null) {
            return object;
        }
        if (!(objectAt(number) instanceof ForwardReference)) {
            store(number, result);
        }
        return result;
    }

    /** An action that runs after all items are resolved. */
    public interface DeferredAction {
        void run() throws IOException;
    }

    /**
     * Fills a container as soon as all its items are resolved. Returns a forward reference until then, because a
     * constructor that receives the container may copy its content.
     */
    public Object fillWhenResolved(Object container, Items items, DeferredAction fill) throws IOException {
        if (!items.mayHaveToWait()) {
            fill.run();
            return container;
        }
        unfilledContainers = unfilledContainers.isEmpty() ? new LinkedHashMap<>() : unfilledContainers;
        ForwardReference filled = new ForwardReference();
        runWhenResolved(items, () -> {
            fill.run();
            unfilledContainers.remove(filled);
            filled.resolve(container);
        });
        if (filled.object() != null) {
            return container;
        }
        unfilledContainers.put(filled, container);
        return filled;
    }

    private static void runWhenResolved(Items items, DeferredAction action) throws IOException {
        // The extra count is removed by the last line, so the action cannot run before all references are counted.
        int[] unresolvedCount = {1};
        DeferredAction arrived = () -> {
            if (--unresolvedCount[0] == 0) {
                action.run();
            }
        };
        if (items.awaited() != null) {
            unresolvedCount[0]++;
            items.awaited().whenResolved(object -> arrived.run());
        }
        @Nullable Object[] parts = items.parts();
        for (int i = 0; i < parts.length; i++) {
            if (parts[i] instanceof ForwardReference reference) {
                int index = i;
                unresolvedCount[0]++;
                reference.whenResolved(object -> {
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
    public void finish(@Nullable Object[] values) throws IOException {
        while (!unfilledContainers.isEmpty()) {
            Map.Entry<ForwardReference, Object> first =
                    unfilledContainers.entrySet().iterator().next();
            unfilledContainers.remove(first.getKey());
            first.getKey().resolve(first.getValue());
        }
        for (ForwardReference reference : requiredReferences) {
            if (reference.object() == null) {
                throw unresolvedCycle();
            }
        }
        hooks.finish();
        for (Throwable error : errors) {
            // The code that catches an exception usually prints it, and the message may be computed from its fields.
            budget.chargePrint(error);
        }
        for (int i = 0; i < values.length; i++) {
            if (values[i] instanceof ForwardReference reference) {
                values[i] = reference.object();
                if (values[i] == null) {
                    throw unresolvedCycle();
                }
            }
        }
    }

    private static ValueCodecException unresolvedCycle() {
        return new ValueCodecException("a value is part of a reference cycle that cannot be recreated, such as an array"
                + " that contains itself; use an ArrayList or an ordinary class in the cycle");
    }
}
