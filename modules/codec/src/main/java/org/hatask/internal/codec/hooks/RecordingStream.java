package org.hatask.internal.codec.hooks;

import java.io.IOException;
import java.io.ObjectOutput;
import java.io.ObjectOutputStream;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/** Records what one call of a hook writes, without serializing it. An instance is used by one thread. */
final class RecordingStream extends ObjectOutputStream {

    private final Object original;
    private final Object clone;
    private final List<Field> defaultFields;
    private final List<@Nullable Object> extraData = new ArrayList<>();

    /** The values that the hook has given to its fields, directly or with {@link #putFields}. */
    private final List<@Nullable Object> fieldData = new ArrayList<>();

    private boolean hasDefaultData;

    /** Creates a stream for a hook that runs on a clone of the original. */
    RecordingStream(Object original, Object clone, List<Field> defaultFields) throws IOException {
        this.original = original;
        this.clone = clone;
        this.defaultFields = defaultFields;
    }

    boolean hasOnlyDefaultData() {
        return extraData.isEmpty() && fieldData.isEmpty();
    }

    boolean hasDefaultAndExtraData() {
        return hasDefaultData && !extraData.isEmpty();
    }

    boolean hasSameData(RecordingStream other) {
        return Arrays.deepEquals(extraData.toArray(), other.extraData.toArray())
                && Arrays.deepEquals(fieldData.toArray(), other.fieldData.toArray());
    }

    @Override
    public void defaultWriteObject() {
        hasDefaultData = true;
        for (Field field : defaultFields) {
            Object value = ReflectionUtils.getField(field, clone);
            if (!Objects.equals(value, ReflectionUtils.getField(field, original))) {
                fieldData.add(value);
            }
        }
    }

    @Override
    public PutField putFields() {
        return new RecordingFields();
    }

    @Override
    public void writeFields() {
        hasDefaultData = true;
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}

    @Override
    public void write(byte[] bytes) {
        extraData.add(bytes.clone());
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        extraData.add(Arrays.copyOfRange(bytes, offset, offset + length));
    }

    @Override
    protected void writeObjectOverride(@Nullable Object value) {
        extraData.add(value);
    }

    @Override
    public void writeUnshared(@Nullable Object value) {
        extraData.add(value);
    }

    @Override
    public void write(int value) {
        extraData.add(value);
    }

    @Override
    public void writeBoolean(boolean value) {
        extraData.add(value);
    }

    @Override
    public void writeByte(int value) {
        extraData.add(value);
    }

    @Override
    public void writeShort(int value) {
        extraData.add(value);
    }

    @Override
    public void writeChar(int value) {
        extraData.add(value);
    }

    @Override
    public void writeInt(int value) {
        extraData.add(value);
    }

    @Override
    public void writeLong(long value) {
        extraData.add(value);
    }

    @Override
    public void writeFloat(float value) {
        extraData.add(value);
    }

    @Override
    public void writeDouble(double value) {
        extraData.add(value);
    }

    @Override
    public void writeBytes(String value) {
        extraData.add(value);
    }

    @Override
    public void writeChars(String value) {
        extraData.add(value);
    }

    @Override
    public void writeUTF(String value) {
        extraData.add(value);
    }

    private final class RecordingFields extends PutField {

        @Override
        @Deprecated
        public void write(ObjectOutput out) {}

        @Override
        public void put(String name, boolean value) {
            fieldData.add(value);
        }

        @Override
        public void put(String name, byte value) {
            fieldData.add(value);
        }

        @Override
        public void put(String name, char value) {
            fieldData.add(value);
        }

        @Override
        public void put(String name, short value) {
            fieldData.add(value);
        }

        @Override
        public void put(String name, int value) {
            fieldData.add(value);
        }

        @Override
        public void put(String name, long value) {
            fieldData.add(value);
        }

        @Override
        public void put(String name, float value) {
            fieldData.add(value);
        }

        @Override
        public void put(String name, double value) {
            fieldData.add(value);
        }

        @Override
        public void put(String name, @Nullable Object value) {
            fieldData.add(value);
        }
    }
}
