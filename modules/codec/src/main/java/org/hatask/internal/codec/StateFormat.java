package org.hatask.internal.codec;

import java.io.IOException;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.hatask.internal.codec.exceptions.StackTraceCodec;
import org.hatask.internal.codec.format.ExceptionWritePlan;
import org.hatask.internal.codec.format.ExpandedSize;
import org.hatask.internal.codec.format.ForwardReference;
import org.hatask.internal.codec.format.RawArrays;
import org.hatask.internal.codec.format.StateField;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.StateWriter;
import org.hatask.internal.codec.format.UnknownField;
import org.hatask.internal.codec.format.UnknownField.Policy;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.codec.format.ValueDigest;
import org.hatask.internal.codec.format.ValuePosition;
import org.hatask.internal.codec.jdk.JdkType;
import org.hatask.internal.codec.jdk.JdkTypes;
import org.hatask.internal.codec.jdk.JdkValues;
import org.hatask.internal.codec.jdk.ScalarShape;
import org.jspecify.annotations.Nullable;
import org.springframework.core.log.LogAccessor;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.core.StreamWriteConstraints;
import tools.jackson.core.exc.StreamConstraintsException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.util.ByteArrayBuilder;

/**
 * Serializes the arguments, results and exceptions of tasks, for other nodes and for the task store. Values are written
 * as JSON by their state, that is, by all fields that are neither static nor transient. Reading runs no code of the
 * values, except for record constructors, the hooks of Java serialization and the methods that fill a set or a map. The
 * format does not depend on the application's Jackson configuration, so all nodes write and read the same JSON.
 * Thread-safe.
 */
public final class StateFormat {

    private static final LogAccessor log = new LogAccessor(StateFormat.class);

    /** The maximum length of a JSON member name, in characters. */
    static final int MAX_NAME_LENGTH = 50_000;

    /** The limit of the JVM for one method. */
    private static final int MAX_PARAMETERS = 255;

    private final ShapeSelector shapes;
    private final JsonFactory factory;

    /** Reads the output of a migration, in which a raw {@code byte[]} has become Base64 and so has grown by a third. */
    private final JsonFactory migratedFactory;

    private final Collection<String> packages;
    private final int maxLength;

    /** The limit of the task store, in characters; 0 unless this format is {@link #forPayloadsOf}. */
    private final int maxPayload;

    private final Predicate<Object> isBean;
    private final Set<String> fieldsWithWarning = ConcurrentHashMap.newKeySet();

    /**
     * Creates a format.
     *
     * @param maxLength the maximum total size, in bytes, of the values that are written together
     * @param packages the application's packages; all classes in them and in their subpackages are allowed
     * @param beans the beans, which are omitted from exceptions and provide the mappings of JPA entities
     */
    public StateFormat(int maxLength, Collection<String> packages, ApplicationBeans beans) {
        this(maxLength, 0, packages, new ShapeSelector(beans), beans::contains);
    }

    private StateFormat(
            int maxLength,
            int maxPayload,
            Collection<String> packages,
            ShapeSelector shapes,
            Predicate<Object> isBean) {
        this.shapes = shapes;
        this.isBean = isBean;
        this.maxLength = maxLength;
        this.maxPayload = maxPayload;
        this.packages = List.copyOf(packages);
        this.factory = createFactory(maxLength);
        this.migratedFactory = createFactory((int) Math.min(Integer.MAX_VALUE, maxLength * 4L / 3));
    }

    /** Creates a format for use without an application context. */
    public StateFormat(int maxLength, Collection<String> packages) {
        this(maxLength, packages, value -> false);
    }

    /**
     * Returns a format for stored values, which accepts every value that the task store accepts. The store enforces its own limit. This
     * format only stops a value that is far too long, and names the store's limit as the reason.
     *
     * @param characters the limit of the store. A character takes up to three bytes
     */
    public StateFormat forPayloadsOf(int characters) {
        return new StateFormat(Math.max(maxLength, 3 * characters), characters, packages, shapes, isBean);
    }

