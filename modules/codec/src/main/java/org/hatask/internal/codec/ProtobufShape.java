package org.hatask.internal.codec;

import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.hatask.internal.codec.format.DeclaredType;
import org.hatask.internal.codec.format.SerializationConstructor;
import org.hatask.internal.codec.format.Shape;
import org.hatask.internal.codec.format.Shapes;
import org.hatask.internal.codec.format.StateField;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.StateWriter;
import org.hatask.internal.codec.format.UnknownField;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.codec.format.ValuePosition;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Serializes a generated message of protobuf, or its builder, in protobuf's own bytes. The Java fields are unfit,
 * because a bit records whether an optional field is set, and a new field moves these bits.
 *
 * <p>Format 1 has written the Java fields, and reading accepts them too. protobuf is called by reflection, so that any
 * version works.
 */
final class ProtobufShape extends Shape {

    private static final String PACKAGE = "com.google.protobuf.";
    private static final Set<String> MESSAGE = Set.of(PACKAGE + "MessageLite");
    private static final Set<String> BUILDER = Set.of(PACKAGE + "MessageLite$Builder");

    private static final String BYTES = ".protobuf";

    /** The JSON member for the writer's own result of {@link #countUnknown}. Omitted if zero. */
    private static final String UNKNOWN = ".unknown";

    /** The units of the decoding budget for parsing one byte. References let many messages share their bytes. */
    private static final int UNITS_PER_BYTE = 8;

    private final Method defaultInstance;
    private final Method parser;
    private final Method parse;
    private final Method toBytes;
    private final Method size;

    /** Returns a parser that discards unknown fields at any depth. Null for a lite message, which has no such parser. */
    private final @Nullable Method discardingParser;

    private final @Nullable Method allFields;
    private final @Nullable Method constantIndex;
    private final boolean isBuilder;
    private final ValuePosition bytesPosition;
    private final List<StateField> fields;
    private final SerializationConstructor constructor;

    ProtobufShape(DeclaredType type, Shapes shapes) throws ValueCodecException {
        super(type.raw().getName(), type.raw(), Form.OBJECT);
        this.isBuilder = Supertypes.include(type(), BUILDER);
        try {
            Class<?> message = isBuilder ? Objects.requireNonNullElse(type().getDeclaringClass(), type()) : type();
            this.defaultInstance = message.getMethod("getDefaultInstance");
            defaultInstance.setAccessible(true);
            this.parser = load("MessageLite").getMethod("getParserForType");
            this.parse = load("Parser").getMethod("parsePartialFrom", byte[].class);
            this.toBytes = load("MessageLite").getMethod("toByteArray");
            this.size = load("MessageLite").getMethod("getSerializedSize");
            this.discardingParser = Supertypes.include(message, Set.of(PACKAGE + "Message"))
                            && ClassUtils.isPresent(PACKAGE + "DiscardUnknownFieldsParser", type().getClassLoader())
                    ? load("DiscardUnknownFieldsParser").getMethod("wrap", load("Parser"))
                    : null;
            this.allFields =
                    discardingParser == null ? null : load("MessageOrBuilder").getMethod("getAllFields");
            this.constantIndex = discardingParser == null
                    ? null
                    : load("Descriptors$EnumValueDescriptor").getMethod("getIndex");
        } catch (ReflectiveOperationException e) {
            throw new ValueCodecException(
                    "is a " + name() + ", which protobuf's compiler has not generated; pass its toByteArray()", e);
        }
        this.bytesPosition = shapes.position(byte[].class);
        this.fields = StateField.of(type, shapes);
        this.constructor = new SerializationConstructor(type(), Object.class, List.of());
    }

    static boolean supports(Class<?> type) {
        return Supertypes.include(type, MESSAGE) || Supertypes.include(type, BUILDER);
    }

    private Class<?> load(String simpleName) throws ClassNotFoundException {
        return Class.forName(PACKAGE + simpleName, false, type().getClassLoader());
    }

    /** Returns the positions of format 1, whose classes must stay allowed. */
    @Override
    public Map<String, ValuePosition> childPositions() {
        return StateField.positionsByName(fields);
    }

    @Override
    public void write(StateWriter out, Object value) throws IOException {
        Object message = isBuilder ? call(ClassUtils.getMethod(type(), "buildPartial"), value) : value;
        byte[] bytes = (byte[]) call(toBytes, message);
        int unknown = countUnknown(message, bytes);
        // Without a registry, extensions are parsed as unknown fields.
        if ((unknown != 0 || discardingParser == null)
                && !call(parse, parser(), bytes).equals(message)) {
            throw new ValueCodecException("is a " + name() + " with extensions; pass its toByteArray()");
        }
        out.json().writeName(BYTES);
        out.writeValue(bytesPosition, bytes);
        if (unknown != 0) {
            out.json().writeNumberProperty(UNKNOWN, unknown);
        }
    }

