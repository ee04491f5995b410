package org.hatask.internal.codec.format;

import java.io.IOException;
import java.lang.reflect.Array;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;

/**
 * Writes and reads long arrays of numbers, and long strings, as raw bytes behind the JSON, because any text is slow to print and to parse.
 *
 * <pre>
 * message:  JSON | entry … | length of the JSON | 0
 * entry:    kind | count | elements
 * </pre>
 *
 * <p>The JSON has <code>{".raw": offset}</code> in place of the array. The offset counts from the end of the JSON. The kind is one byte,
 * the length and the count are four bytes, and all numbers are little-endian. JSON never ends with a zero byte, so a message without an
 * entry is plain JSON. A long string is sent as the array of its bytes in UTF-8, with a kind of its own.
 */
public final class RawArrays {

    public static final String MEMBER = ".raw";

    /** A string of at most so many characters stays in the JSON. */
    private static final int MAX_PLAIN_TEXT = 1024;

    private static final int HEADER_LENGTH = 1 + Integer.BYTES;
    private static final int TRAILER_LENGTH = Integer.BYTES + 1;

    private RawArrays() {}

    /** The type of an entry's elements. The code of a number is the letter that the JVM uses for its type. */
    private enum Kind {
        BYTE('B', byte[].class, Byte.BYTES),
        SHORT('S', short[].class, Short.BYTES),
        INT('I', int[].class, Integer.BYTES),
        LONG('J', long[].class, Long.BYTES),
        FLOAT('F', float[].class, Float.BYTES),
        DOUBLE('D', double[].class, Double.BYTES),
        /** Must follow {@link #BYTE}, because {@link #ofType} returns the first kind with that type. */
        TEXT('T', byte[].class, Byte.BYTES);

        private static final List<Kind> ALL = List.of(values());

        private final byte code;
        private final Class<?> type;
        private final int width;

        Kind(char code, Class<?> type, int width) {
            this.code = (byte) code;
            this.type = type;
            this.width = width;
        }

        static @Nullable Kind ofType(Class<?> type) {
            for (Kind kind : ALL) {
                if (kind.type == type) {
                    return kind;
                }
            }
            return null;
        }

        static @Nullable Kind ofCode(byte code) {
            for (Kind kind : ALL) {
                if (kind.code == code) {
                    return kind;
                }
            }
            return null;
        }

        long entryLength(int count) {
            return HEADER_LENGTH + (long) count * width;
        }

        void put(ByteBuffer target, Object array) {
            switch (this) {
                case BYTE, TEXT -> target.put((byte[]) array);
                case SHORT -> target.asShortBuffer().put((short[]) array);
                case INT -> target.asIntBuffer().put((int[]) array);
                case LONG -> target.asLongBuffer().put((long[]) array);
                case FLOAT -> target.asFloatBuffer().put((float[]) array);
                case DOUBLE -> target.asDoubleBuffer().put((double[]) array);
            }
        }

        void get(ByteBuffer source, Object array) {
            switch (this) {
                case BYTE, TEXT -> source.get((byte[]) array);
                case SHORT -> source.asShortBuffer().get((short[]) array);
                case INT -> source.asIntBuffer().get((int[]) array);
                case LONG -> source.asLongBuffer().get((long[]) array);
                case FLOAT -> source.asFloatBuffer().get((float[]) array);
                case DOUBLE -> source.asDoubleBuffer().get((double[]) array);
            }
        }
    }