    private static JsonFactory createFactory(int maxStringLength) {
        // USE_FAST_DOUBLE_WRITER must stay off, because it prints other digits for the smallest numbers.
        return JsonFactory.builderWithJackson2Defaults()
                .enable(StreamReadFeature.USE_FAST_DOUBLE_PARSER)
                .streamReadConstraints(StreamReadConstraints.builder()
                        .maxNestingDepth(StateReader.MAX_DEPTH)
                        .maxNumberLength(JdkValues.MAX_DIGITS)
                        .maxNameLength(MAX_NAME_LENGTH)
                        .maxStringLength(maxStringLength)
                        .build())
                .streamWriteConstraints(StreamWriteConstraints.builder()
                        .maxNestingDepth(StateReader.MAX_DEPTH)
                        .build())
                .build();
    }

    /**
     * Checks whether values of a declared type can be serialized at all.
     *
     * @param name the name of the value in the message
     * @return the reason why they cannot, as a sentence that starts with the field's path and has no final period;
     *     null if no problem was found
     */
    public @Nullable String findProblem(String name, Type type) {
        ValueCodecException problem = DeclaredTypeScanner.findProblem(shapes, name, type);
        return problem == null ? null : problem.getMessage();
    }

    /** Returns the classes that a type declares at any depth, in fields, elements and type arguments. */
    public Set<Class<?>> declaredClasses(Type type) {
        return DeclaredTypeScanner.allClasses(shapes, List.of(type));
    }

    /** Returns whether the value is a constant or a scalar that is certainly serializable, and so needs no copy. */
    public boolean isImmutable(@Nullable Object value) {
        if (value == null || value instanceof Enum) {
            return true;
        }
        JdkType type = JdkTypes.of(value.getClass());
        return type != null && type.isImmutable() && ScalarShape.fits(value, maxLength);
    }

    /**
     * Returns a serializer for a list of values that are written together.
     *
     * @param types the declared types, keyed by their names in error messages
     * @param declaringClass the application class that declares the values; provides the class loader and an
     *     allowed package
     */
    public Values values(Map<String, Type> types, Class<?> declaringClass) {
        return values(types, declaringClass, List.of());
    }

    /** Like {@link #values(Map, Class)}, and also allows the classes that the rest of a signature declares. */
    public Values values(Map<String, Type> types, Class<?> declaringClass, Collection<Type> signature) {
        return values(types, declaringClass, signature, Set.of());
    }

    /** Like {@link #values(Map, Class, Collection)}, and also allows the classes in further packages and their subpackages. */
    public Values values(
            Map<String, Type> types, Class<?> declaringClass, Collection<Type> signature, Set<String> morePackages) {
        Set<String> roots = new HashSet<>(packages);
        roots.addAll(morePackages);
        roots.add(declaringClass.getPackageName());
        return new Values(types, declaringClass.getClassLoader(), roots, signature);
    }

    /** Like {@link #values(Map, Class, Collection)}, for values that no application class declares. */
    public Values values(Map<String, Type> types, ClassLoader loader, Collection<Type> signature) {
        return new Values(types, loader, packages, signature);
    }

    /** Tells how the values of the writer relate to the declarations of the reader. */
    public sealed interface Layout {

        /** Both sides declare the same number of values. */
        record Fixed() implements Layout {}

        /** The writer declares only {@code Object}. */
        record Undeclared() implements Layout {}

        /**
         * The values are matched by name, and the remaining ones by position.
         *
         * @param areNamed whether the names are those of the source code
         * @param acceptsNull tells by its index whether a parameter may be missing from the input
         */
        record Parameters(boolean areNamed, IntPredicate acceptsNull) implements Layout {}
    }

    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Output(byte[] bytes, StateWriter writer) {}

    /**
     * Serializes a fixed list of values with declared types. An object that several values share is still shared after
     * reading. Thread-safe.
     */
    public final class Values {

        private final String[] names;
        private final ValuePosition[] positions;
        private final AllowedClasses allowed;
        private final boolean isForStore;
        private final boolean allowsRawArrays;
        private final Layout layout;
        private final Policy unknownFields;

