package org.hatask.internal.codec;

import java.io.IOException;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Serializes a record by its components. Reading calls the canonical constructor, which is the only way to create a
 * record.
 */
final class RecordShape extends Shape {

    private final List<StateField> fields;
    private final Constructor<?> constructor;
    private final @Nullable Object[] defaults;
    private final boolean hasIdentity;
    private final boolean copiesComponents;

    RecordShape(DeclaredType type, Shapes shapes) throws NotPortableException {
        super(type.raw().getName(), type.raw());
        this.fields = StateField.of(type, shapes);
        Class<?>[] components = Arrays.stream(type.raw().getRecordComponents())
                .map(RecordComponent::getType)
                .toArray(Class<?>[]::new);
        this.defaults = Arrays.stream(components).map(RecordShape::none).toArray();
        try {
            this.constructor = type.raw().getDeclaredConstructor(components);
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException("Every record has a canonical constructor", e);
        }
        this.constructor.setAccessible(true);
        this.hasIdentity = !Immutability.isTree(type);
        this.copiesComponents = hasIdentity && Operation.copiesComponents(type.raw());
    }

    private static @Nullable Object none(Class<?> type) {
        return type.isPrimitive() ? Array.get(Array.newInstance(type, 1), 0) : null;
    }

    @Override
    Map<String, Place> held() {
        return ObjectShape.fieldPositions(fields);
    }

    @Override
    boolean hasMembers() {
        return true;
    }

    @Override
    boolean hasIdentity() {
        return hasIdentity;
    }

    @Override
    long roomAfter(Object value, long available) throws NotPortableException {
        return StateField.roomAfter(fields, value, available);
    }

    @Override
    void write(StateWriter out, Object value) throws IOException {
        if (copiesComponents) {
            out.costs(budget -> {
                for (StateField field : fields) {
                    budget.copy(field.get(value));
                }
            });
        }
        StateField.writeAll(out, fields, value);
    }

    @Override
    Object read(StateReader in, int number) throws IOException {
        @Nullable Object[] values = defaults.clone();
        StateField.readAll(in, fields, (index, value) -> {
            if (value != null) {
                values[index] = value;
            }
        });
        return in.made(number, new StateReader.Items(values, null), parts -> make(in.budget(), parts));
    }

    private Object make(Budget budget, @Nullable Object[] values) throws NotPortableException {
        for (int i = 0; copiesComponents && i < values.length; i++) {
            budget.copy(values[i]);
        }
        try {
            return constructor.newInstance(values);
        } catch (InvocationTargetException e) {
            Throwable cause = e.getTargetException();
            throw new NotPortableException(
                    "was rejected by the constructor of " + type().getName() + " with "
                            + cause.getClass().getName(),
                    cause);
        } catch (ReflectiveOperationException | IllegalArgumentException e) {
            throw new NotPortableException("is not a valid " + type().getName(), e);
        }
    }
}
