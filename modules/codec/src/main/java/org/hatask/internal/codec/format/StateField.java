package org.hatask.internal.codec.format;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.io.SerializedString;

/**
 * Writes and reads one field of an object as a JSON member. An object's <em>state</em> is all its fields that are
 * neither static nor transient. The field's {@link ValuePosition} holds its declared type.
 */
public final class StateField {

    /**
     * These fields of a Bean Validation violation would put all arguments and the result of a validated method into its
     * exception.
     */
    private static final Set<String> NEVER_COPIED = Set.of(
            "org.hibernate.validator.internal.engine.ConstraintViolationImpl.executableParameters",
            "org.hibernate.validator.internal.engine.ConstraintViolationImpl.executableReturnValue");

    private static final BitSet NONE = new BitSet(0);

    private final SerializedString name;
    private final Field field;
    private final ValuePosition position;

    private StateField(String name, Field field, ValuePosition position) throws ValueCodecException {
        this.name = new SerializedString(name);
        this.field = field;
        this.position = position;
        try {
            field.setAccessible(true);
        } catch (InaccessibleObjectException e) {
            throw new ValueCodecException(
                    "is a " + field.getDeclaringClass().getName() + ", whose module does not open its fields", e);
        }
    }

    /**
     * Returns the fields that are neither static nor transient, superclass fields first. If a subclass hides a field,
     * the name of the hidden field is prefixed with the simple name of its class.
     */
    public static List<StateField> of(DeclaredType type, Shapes shapes) throws ValueCodecException {
        List<DeclaredType> hierarchy = new ArrayList<>();
        for (DeclaredType each = type; each != null && !JdkClasses.isJdkClass(each.raw()); each = each.parent()) {
            hierarchy.add(each);
        }
        List<StateField> fields = new ArrayList<>();
        Set<String> names = new HashSet<>();
        for (DeclaredType each : hierarchy) {
            List<StateField> declaredFields = new ArrayList<>();
            for (Field field : each.raw().getDeclaredFields()) {
                if (isState(field) && !NEVER_COPIED.contains(each.raw().getName() + "." + field.getName())) {
                    String name = names.add(field.getName())
                            ? field.getName()
                            : each.raw().getSimpleName() + "." + field.getName();
                    declaredFields.add(
                            new StateField(name, field, shapes.position(each.resolve(field.getGenericType()))));
                }
            }
            fields.addAll(0, declaredFields);
        }
        return List.copyOf(fields);
    }

    public static StateField of(Field field, Shapes shapes) throws ValueCodecException {
        return new StateField(field.getName(), field, shapes.position(field.getGenericType()));
    }

    public static boolean isState(Field field) {
        return !Modifier.isStatic(field.getModifiers()) && !Modifier.isTransient(field.getModifiers());
    }

    public String name() {
        return name.getValue();
    }

    public Class<?> declaringClass() {
        return field.getDeclaringClass();
    }

    public Field field() {
        return field;
    }

    ValuePosition position() {
        return position;
    }

    public static Map<String, ValuePosition> positionsByName(List<StateField> fields) {
        Map<String, ValuePosition> positions = new LinkedHashMap<>();
        fields.forEach(field -> positions.put(field.name(), field.position()));
        return positions;
    }

    /** Writes the fields. An omitted field is written as null, because a missing field would get its initial value. */
    public static void writeAll(StateWriter out, List<StateField> fields, Object owner) throws IOException {
        for (int i = 0; i < fields.size(); i++) {
            StateField field = fields.get(i);
            if (!out.omits(field)) {
                field.write(out, owner);
            } else if (!(owner instanceof Throwable) && !field.field.getType().isPrimitive()) {
                out.json().writeName(field.name);
                out.json().writeNull();
            }
        }
    }

    /** Writes the field as a JSON member. Null is written too, so that the reader can tell it from a new field. */
    private void write(StateWriter out, Object owner) throws IOException {
        try {
            out.json().writeName(name);
            out.writeField(field.getDeclaringClass(), position, ReflectionUtils.getField(field, owner));
        } catch (JacksonException e) {
            throw e; // The generator has refused the whole output, and not this field.
        } catch (ValueCodecException | RuntimeException e) {
            ValueCodecException problem = e instanceof ValueCodecException known ? known : AccessFailures.translate(e);
            // The next attempt to write can omit this field; see ExceptionWritePlan.
            if (out.mayOmitFields()) {
                problem.recordOmittableField(this, owner instanceof Throwable);
            }
            throw problem.prependPath(name());
        }
    }