        private Values(
                Map<String, Type> types, ClassLoader loader, Collection<String> roots, Collection<Type> signature) {
            this.names = types.keySet().toArray(String[]::new);
            this.positions = types.values().stream().map(shapes::position).toArray(ValuePosition[]::new);
            List<Type> declared = new ArrayList<>(signature);
            declared.addAll(types.values());
            this.allowed = new AllowedClasses(shapes, loader, roots, DeclaredTypeScanner.classes(shapes, declared));
            this.isForStore = false;
            this.allowsRawArrays = false;
            this.layout = new Layout.Fixed();
            this.unknownFields = Policy.DROP;
        }

        private Values(
                Values original, boolean isForStore, boolean allowsRawArrays, Layout layout, Policy unknownFields) {
            this.names = original.names;
            this.positions = original.positions;
            this.allowed = original.allowed;
            this.isForStore = isForStore;
            this.allowsRawArrays = allowsRawArrays;
            this.layout = layout;
            this.unknownFields = unknownFields;
        }

        /**
         * Returns a serializer that omits the fields that a library's exception class declares. The application does not
         * control these fields, which may hold secrets such as the headers of a response.
         */
        public Values forStore() {
            return new Values(this, true, false, layout, unknownFields);
        }

        /** Returns a serializer that writes and reads {@link RawArrays}. Its output is not text, so it must never be stored. */
        public Values withRawArrays() {
            return new Values(this, isForStore, true, layout, unknownFields);
        }

        public Values with(Layout layout) {
            return new Values(this, isForStore, allowsRawArrays, layout, unknownFields);
        }

        /** Returns a serializer that throws {@link UnknownField.RefusedException} for an unknown field that the policy does not drop. */
        public Values with(Policy unknownFields) {
            return new Values(this, isForStore, allowsRawArrays, layout, unknownFields);
        }

        /**
         * Writes the values as a JSON array, or named parameters as a JSON object. Omits the fields of exceptions that cannot be serialized or that hold a
         * bean.
         *
         * @throws ValueCodecException if a value cannot be serialized, or if {@link #read} would reject the output
         *     as too expensive
         */
        public byte[] write(@Nullable Object... values) throws ValueCodecException {
            return writeUntilAcceptable(values, null, this::warnOfOmission);
        }

        /** Returns whether two results of {@link #read} have the same {@linkplain ValueDigest state}; false if they cannot be compared. */
        public boolean haveSameState(@Nullable Object[] first, @Nullable Object[] second) {
            ValueDigest digest = new ValueDigest(factory, shapes, allowed, 16L * maxLength);
            try {
                for (int i = 0; i < positions.length; i++) {
                    if (!digest.of(positions[i], first[i]).equals(digest.of(positions[i], second[i]))) {
                        return false;
                    }
                }
                return true;
            } catch (IOException | RuntimeException | LinkageError | StackOverflowError e) {
                return false;
            }
        }

        /** Leaves out the problem's message, which may contain a value. */
        private void warnOfOmission(ValueCodecException problem) {
            StateField field = problem.omittableField(true);
            if (field == null || isForStore || !allowed.isSharedException(field.declaringClass())) {
                return;
            }
            String name = field.declaringClass().getName() + "." + field.name();
            if (fieldsWithWarning.add(name)) {
                log.warn("The field " + name + " of an exception cannot be copied, so it arrives as null or incomplete."
                        + " Add the packages of the exception and of the field's value with @AutoConfigurationPackage,"
                        + " or make the field transient. This is logged once for each field");
            }
        }

        /**
         * Writes the values as {@link #write} does, but omits any field that cannot be serialized or that holds a bean,
         * and writes the collections and maps of libraries as those of the JDK.
         *
         * @param substitute returns the object to write for each part of the values
         * @param onOmission receives the reason for each omitted field
         */
        public byte[] writeLeniently(
                UnaryOperator<Object> substitute, Consumer<String> onOmission, @Nullable Object... values)
                throws ValueCodecException {
            return writeUntilAcceptable(values, substitute, problem -> onOmission.accept(problem.getMessage()));
        }

