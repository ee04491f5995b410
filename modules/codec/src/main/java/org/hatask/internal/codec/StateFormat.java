package org.hatask.internal.codec;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerationException;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamWriteConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.core.util.ByteArrayBuilder;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Writes values as JSON and makes them again, by their state: all fields that are neither static nor transient. No code of theirs runs
 * for it but what the JDK calls when it fills a set or a map, and canonical constructors of records. It depends on nothing that the
 * application sets, so all nodes write and read the same. Thread-safe.
 */
public final class StateFormat {

    /** Objects and arrays within each other; beyond, reading them could use up a thread's stack. */
    static final int MAX_DEPTH = 500;

    /** Characters of a field's name. */
    static final int MAX_NAME_LENGTH = 50_000;

    private final Shapes shapes = new Shapes();
    private final Map<Class<?>, Optional<Shape>> immutableShapes = new ConcurrentHashMap<>();
    private final JsonFactory factory;
    private final Collection<String> packages;
    private final int maxLength;
    private final Predicate<Object> isBean;

    /**
     * @param maxLength bytes of all values that are written together
     * @param packages of the application: values may be of any class in them and below, whatever is declared
     * @param isBean recognizes the objects that are left out of exceptions
     */
    public StateFormat(int maxLength, Collection<String> packages, Predicate<Object> isBean) {
        this.isBean = isBean;
        this.maxLength = maxLength;
        this.packages = List.copyOf(packages);
        this.factory = JsonFactory.builder()
                .streamReadConstraints(StreamReadConstraints.builder()
                        .maxNestingDepth(MAX_DEPTH)
                        .maxNumberLength(JdkValues.MAX_DIGITS)
                        .maxNameLength(MAX_NAME_LENGTH)
                        .maxStringLength(maxLength)
                        .build())
                .streamWriteConstraints(StreamWriteConstraints.builder()
                        .maxNestingDepth(MAX_DEPTH)
                        .build())
                .build();
    }

    /** Creates a format for use without an application context. */
    public StateFormat(int maxLength, Collection<String> packages) {
        this(maxLength, packages, value -> false);
    }

    /**
     * Why values of a type can never travel.
     *
     * @param name by which the message calls them
     * @return a sentence without its end, which begins with the path of the field; null when they can
     */
    public @Nullable String problem(String name, Type type) {
        Survey survey = new Survey(shapes);
        survey.look(name, shapes.place(type));
        NotPortableException problem = survey.problem();
        return problem == null ? null : problem.getMessage();
    }

    /**
     * Whether caller and method can hold the value in common: nobody can change it or anything that it holds, and it could travel for
     * certain.
     */
    public boolean isImmutable(@Nullable Object value) {
        if (value == null) {
            return true;
        }
        Optional<Shape> shape = immutableShapes.computeIfAbsent(value.getClass(), this::immutableShape);
        try {
            return shape.isPresent() && shape.get().roomAfter(value, maxLength) >= 0;
        } catch (NotPortableException | StackOverflowError e) {
            return false;
        }
    }

    private Optional<Shape> immutableShape(Class<?> type) {
        try {
            return Immutability.isDeep(new DeclaredType(type, List.of()))
                    ? Optional.of(shapes.place(type).shape(type))
                    : Optional.empty();
        } catch (NotPortableException e) {
            return Optional.empty();
        }
    }

    /**
     * Values of declared types that are written together.
     *
     * @param types by names for messages
     * @param home a class of the application that declares them
     */
    public Values values(Map<String, Type> types, Class<?> home) {
        return values(types, home, List.of());
    }

    /** Like {@link #values(Map, Class)}, and also allows the classes that the rest of a signature declares. */
    public Values values(Map<String, Type> types, Class<?> home, Collection<Type> signature) {
        return new Values(types, home, signature);
    }

    @SuppressWarnings("ArrayRecordComponent") // Never compared.
    private record Output(byte[] json, StateWriter writer) {}

    /** Values of declared types. An object that several of them hold is one object afterwards. Thread-safe. */
    public final class Values {

        private final String[] names;
        private final Place[] places;
        private final AllowedClasses allowed;

        private Values(Map<String, Type> types, Class<?> home, Collection<Type> signature) {
            this.names = types.keySet().toArray(String[]::new);
            this.places = types.values().stream().map(shapes::place).toArray(Place[]::new);
            List<Type> declared = new ArrayList<>(signature);
            declared.addAll(types.values());
            Set<String> roots = new HashSet<>(packages);
            roots.add(home.getPackageName());
            this.allowed = new AllowedClasses(shapes, home.getClassLoader(), roots, Survey.classes(shapes, declared));
        }