    /** Reads the value that starts at the parser's current token. */
    @Nullable
    Object read(StateReader in) throws IOException {
        try {
            return in.readField(field.getDeclaringClass(), position);
        } catch (ValueCodecException e) {
            throw e.prependPath(name());
        }
    }

    /** Sets the field. If the value is a forward reference, the field is set when the reference is resolved. */
    public void set(Object owner, @Nullable Object value) throws IOException {
        if (value instanceof ForwardReference reference) {
            reference.whenResolved(resolved -> set(owner, resolved));
            return;
        }
        try {
            field.set(owner, value);
        } catch (IllegalAccessException | IllegalArgumentException e) {
            throw new ValueCodecException("is not a valid " + position, e).prependPath(name());
        }
    }

    /** Receives the value of the field at an index. */
    public interface FieldValueConsumer {
        void accept(int index, @Nullable Object value) throws IOException;
    }

    /**
     * Reads the members up to the end of the JSON object. Skips and records unknown members, which another version of the
     * application may have written. Throws if a value is skipped while a field gets none, because that field may have been renamed.
     *
     * @param owner the class of the object
     * @return the indexes of the fields that the writer's version of the class did not have; must not be modified
     */
    public static BitSet readAll(StateReader in, Class<?> owner, List<StateField> fields, FieldValueConsumer consumer)
            throws IOException {
        JsonParser json = in.json();
        int expected = 0;
        // Members nearly always arrive in field order. The parser can then compare each name without decoding it.
        boolean isExpected = !fields.isEmpty()
                && json.hasToken(JsonToken.PROPERTY_NAME)
                && fields.get(0).name().equals(json.currentName());
        while (isExpected) {
            json.nextToken();
            consumer.accept(expected, fields.get(expected).read(in));
            if (++expected == fields.size()) {
                json.nextToken();
                break;
            }
            isExpected = json.nextName(fields.get(expected).name);
        }
        return expected == fields.size() && json.hasToken(JsonToken.END_OBJECT)
                ? NONE
                : readRemaining(in, owner, fields, expected, consumer);
    }

    /** Reads the members that another version of the class has written, after the first {@code count} fields. */
    private static BitSet readRemaining(
            StateReader in, Class<?> owner, List<StateField> fields, int count, FieldValueConsumer consumer)
            throws IOException {
        JsonParser json = in.json();
        int expected = count;
        BitSet missing = new BitSet();
        missing.set(count, fields.size());
        String skippedName = null;
        for (JsonToken token = json.currentToken(); token != JsonToken.END_OBJECT; token = json.nextToken()) {
            int index = find(fields, json.currentName(), expected);
            json.nextToken();
            if (index < 0) {
                if (!json.hasToken(JsonToken.VALUE_NULL)) {
                    skippedName = json.currentName();
                    in.recordUnknown(owner);
                }
                in.skip();
            } else {
                consumer.accept(index, fields.get(index).read(in));
                expected = index + 1;
                missing.clear(index);
            }
        }
        for (int i = missing.nextSetBit(0); i >= 0; i = missing.nextSetBit(i + 1)) {
            // The writer may omit the fields of a library's exception, and they differ between versions of the library.
            if (in.isLibraryData(fields.get(i).declaringClass())) {
                missing.clear(i);
                continue;
            }
            in.recordMissing(fields.get(i).name());
            if (skippedName != null) {
                throw new ValueCodecException("is missing, while the data has " + UnknownField.describe(skippedName)
                                + " that the class lacks")
                        .prependPath(fields.get(i).name());
            }
        }
        return missing;
    }

    /**
     * Returns the index of the named field, or -1. Starts at the expected index, because members nearly always arrive
     * in field order.
     */
    private static int find(List<StateField> fields, String name, int expected) {
        for (int i = 0; i < fields.size(); i++) {
            int index = (expected + i) % fields.size();
            if (fields.get(index).name().equals(name)) {
                return index;
            }
        }
        return -1;
    }
}