    @Override
    public Object read(StateReader in, int number) throws IOException {
        JsonParser json = in.json();
        if (!BYTES.equals(json.currentName())) {
            return readFields(in, number);
        }
        json.nextToken();
        if (!(in.readValue(bytesPosition) instanceof byte[] bytes)) {
            throw in.typeMismatch(name());
        }
        int unknownToWriter = 0;
        if (UNKNOWN.equals(json.nextName())) {
            unknownToWriter = json.nextIntValue(0);
            json.nextToken();
        }
        if (!json.hasToken(JsonToken.END_OBJECT)) {
            throw in.typeMismatch(name());
        }
        in.budget().charge((long) UNITS_PER_BYTE * bytes.length);
        Object message = call(parse, parser(), bytes);
        if (countUnknown(message, bytes) > unknownToWriter) {
            // The rule for unknown fields applies. The writer has set this one, so it is never empty.
            in.unknownFields().add(new UnknownField(type(), 0, "(without a name)", 0, false));
        }
        Object value = isBuilder ? call(ClassUtils.getMethod(message.getClass(), "toBuilder"), message) : message;
        in.register(number, value);
        return value;
    }

    private Object parser() throws ValueCodecException {
        return call(parser, call(defaultInstance, null));
    }

    /** Returns the bytes of the unknown fields plus the number of unknown enum constants, at any depth. */
    private int countUnknown(Object message, byte[] bytes) throws ValueCodecException {
        if (discardingParser == null) {
            return 0;
        }
        Object known = call(parse, call(discardingParser, null, parser()), bytes);
        return (int) call(size, message) - (int) call(size, known) + countUnknownConstants(known);
    }

    /** An enum of proto3 keeps an unknown number in its field, and the getter returns {@code UNRECOGNIZED}. */
    private int countUnknownConstants(Object value) throws ValueCodecException {
        if (constantIndex != null && constantIndex.getDeclaringClass().isInstance(value)) {
            return (int) call(constantIndex, value) < 0 ? 1 : 0;
        }
        Object parts = allFields != null && allFields.getDeclaringClass().isInstance(value)
                ? ((Map<?, ?>) call(allFields, value)).values()
                : value;
        int count = 0;
        if (parts instanceof Collection<?> collection) {
            for (Object part : collection) {
                count += countUnknownConstants(part);
            }
        }
        return count;
    }

    /** Reads the form of format 1. */
    private Object readFields(StateReader in, int number) throws IOException {
        Object value = constructor.newInstance();
        BitSet stored = new BitSet();
        in.openObject(number, value);
        StateField.readAll(in, type(), fields, (index, part) -> {
            stored.set(index);
            fields.get(index).set(value, part);
        });
        in.closeObject(number);
        if (haveBitsMoved(value, stored)) {
            throw new ValueCodecException("is a " + name() + " that was stored by its Java fields, and its optional"
                    + " fields have moved since; keep the old fields in their order, and declare new fields last");
        }
        return value;
    }

    /** Returns whether an optional field follows a new one, or has a value although its bit says that it has none. */
    private boolean haveBitsMoved(Object value, BitSet stored) throws ValueCodecException {
        Object empty = call(defaultInstance, null);
        boolean hasNewField = false;
        boolean followsNewField = false;
        boolean isAnySet = false;
        for (int i = 0; i < fields.size(); i++) {
            String property = StringUtils.capitalize(fields.get(i).name().replaceFirst("_$", ""));
            Method has = ClassUtils.getMethodIfAvailable(type(), "has" + property);
            Method get = ClassUtils.getMethodIfAvailable(type(), "get" + property);
            if (has == null || get == null) {
                continue;
            }
            boolean isSet = (boolean) call(has, value);
            isAnySet |= isSet;
            hasNewField |= !stored.get(i);
            followsNewField |= hasNewField && stored.get(i);
            if (stored.get(i) && !isSet && !isBuilder && !call(get, value).equals(call(get, empty))) {
                return true;
            }
        }
        return followsNewField && isAnySet;
    }

    private Object call(Method method, @Nullable Object target, Object... arguments) throws ValueCodecException {
        try {
            return Objects.requireNonNull(method.invoke(target, arguments));
        } catch (ReflectiveOperationException e) {
            throw new ValueCodecException(
                    "is not a valid " + name(), e instanceof InvocationTargetException ? e.getCause() : e);
        }
    }
}