        private byte[] writeUntilAcceptable(
                @Nullable Object[] values,
                @Nullable UnaryOperator<Object> substitute,
                Consumer<ValueCodecException> onOmission)
                throws ValueCodecException {
            ExceptionWritePlan plan = new ExceptionWritePlan(type -> isForStore && allowed.belongsToLibrary(type));
            while (true) {
                Output output;
                try {
                    output = write(values, plan, substitute);
                } catch (IOException | RuntimeException | LinkageError | StackOverflowError e) {
                    ValueCodecException problem = translate(e);
                    if (plan.omit(problem)) {
                        onOmission.accept(problem);
                        continue;
                    }
                    throw problem;
                }
                if (isAcceptable(output, plan)) {
                    return output.bytes();
                }
            }
        }

        /**
         * Reads the output back if reading might fail or change a message. Returns false if this check has changed the
         * plan, so that the values must be written again.
         */
        private boolean isAcceptable(Output output, ExceptionWritePlan plan) throws ValueCodecException {
            List<Throwable> errors = output.writer().errors();
            boolean computesMessage = !errors.isEmpty() && errors.stream().anyMatch(ExpandedSize::computesMessage);
            if (!computesMessage && !plan.omitsAny() && !output.writer().mayBeUnreadable(output.bytes().length)) {
                return true;
            }
            List<Throwable> copies = new ArrayList<>();
            try {
                read(factory, output.bytes(), null, false, copies);
            } catch (ValueCodecException e) {
                if (plan.omitWholeFields()) {
                    return false;
                }
                throw e;
            }
            return !plan.correctMessages(errors, copies);
        }

        private Output write(
                @Nullable Object[] values, ExceptionWritePlan plan, @Nullable UnaryOperator<Object> substitute)
                throws IOException {
            ByteArrayBuilder bytes = new ByteArrayBuilder(256);
            RawArrays.Output rawArrays = new RawArrays.Output(allowsRawArrays);
            BooleanSupplier isTooLong = () -> bytes.size() + rawArrays.length() > maxLength;
            StateWriter writer;
            try (JsonGenerator json = factory.createGenerator(ObjectWriteContext.empty(), bytes)) {
                writer = new StateWriter(json, rawArrays, isTooLong, allowed, isBean, plan, substitute);
                boolean areNamed = layout instanceof Layout.Parameters parameters && parameters.areNamed();
                if (areNamed) {
                    writer.startObject();
                } else {
                    writer.startArray();
                }
                for (int i = 0; i < positions.length; i++) {
                    if (areNamed) {
                        json.writeName(names[i]);
                    }
                    try {
                        writer.writeTopLevel(positions[i], values[i]);
                    } catch (ValueCodecException e) {
                        throw e.prependPath(names[i]);
                    }
                }
                // Closing the generator ends the array or object.
            }
            if (isTooLong.getAsBoolean()) {
                throw new StateWriter.OutputTooLongException();
            }
            return new Output(rawArrays.appendTo(bytes.toByteArray()), writer);
        }

        /**
         * Reads the values.
         *
         * @param origin the id of the node that threw the exceptions in the input, or null for the local node
         * @throws ValueCodecException if the input is not valid output of {@link #write} for these types
         */
        public @Nullable Object[] read(byte[] json, @Nullable String origin) throws ValueCodecException {
            return read(factory, json, origin, false, new ArrayList<>());
        }

        /**
         * Reads values that describe a failure. Works like {@link #read}, and appends the caller's frames to the stack
         * traces of exceptions. If a value cannot be read, that value, all later values and all exceptions are returned
         * as null. The caller can then still report the failure from the earlier values, such as the class name and the
         * message.
         */
        public @Nullable Object[] readErrors(byte[] json, String origin) throws ValueCodecException {
            @Nullable Object[] values = read(factory, json, origin, true, new ArrayList<>());
            for (Object value : values) {
                if (value instanceof Throwable error) {
                    StackTraceCodec.appendCallerFrames(error);
                }
            }
            return values;
        }

