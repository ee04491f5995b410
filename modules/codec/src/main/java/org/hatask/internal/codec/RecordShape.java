package org.hatask.internal.codec;

import java.io.IOException;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.hatask.internal.codec.format.DeclaredType;
import org.hatask.internal.codec.format.Shape;
import org.hatask.internal.codec.format.Shapes;
import org.hatask.internal.codec.format.StateField;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.StateWriter;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.codec.format.ValuePosition;
import org.hatask.internal.codec.initial.InitialValues;
import org.jspecify.annotations.Nullable;

/**
 * Serializes a record by its components. Reading calls the canonical constructor, which is the only way to create a
 * record.
 */
final class RecordShape extends Shape {

    private final List<StateField> fields;
    private final Constructor<?> constructor;
    /** The values of components that are missing from the input and have no initial value: null, zero or false. */
    private final @Nullable Object[] defaults;

    private final boolean hasIdentity;

    RecordShape(DeclaredType type, Shapes shapes) throws ValueCodecException {
        super(type.raw().getName(), type.raw(), Form.OBJECT);
        this.fields = StateField.of(type, shapes);
        Class<?>[] components = Arrays.stream(type.raw().getRecordComponents())
                .map(RecordComponent::getType)
                .toArray(Class<?>[]::new);
        this.defaults = Arrays.stream(components).map(RecordShape::defaultValue).toArray();
        try {
            this.constructor = type.raw().getDeclaredConstructor(components);
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException("Every record has a canonical constructor", e);
        }
        this.constructor.setAccessible(true);
        // Sharing of an immutable, non-recursive record is not observable, so the record is written in full each time.
        this.hasIdentity = !Immutability.isImmutableTree(type);
    }

    private static @Nullable Object defaultValue(Class<?> type) {
        return type.isPrimitive() ? Array.get(Array.newInstance(type, 1), 0) : null;
    }

    @Override
    public Map<String, ValuePosition> childPositions() {
        return StateField.positionsByName(fields);
    }

    @Override
    public boolean hasIdentity() {
        return hasIdentity;
    }

    @Override
    public void write(StateWriter out, Object value) throws IOException {
        StateField.writeAll(out, fields, value);
    }

    @Override
    public Object read(StateReader in, int number) throws IOException {
        @Nullable Object[] values = defaults.clone();
        InitialValues.readFields(in, type(), fields, (index, value) -> values[index] = value);
        return in.assemble(number, new StateReader.Items(values, null), this::instantiate);
    }

    private Object instantiate(@Nullable Object[] values) throws ValueCodecException {
        try {
            return constructor.newInstance(values);
        } catch (InvocationTargetException e) {
            Throwable cause = e.getTargetException();
            throw new ValueCodecException(
                    "was rejected by the constructor of " + type().getName() + " with "
                            + cause.getClass().getName(),
                    cause);
        } catch (ReflectiveOperationException | IllegalArgumentException e) {
            throw new ValueCodecException("is not a valid " + type().getName(), e);
        }
    }
}
