package org.hatask.internal.codec.hooks;

import java.io.IOException;
import java.io.ObjectOutput;
import java.io.ObjectOutputStream;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/** Records what one call of a hook writes, without serializing it. An instance is used by one thread. */
final class RecordingStream extends ObjectOutputStream {

    private final Object original;
    private final Object clone;
    private final List<Field> defaultFields;
    private boolean hasExtraData;

    /** The values that the hook has given to its fields, directly or with {@link #putFields}. */
    private final List<@Nullable Object> fieldData = new ArrayList<>();

    /** Creates a stream for a hook that runs on a clone of the original. */
    RecordingStream(Object original, Object clone, List<Field> defaultFields) throws IOException {
        this.original = original;
        this.clone = clone;
        this.defaultFields = defaultFields;
    }

    boolean hasExtraData() {
        return hasExtraData;
    }

    @Nullable
    Object[] fieldData() {
        return fieldData.toArray();
    }

    @Override
    public void defaultWriteObject() {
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
    public void writeFields() {}

    @Override
    public void flush() {}

    @Override
    public void close() {}

    @Override
    public void write(byte[] bytes) {
        hasExtraData = true;
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        hasExtraData = true;
    }

    @Override
    protected void writeObjectOverride(@Nullable Object value) {
        hasExtraData = true;
    }

    @Override
    public void writeUnshared(@Nullable Object value) {
        hasExtraData = true;
    }

    @Override
    public void write(int value) {
        hasExtraData = true;
    }

    @Override
    public void writeBoolean(boolean value) {
        hasExtraData = true;
    }

    @Override
    public void writeByte(int value) {
        hasExtraData = true;
    }

    @Override
    public void writeShort(int value) {
        hasExtraData = true;
    }

    @Override
    public void writeChar(int value) {
        hasExtraData = true;
    }

    @Override
    public void writeInt(int value) {
        hasExtraData = true;
    }

    @Override
    public void writeLong(long value) {
        hasExtraData = true;
    }

    @Override
    public void writeFloat(float value) {
        hasExtraData = true;
    }

    @Override
    public void writeDouble(double value) {
        hasExtraData = true;
    }

    @Override
    public void writeBytes(String value) {
        hasExtraData = true;
    }

    @Override
    public void writeChars(String value) {
        hasExtraData = true;
    }

    @Override
    public void writeUTF(String value) {
        hasExtraData = true;
    }

    private final class RecordingFields extends PutField {

        @Override
        @SuppressWarnings("removal") // The method is abstract.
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
