package org.hatask.internal.codec.format;

import java.io.IOException;
import java.lang.reflect.Array;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Writes and reads a long {@code double[]} or {@code float[]} as one member of a JSON object, because decimals are slow to print and to
 * parse. The member's value is the big-endian IEEE 754 bits in Base64. Its name gives the type of the numbers, so that a version with
 * another declaration cannot misread the bits. This is the form for text; a direct call uses {@link RawArrays}.
 */
public final class PackedNumbers {

    public static final String DOUBLES = ".doubles";
    public static final String FLOATS = ".floats";

    /** An array of at most this length is written as decimals, so that people can read and search it. */
    static final int MAX_PLAIN_LENGTH = 32;

    private PackedNumbers() {}

    static boolean isPacked(Object value) {
        return (value instanceof double[] || value instanceof float[]) && Array.getLength(value) > MAX_PLAIN_LENGTH;
    }

    public static boolean isMember(@Nullable String name) {
        return DOUBLES.equals(name) || FLOATS.equals(name);
    }

    static void write(JsonGenerator json, Object array) {
        if (array instanceof double[] numbers) {
            ByteBuffer bytes = ByteBuffer.allocate(numbers.length * Double.BYTES);
            bytes.asDoubleBuffer().put(numbers);
            json.writeBinaryProperty(DOUBLES, bytes.array());
        } else if (array instanceof float[] numbers) {
            ByteBuffer bytes = ByteBuffer.allocate(numbers.length * Float.BYTES);
            bytes.asFloatBuffer().put(numbers);
            json.writeBinaryProperty(FLOATS, bytes.array());
        }
    }

    /** Returns the array. The parser is at the member's value. */
    public static Object read(JsonParser json) throws IOException {
        int width = DOUBLES.equals(json.currentName()) ? Double.BYTES : Float.BYTES;
        byte[] bytes = json.hasToken(JsonToken.VALUE_STRING) ? json.getBinaryValue() : null;
        if (bytes == null || bytes.length % width != 0) {
            throw new ValueCodecException("is not a valid array of numbers");
        }
        if (width == Double.BYTES) {
            double[] numbers = new double[bytes.length / width];
            ByteBuffer.wrap(bytes).asDoubleBuffer().get(numbers);
            return numbers;
        }
        float[] numbers = new float[bytes.length / width];
        ByteBuffer.wrap(bytes).asFloatBuffer().get(numbers);
        return numbers;
    }

    /**
     * Returns the elements as the JSON of a short array has them: a {@code Long}, a {@code Double}, or a {@code String} for NaN and the
     * infinities. A {@code byte[]} has one element, its Base64.
     */
    public static Stream<Object> elements(Object array) {
        if (array instanceof byte[] bytes) {
            return Stream.of(Base64.getEncoder().encodeToString(bytes));
        }
        IntStream indexes = IntStream.range(0, Array.getLength(array));
        if (!(array instanceof double[] || array instanceof float[])) {
            return indexes.mapToObj(i -> Array.getLong(array, i));
        }
        // The text keeps 0.1f from becoming 0.10000000149011612, and has the digits that the writer prints.
        return indexes.mapToObj(i -> array instanceof float[] floats
                        ? Double.parseDouble(Float.toString(floats[i]))
                        : Array.getDouble(array, i))
                .map(number -> Double.isFinite(number) ? number : number.toString());
    }
}