        /**
         * Writes the values as a JSON array. Fields within exceptions that cannot be serialized, or that hold a bean, are left out.
         *
         * @throws NotPortableException if a value cannot be serialized, or if {@link #read} would refuse the output as too expensive
         */
        public byte[] write(@Nullable Object... values) throws NotPortableException {
            ErrorPlan plan = new ErrorPlan();
            while (true) {
                Output output;
                try {
                    output = write(values, plan, false);
                } catch (IOException | RuntimeException | LinkageError | StackOverflowError e) {
                    NotPortableException problem = notPortable(e);
                    if (plan.omit(problem)) {
                        continue;
                    }
                    throw problem;
                }
                if (isFinal(output, plan)) {
                    return output.json();
                }
            }
        }

        /** Reads doubtful output back. Returns false if the plan has changed, so that the values must be written again. */
        private boolean isFinal(Output output, ErrorPlan plan) throws NotPortableException {
            List<Throwable> errors = output.writer().errors();
            boolean computesMessage = false;
            for (Throwable error : errors) {
                computesMessage |= Operation.PRINT.reads(error.getClass()).isOverridden();
            }
            if (!computesMessage && !plan.omitsAny() && !output.writer().mayBeTooExpensive(output.json().length)) {
                return true;
            }
            List<Throwable> copies = new ArrayList<>();
            try {
                read(output.json(), null, false, copies);
            } catch (NotPortableException e) {
                if (plan.omitWholeFields()) {
                    return false;
                }
                throw e;
            }
            return !plan.correctMessages(errors, copies);
        }

        private Output write(@Nullable Object[] values, ErrorPlan plan, boolean escaped) throws IOException {
            ByteArrayBuilder bytes = new ByteArrayBuilder(256);
            StateWriter writer;
            try (JsonGenerator json = factory.createGenerator(bytes)) {
                json.configure(JsonWriteFeature.ESCAPE_NON_ASCII.mappedFeature(), escaped);
                writer = new StateWriter(json, () -> bytes.size() > maxLength, allowed, isBean, plan);
                writer.startArray();
                for (int i = 0; i < places.length; i++) {
                    try {
                        writer.value(places[i], values[i]);
                    } catch (NotPortableException e) {
                        throw e.in(names[i]);
                    }
                }
                json.writeEndArray();
            } catch (JsonGenerationException halfCharacter) {
                if (escaped) {
                    throw halfCharacter;
                }
                // Texts may end within a character, which has no bytes then.
                return write(values, plan, true);
            }
            if (bytes.size() > maxLength) {
                throw new StateWriter.TooLong();
            }
            return new Output(bytes.toByteArray(), writer);
        }

        /**
         * @param origin the node from which exceptions come; null for this one
         * @throws NotPortableException when it is nothing that {@link #write} wrote for these types
         */
        public @Nullable Object[] read(byte[] json, @Nullable String origin) throws NotPortableException {
            return read(json, origin, false, new ArrayList<>());
        }

        /** Like {@link #read}, but the first value that cannot be read and all later ones are null. */
        public @Nullable Object[] readErrors(byte[] json, String origin) throws NotPortableException {
            @Nullable Object[] values = read(json, origin, true, new ArrayList<>());
            for (Object value : values) {
                if (value instanceof Throwable error) {
                    Frames.addCaller(error);
                }
            }
            return values;
        }

        private @Nullable Object[] read(byte[] json, @Nullable String origin, boolean leniently, List<Throwable> errors)
                throws NotPortableException {
            try {
                StateReader reader = new StateReader(factory, json, allowed, origin);
                try (JsonParser parser = reader.json()) {
                    parser.nextToken();
                    reader.startArray("array");
                    @Nullable Object[] values = new @Nullable Object[places.length];
                    int index = 0;
                    try {
                        for (; index < places.length; index++) {
                            parser.nextToken();
                            values[index] = reader.value(places[index]);
                        }
                        if (parser.nextToken() != JsonToken.END_ARRAY || parser.nextToken() != null) {
                            throw new NotPortableException("there are more than " + places.length);
                        }
                        reader.finish(values);
                    } catch (NotPortableException e) {
                        if (!leniently) {
                            throw index < places.length ? e.in(names[index]) : e;
                        }
                        Arrays.setAll(
                                values,
                                i -> values[i] instanceof Later || values[i] instanceof Throwable ? null : values[i]);
                    }
                    for (Throwable error : reader.errors()) {
                        if (error != null) {
                            errors.add(error);
                        }
                    }
                    return values;
                }
            } catch (IOException | RuntimeException | LinkageError | StackOverflowError e) {
                throw notPortable(e);
            }
        }

        private NotPortableException notPortable(Throwable e) {
            if (e instanceof StateWriter.TooLong) {
                return new NotPortableException("it is longer than the limit of " + maxLength
                        + " bytes; pass less data, or raise ha.link.max-message-size on all nodes");
            }
            if (e instanceof NotPortableException known) {
                return known;
            }
            if (e instanceof StreamConstraintsException limit) {
                return new NotPortableException("it is too large: " + limit.getOriginalMessage(), e);
            }
            return new NotPortableException(
                    e instanceof StackOverflowError ? "it is nested too deeply" : "it is no JSON of such values", e);
        }
    }
}