        private @Nullable Object[] read(
                JsonFactory parsers, byte[] json, @Nullable String origin, boolean leniently, List<Throwable> errors)
                throws ValueCodecException {
            try {
                StateReader reader = new StateReader(parsers, input(json), allowed, origin);
                if (unknownFields != Policy.DROP) {
                    reader.requireFields();
                }
                try (JsonParser parser = reader.json()) {
                    @Nullable Object[] values = new @Nullable Object[positions.length];
                    try {
                        readInto(values, reader, json);
                        reader.finish(values);
                        if (unknownFields != Policy.DROP) {
                            requireNoLoss(reader.unknownFields(), json);
                        }
                    } catch (ValueCodecException e) {
                        if (!leniently) {
                            throw e;
                        }
                        Arrays.setAll(
                                values,
                                i -> values[i] instanceof ForwardReference || values[i] instanceof Throwable
                                        ? null
                                        : values[i]);
                    }
                    for (Throwable error : reader.errors()) {
                        if (error != null) {
                            errors.add(error);
                        }
                    }
                    return values;
                }
            } catch (IOException | RuntimeException | LinkageError | StackOverflowError e) {
                throw translate(e);
            }
        }

        private void requireNoLoss(List<UnknownField> fields, byte[] json) throws IOException {
            ValueTree tree = null;
            for (UnknownField field : fields) {
                // The application does not control these classes, and their fields differ between versions of a
                // library.
                if (allowed.isLibraryData(field.owner())) {
                    continue;
                }
                boolean dropsEmpty = unknownFields == Policy.DROP_IF_EMPTY;
                if (dropsEmpty && field.isEmptyScalar()) {
                    continue;
                }
                if (tree == null) {
                    tree = new ValueTree(factory, shapes, input(json));
                    tree.parseWithoutLongArrays(storedNames(json));
                }
                if (!dropsEmpty || field.structure() == 0 || !tree.isEmpty(field.structure())) {
                    throw new UnknownField.RefusedException(field, tree.describeRemoval(field));
                }
            }
        }

        private RawArrays.Input input(byte[] json) throws ValueCodecException {
            return new RawArrays.Input(json, allowsRawArrays);
        }

        private void readInto(@Nullable Object[] values, StateReader reader, byte[] json) throws IOException {
            JsonParser parser = reader.json();
            startValues(parser);
            BitSet found = new BitSet();
            List<Integer> renamed = new ArrayList<>();
            for (int place = 0; !parser.nextValue().isStructEnd(); place++) {
                String name = parser.currentName();
                int index = name == null ? place : indexOf(name, place, json);
                if (index < values.length) {
                    requireWellFormed(!found.get(index));
                    found.set(index);
                    values[index] = readValue(reader, index);
                    if (name != null && !name.equals(names[index]) && values[index] != null) {
                        renamed.add(place);
                    }
                } else if (name == null || !parser.hasToken(JsonToken.VALUE_NULL)) {
                    String label = name != null && name.matches("\\w{1,100}") ? name : "value " + (place + 1);
                    throw new ValueCodecException(label + " is not declared and would be lost");
                }
            }
            requireWellFormed(parser.nextToken() == null);
            for (int i = found.nextClearBit(0); i < values.length; i = found.nextClearBit(i + 1)) {
                if (!(layout instanceof Layout.Parameters parameters
                        && parameters.acceptsNull().test(i))) {
                    throw new ValueCodecException(names[i] + " is missing, and null is not its default");
                }
                for (int place : renamed) {
                    if (parameters.areNamed() && fits(json, place, positions[i])) {
                        throw new ValueCodecException(
                                "a renamed argument fits both " + names[place] + " and " + names[i]);
                    }
                }
                reader.recordMissing(names[i]);
                values[i] = positions[i].declared().raw() == Optional.class ? Optional.empty() : null;
            }
            reader.requireNoMovedField();
        }

