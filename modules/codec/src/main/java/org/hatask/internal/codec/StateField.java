package org.hatask.internal.codec;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.SerializedString;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A field that belongs to the state of its objects. */
final class StateField {

    /** These fields would put all arguments and the result of a validated method into its exception. */
    private static final Set<String> NEVER_COPIED = Set.of(
            "org.hibernate.validator.internal.engine.ConstraintViolationImpl.executableParameters",
            "org.hibernate.validator.internal.engine.ConstraintViolationImpl.executableReturnValue");

    private final SerializedString name;
    private final Field field;
    private final Place place;

    private StateField(String name, Field field, Place place) throws NotPortableException {
        this.name = new SerializedString(name);
        this.field = field;
        this.place = place;
        try {
            field.setAccessible(true);
        } catch (InaccessibleObjectException e) {
            throw new NotPortableException(
                    "is a " + field.getDeclaringClass().getName() + ", whose module does not open its fields", e);
        }
    }

    /**
     * All that are neither static nor transient, those of superclasses first. One that is hidden by another of the same name has its
     * class before its own.
     */
    static List<StateField> of(DeclaredType type, Shapes shapes) throws NotPortableException {
        List<DeclaredType> hierarchy = new ArrayList<>();
        for (DeclaredType each = type; each != null && !JdkTypes.isOfJdk(each.raw()); each = each.parent()) {
            hierarchy.add(each);
        }
        List<StateField> fields = new ArrayList<>();
        Set<String> names = new HashSet<>();
        for (DeclaredType each : hierarchy) {
            List<StateField> own = new ArrayList<>();
            for (Field field : each.raw().getDeclaredFields()) {
                if (!Modifier.isStatic(field.getModifiers())
                        && !Modifier.isTransient(field.getModifiers())
                        && !NEVER_COPIED.contains(each.raw().getName() + "." + field.getName())) {
                    String name = names.add(field.getName())
                            ? field.getName()
                            : each.raw().getSimpleName() + "." + field.getName();
                    own.add(new StateField(name, field, shapes.place(each.resolve(field.getGenericType()))));
                }
            }
            fields.addAll(0, own);
        }
        return Collections.unmodifiableList(fields);
    }

    static StateField of(Field field, Shapes shapes) throws NotPortableException {
        return new StateField(field.getName(), field, shapes.place(field.getGenericType()));
    }

    String name() {
        return name.getValue();
    }

    Place place() {
        return place;
    }

    /** Writes those that are not left out. */
    static void writeAll(StateWriter out, List<StateField> fields, Object owner) throws IOException {
        for (StateField field : fields) {
            if (!out.omits(field)) {
                field.write(out, owner);
            }
        }
    }

    @Nullable
    Object get(Object owner) throws NotPortableException {
        try {
            return field.get(owner);
        } catch (IllegalAccessException e) {
            throw Unreadable.because(e);
        }
    }

    /** Writes the field as a member, unless it is null. */
    private void write(StateWriter out, Object owner) throws IOException {
        try {
            Object value = get(owner);
            if (value != null) {
                out.json().writeFieldName(name);
                out.field(field.getDeclaringClass(), place, value);
            }
        } catch (NotPortableException | RuntimeException e) {
            NotPortableException problem = e instanceof NotPortableException known ? known : Unreadable.because(e);
            if (out.isInError()) {
                problem.mayOmit(this, owner instanceof Throwable);
            }
            throw problem.in(name());
        }
    }

    static long roomAfter(List<StateField> fields, Object owner, long room) throws NotPortableException {
        long left = room - Shape.SHORT;
        for (StateField field : fields) {
            Object value = field.get(owner);
            if (value != null && left >= 0) {
                left = field.place.shape(value.getClass()).roomAfter(value, left);
            }
        }
        return left;
    }

    /** Reads the value that starts at the parser's current token. */
    @Nullable
    Object read(StateReader in) throws IOException {
        try {
            return in.field(field.getDeclaringClass(), place);
        } catch (NotPortableException e) {
            throw e.in(name());
        }
    }

    /** Sets it now, or when the value is there. */
    void set(Object owner, @Nullable Object value) throws IOException {
        if (value instanceof Later later) {
            later.then(there -> set(owner, there));
            return;
        }
        try {
            field.set(owner, value);
        } catch (IllegalAccessException | IllegalArgumentException e) {
            throw new NotPortableException("is no " + place, e).in(name());
        }
    }

    /** What takes the value of the field at an index. */
    interface Taker {
        void take(int index, @Nullable Object value) throws IOException;
    }

    /** Reads members up to the end of their object. What is none of the fields is skipped: another version has it. */
    static void readAll(StateReader in, List<StateField> fields, Taker taker) throws IOException {
        JsonParser json = in.json();
        int expected = 0;
        for (JsonToken token = json.currentToken(); token != JsonToken.END_OBJECT; token = json.nextToken()) {
            int index = find(fields, json.currentName(), expected);
            json.nextToken();
            if (index < 0) {
                in.skip();
            } else {
                taker.take(index, fields.get(index).read(in));
                expected = index + 1;
            }
        }
    }

    /** They nearly always come in their order. */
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
