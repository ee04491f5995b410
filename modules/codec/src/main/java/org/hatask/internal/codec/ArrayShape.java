package org.hatask.internal.codec;

import java.io.IOException;
import java.lang.reflect.Array;
import java.util.Map;
import org.hatask.internal.codec.format.Shape;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.StateWriter;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.codec.format.ValuePosition;
import tools.jackson.core.JsonToken;

/**
 * Serializes an array as a JSON array. A byte array is written as a JSON array that contains one Base64 string. A long {@code double[]} or
 * {@code float[]} has another form, see {@link org.hatask.internal.codec.format.PackedNumbers}. In a direct call, long arrays of
 * numbers are {@link org.hatask.internal.codec.format.RawArrays}.
 */
final class ArrayShape extends Shape {

    private final Class<?> component;
    private final ValuePosition elementPosition;

    ArrayShape(Class<?> type, ValuePosition elementPosition) {
        super(type.getName(), type, Form.ARRAY);
        this.component = type.getComponentType();
        this.elementPosition = elementPosition;
    }

    @Override
    public Map<String, ValuePosition> childPositions() {
        return ValuePosition.byPathName(elementPosition);
    }

    @Override
    public void write(StateWriter out, Object value) throws IOException {
        out.startArray();
        switch (value) {
            case byte[] bytes -> out.json().writeBinary(bytes);
            case int[] numbers -> {
                for (int number : numbers) {
                    out.json().writeNumber(number);
                }
            }
            case long[] numbers -> {
                for (long number : numbers) {
                    out.json().writeNumber(number);
                }
            }
            case double[] numbers -> {
                for (double number : numbers) {
                    out.json().writeNumber(number);
                }
            }
            default -> writeElements(out, value);
        }
        out.json().writeEndArray();
    }

    private void writeElements(StateWriter out, Object value) throws IOException {
        int length = Array.getLength(value);
        for (int i = 0; i < length; i++) {
            try {
                out.writeValue(elementPosition, Array.get(value, i));
            } catch (ValueCodecException e) {
                throw e.prependPath("[" + i + "]");
            }
        }
    }

    @Override
    public Object read(StateReader in, int number) throws IOException {
        in.startArray(type().getTypeName());
        if (component == byte.class) {
            return readBytes(in, number);
        }
        return in.assemble(number, in.readItems(false, elementPosition), parts -> {
            Object array = Array.newInstance(component, parts.length);
            for (int i = 0; i < parts.length; i++) {
                try {
                    Array.set(array, i, parts[i]);
                } catch (IllegalArgumentException e) {
                    throw in.typeMismatch(component.getTypeName());
                }
            }
            return array;
        });
    }

    private Object readBytes(StateReader in, int number) throws IOException {
        if (in.json().nextToken() != JsonToken.VALUE_STRING) {
            throw in.typeMismatch("byte[]");
        }
        byte[] bytes = in.json().getBinaryValue();
        if (in.json().nextToken() != JsonToken.END_ARRAY) {
            throw in.typeMismatch("byte[]");
        }
        in.register(number, bytes);
        return bytes;
    }
}