        /** Returns whether the stored value at this place can be read as the position's type. */
        private boolean fits(byte[] json, int place, ValuePosition position) throws IOException {
            StateReader reader = new StateReader(factory, input(json), allowed, null);
            try (JsonParser parser = reader.json()) {
                startValues(parser);
                for (int i = 0; i < place; i++) {
                    parser.nextValue();
                    reader.skip();
                }
                parser.nextValue();
                reader.readValue(position);
                return true;
            } catch (ValueCodecException e) {
                return false;
            }
        }

        /** Returns the index of the declaration for a stored value, or the number of declarations if none matches. */
        private int indexOf(String name, int place, byte[] json) throws IOException {
            int index = Arrays.asList(names).indexOf(name);
            if (index >= 0) {
                return index;
            }
            return place < names.length && !storedNames(json).contains(names[place]) ? place : names.length;
        }

        private @Nullable Object readValue(StateReader reader, int index) throws IOException {
            try {
                return layout instanceof Layout.Undeclared
                        ? reader.readUndeclared(positions[index])
                        : reader.readValue(positions[index]);
            } catch (ValueCodecException e) {
                throw e.prependPath(names[index]);
            }
        }

        /** Returns a name for each top-level value of the input. */
        private List<String> storedNames(byte[] json) throws IOException {
            List<String> stored = new ArrayList<>();
            try (JsonParser parser = input(json).createParser(factory, 0)) {
                startValues(parser);
                for (int i = 0; !parser.nextValue().isStructEnd(); i++) {
                    requireWellFormed(i < MAX_PARAMETERS);
                    String byPlace = layout instanceof Layout.Parameters ? "arg" + i : names[i];
                    stored.add(Objects.requireNonNullElse(parser.currentName(), byPlace));
                    parser.skipChildren();
                }
            }
            return stored;
        }

        private static void startValues(JsonParser parser) throws IOException {
            requireWellFormed(
                    parser.nextToken() != null && parser.currentToken().isStructStart());
        }

        private static void requireWellFormed(boolean condition) throws IOException {
            if (!condition) {
                throw new IOException("Not a list of distinct values");
            }
        }

        /** Reads the values after a migration has rewritten their {@linkplain ValueTree tree}. */
        public @Nullable Object[] readMigrated(byte[] json, UnaryOperator<Map<String, @Nullable Object>> migration)
                throws ValueCodecException {
            ValueTree tree = new ValueTree(factory, shapes, input(json));
            try {
                byte[] migrated = tree.serialize(migration.apply(tree.parse(storedNames(json))));
                return read(migratedFactory, migrated, null, false, new ArrayList<>());
            } catch (IOException | JacksonException e) {
                throw translate(e);
            }
        }

        private ValueCodecException translate(Throwable e) {
            if (e instanceof StateWriter.OutputTooLongException && maxPayload > 0) {
                return new ValueCodecException(
                        "the serialized data is too large for the task store, which takes at most "
                                + maxPayload + " characters (ha.task-store.max-payload), enough for a byte[] of "
                                + (maxPayload - 256) / 4 * 3
                                + " bytes; store large data elsewhere and pass a reference");
            }
            if (e instanceof StateWriter.OutputTooLongException) {
                // The names around the array need some room, and Base64 takes four characters for three bytes.
                int room = Math.max(0, maxLength - 256);
                String capacity = allowsRawArrays
                        ? room + " bytes, an int[] of " + room / Integer.BYTES + " or a long[] of " + room / Long.BYTES
                                + " elements"
                        : room / 4 * 3 + " bytes";
                return new ValueCodecException("the serialized data is longer than the limit of " + maxLength
                        + " bytes, which is enough for a byte[] of " + capacity
                        + "; pass less data, or raise ha.link.max-message-size on all nodes");
            }
            if (e instanceof ValueCodecException known) {
                return known;
            }
            if (e instanceof StreamConstraintsException limit) {
                return new ValueCodecException("the serialized data is too large: " + limit.getOriginalMessage(), e);
            }
            return new ValueCodecException(
                    e instanceof StackOverflowError
                            ? "the value is nested too deeply"
                            : "the data is not valid JSON for the declared types",
                    e);
        }
    }
}
