package org.hatask.execute.state;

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
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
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

    /**
     * @param maxLength bytes of all values that are written together
     * @param packages of the application: values may be of any class in them and below, whatever is declared
     */
    public StateFormat(int maxLength, Collection<String> packages) {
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
            return shape.isPresent() && shape.get().mostLength(value) <= maxLength;
        } catch (NotPortableException e) {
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
        return new Values(types, home);
    }

    /** Values of declared types. An object that several of them hold is one object afterwards. Thread-safe. */
    public final class Values {

        private final String[] names;
        private final Place[] places;
        private final NameableTypes nameable;

        private Values(Map<String, Type> types, Class<?> home) {
            this.names = types.keySet().toArray(String[]::new);
            this.places = types.values().stream().map(shapes::place).toArray(Place[]::new);
            Survey survey = new Survey(shapes);
            for (int i = 0; i < places.length; i++) {
                survey.look(names[i], places[i]);
            }
            Set<String> roots = new HashSet<>(packages);
            roots.add(home.getPackageName());
            this.nameable = new NameableTypes(shapes, home.getClassLoader(), roots, survey.packages());
        }

        /**
         * @return an array of JSON
         * @throws NotPortableException when one cannot travel
         */
        public byte[] write(@Nullable Object... values) throws NotPortableException {
            return write(values, Set.of());
        }

        /** The same for exceptions, in whatever state they are: fields of theirs that cannot travel are left out. */
        public byte[] writeErrors(@Nullable Object... values) throws NotPortableException {
            Set<Object> omitted = new HashSet<>();
            while (true) {
                try {
                    return write(values, omitted);
                } catch (NotPortableException e) {
                    if (!e.omit(omitted)) {
                        throw e;
                    }
                }
            }
        }

        private byte[] write(@Nullable Object[] values, Set<Object> omitted) throws NotPortableException {
            byte[] json;
            try {
                json = write(values, omitted, false);
            } catch (IOException | RuntimeException | LinkageError | StackOverflowError e) {
                throw notPortable(e);
            }
            if (json.length > maxLength) {
                throw new NotPortableException("it is " + json.length + " bytes long, and " + maxLength
                        + " is the most; pass less data, or raise ha.link.max-message-size on all nodes");
            }
            return json;
        }

        private byte[] write(@Nullable Object[] values, Set<Object> omitted, boolean escaped) throws IOException {
            ByteArrayBuilder bytes = new ByteArrayBuilder(256);
            try (JsonGenerator json = factory.createGenerator(bytes)) {
                json.configure(JsonWriteFeature.ESCAPE_NON_ASCII.mappedFeature(), escaped);
                StateWriter writer = new StateWriter(json, nameable, omitted);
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
                return write(values, omitted, true);
            }
            return bytes.toByteArray();
        }

        /**
         * @param origin the node from which exceptions come; null for this one
         * @throws NotPortableException when it is nothing that {@link #write} wrote for these types
         */
        public @Nullable Object[] read(byte[] json, @Nullable String origin) throws NotPortableException {
            return read(json, origin, false);
        }

        /** The same after {@link #writeErrors}: the first value that cannot be read, and all behind it, are null. */
        public @Nullable Object[] readErrors(byte[] json, String origin) throws NotPortableException {
            @Nullable Object[] values = read(json, origin, true);
            for (Object value : values) {
                if (value instanceof Throwable error) {
                    Frames.addCaller(error);
                }
            }
            return values;
        }

        private @Nullable Object[] read(byte[] json, @Nullable String origin, boolean leniently)
                throws NotPortableException {
            try {
                StateReader reader = new StateReader(factory, json, nameable, origin);
                try (JsonParser parser = reader.json()) {
                    parser.nextToken();
                    reader.startArray("array");
                    @Nullable Object[] values = new @Nullable Object[places.length];
                    for (int i = 0; i < places.length; i++) {
                        parser.nextToken();
                        try {
                            values[i] = reader.value(places[i]);
                        } catch (NotPortableException e) {
                            if (leniently) {
                                reader.finish(values);
                                return values;
                            }
                            throw e.in(names[i]);
                        }
                    }
                    if (parser.nextToken() != JsonToken.END_ARRAY || parser.nextToken() != null) {
                        throw new NotPortableException("there are more than " + places.length);
                    }
                    reader.finish(values);
                    return values;
                }
            } catch (IOException | RuntimeException | LinkageError | StackOverflowError e) {
                throw notPortable(e);
            }
        }

        private static NotPortableException notPortable(Throwable e) {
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