    private static ByteBuffer littleEndian(byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    /** Collects the arrays of one message. An instance is used by one thread. */
    public static final class Output {

        private record Entry(Kind kind, Object array, long offset) {}

        private final boolean isEnabled;
        private final List<Entry> entries = new ArrayList<>();
        private long entriesLength;

        /** @param isEnabled false for a message that must be text */
        public Output(boolean isEnabled) {
            this.isEnabled = isEnabled;
        }

        boolean accepts(Object value) {
            if (value instanceof String text) {
                return isEnabled && text.length() > MAX_PLAIN_TEXT && !hasSurrogate(text);
            }
            return isEnabled
                    && value.getClass().isArray()
                    && Array.getLength(value) > PackedNumbers.MAX_PLAIN_LENGTH
                    && Kind.ofType(value.getClass()) != null;
        }

        /** UTF-8 cannot encode a lone surrogate, but JSON can escape it. */
        private static boolean hasSurrogate(String text) {
            for (int i = 0; i < text.length(); i++) {
                if (Character.isSurrogate(text.charAt(i))) {
                    return true;
                }
            }
            return false;
        }

        /** Adds an entry for an {@linkplain #accepts accepted} value, and writes the member that names the entry. */
        void write(JsonGenerator json, Object value) throws IOException {
            Kind kind = value instanceof String ? Kind.TEXT : Objects.requireNonNull(Kind.ofType(value.getClass()));
            Object array = value instanceof String text ? text.getBytes(StandardCharsets.UTF_8) : value;
            json.writeNumberProperty(MEMBER, entriesLength);
            entries.add(new Entry(kind, array, entriesLength));
            entriesLength += kind.entryLength(Array.getLength(array));
        }

        /** Returns the number of bytes that will follow the JSON. */
        public long length() {
            return entries.isEmpty() ? 0 : entriesLength + TRAILER_LENGTH;
        }

        /** Returns the whole message. The elements are copied only here, so check the {@link #length} first. */
        public byte[] appendTo(byte[] json) {
            if (entries.isEmpty()) {
                return json;
            }
            byte[] message = Arrays.copyOf(json, Math.toIntExact(json.length + length()));
            ByteBuffer target = littleEndian(message);
            for (Entry entry : entries) {
                target.position((int) (json.length + entry.offset()));
                target.put(entry.kind().code).putInt(Array.getLength(entry.array()));
                entry.kind().put(target, entry.array());
            }
            target.putInt(message.length - TRAILER_LENGTH, json.length);
            return message;
        }
    }

    /** Divides one untrusted message into its JSON and its entries, for one pass over the JSON. An instance is used by one thread. */
    public static final class Input {

        private final byte[] message;
        private final int jsonLength;
        private final int entriesLength;

        /** The writer names each entry once. So this limit refuses only forged offsets, which could otherwise fill the heap. */
        private long unreadLength;

        /** @param isEnabled false for a message that must be text, so that it has no entries */
        public Input(byte[] message, boolean isEnabled) throws ValueCodecException {
            boolean hasEntries = isEnabled && message.length > TRAILER_LENGTH && message[message.length - 1] == 0;
            int end = hasEntries ? message.length - TRAILER_LENGTH : message.length;
            this.message = message;
            this.jsonLength = hasEntries ? littleEndian(message).getInt(end) : end;
            if (jsonLength < 0 || jsonLength > end) {
                throw new ValueCodecException("the length of the JSON is outside the message");
            }
            this.entriesLength = end - jsonLength;
            this.unreadLength = entriesLength;
        }

        int length() {
            return message.length;
        }

        /** Returns a parser for the JSON from this offset on. */
        public JsonParser createParser(JsonFactory factory, int offset) {
            return factory.createParser(ObjectReadContext.empty(), message, offset, jsonLength - offset);
        }

        /** Returns a new array or string with the elements of an entry. The parser is at the member's value. */
        public Object read(JsonParser json) throws IOException {
            long offset = json.hasToken(JsonToken.VALUE_NUMBER_INT) ? json.getLongValue() : -1;
            if (offset < 0 || offset > entriesLength - HEADER_LENGTH) {
                throw new ValueCodecException("names an array that is not in the data");
            }
            ByteBuffer source = littleEndian(message).position(jsonLength + (int) offset);
            Kind kind = Kind.ofCode(source.get());
            int count = source.getInt();
            if (kind == null || count < 0 || kind.entryLength(count) > entriesLength - offset) {
                throw new ValueCodecException("names an array that is not in the data");
            }
            unreadLength -= kind.entryLength(count);
            if (unreadLength < 0) {
                throw new ValueCodecException("names the bytes of another array");
            }
            if (kind == Kind.TEXT) {
                return readText(source.position(), count);
            }
            Object array = Array.newInstance(kind.type.getComponentType(), count);
            kind.get(source, array);
            return array;
        }

        private String readText(int start, int length) throws ValueCodecException {
            String text = new String(message, start, length, StandardCharsets.UTF_8);
            // The constructor is much faster than a strict decoder, but replaces invalid bytes with U+FFFD.
            if (text.indexOf('\ufffd') >= 0
                    && !StandardCharsets.UTF_8.encode(text).equals(ByteBuffer.wrap(message, start, length))) {
                throw new ValueCodecException("is not valid UTF-8");
            }
            return text;
        }
    }
}
