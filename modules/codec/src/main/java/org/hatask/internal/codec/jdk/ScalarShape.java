package org.hatask.internal.codec.jdk;

import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import org.hatask.internal.codec.format.Shape;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.StateWriter;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.exc.StreamConstraintsException;

/** Serializes an immutable value as one JSON string, number or boolean. */
public final class ScalarShape<T> extends Shape {

    /** The assumed maximum length of a scalar other than a string, in bytes. */
    static final long MAX_LENGTH = 1024;

    /** The classes that the reader assumes for a JSON token without a type name. */
    private static final Set<Class<?>> NATIVE_JSON_TYPES =
            Set.of(String.class, Integer.class, Double.class, Boolean.class);

    private final ScalarWriter<T> writer;
    private final ScalarReader<T> reader;

    interface ScalarWriter<T> {
        void write(JsonGenerator json, T value) throws IOException;
    }

    /** Reads the value from the parser's current token. Any runtime exception is treated as invalid input. */
    interface ScalarReader<T> {
        T read(JsonParser json);
    }

    ScalarShape(String name, Class<?> type, ScalarWriter<T> writer, ScalarReader<T> reader) {
        super(name, type, Form.SCALAR);
        this.writer = writer;
        this.reader = reader;
    }

    @Override
    public boolean isNativeJson(Object value) {
        return NATIVE_JSON_TYPES.contains(type()) && !(value instanceof Double number && !Double.isFinite(number));
    }

    /** Returns whether writing the value certainly succeeds, and takes at most this many bytes. */
    public static boolean fits(Object value, long length) {
        if (value instanceof String text) {
            // An escaped character takes up to six bytes.
            return MAX_LENGTH + 6L * text.length() <= length;
        }
        // These types have limits of their own, which only writing checks.
        return !(value instanceof BigDecimal
                || value instanceof BigInteger
                || value instanceof Pattern
                || value instanceof Locale
                || value instanceof URI
                || value instanceof Path
                || value instanceof InetAddress
                || value instanceof InetSocketAddress);
    }

    @Override
    public void write(StateWriter out, Object value) throws IOException {
        write(out.json(), value);
    }

    @SuppressWarnings("unchecked") // The shape was selected by the class of the value.
    public void write(JsonGenerator json, Object value) throws IOException {
        writer.write(json, (T) value);
    }

    @Override
    public Object read(StateReader in, int number) throws IOException {
        if (!in.json().currentToken().isScalarValue()) {
            throw in.typeMismatch(type().getName());
        }
        try {
            return reader.read(in.json());
        } catch (StreamConstraintsException tooLong) {
            throw tooLong;
        } catch (RuntimeException e) {
            throw in.typeMismatch(type().getName());
        }
    }
}
