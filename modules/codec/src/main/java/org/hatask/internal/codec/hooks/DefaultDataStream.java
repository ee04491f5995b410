package org.hatask.internal.codec.hooks;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InvalidObjectException;
import java.io.NotSerializableException;
import java.io.ObjectInputStream;
import java.io.ObjectInputValidation;
import java.io.ObjectStreamClass;
import java.lang.invoke.MethodHandle;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.hatask.internal.codec.format.ValueCodecException;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/**
 * The stream for one call of {@code readObject} on a copy whose fields are already set. The stream gives the hook the
 * default data. It has no bytes, so it never creates an object. An instance is used by one thread.
 */
final class DefaultDataStream extends ObjectInputStream {

    private final Object copy;
    private final Hooks.Level level;
    private final Map<Field, @Nullable Object> values;
    private final NoBytes bytes;
    private final List<ObjectInputValidation> validations = new ArrayList<>();
    private boolean isDefaultDataRead;

    private static final class NoBytes extends InputStream {
        boolean isExtraDataWanted;

        @Override
        public int read() {
            isExtraDataWanted = true;
            return -1;
        }

        @Override
        public int read(byte[] target, int offset, int length) {
            return read();
        }
    }

    private DefaultDataStream(Object copy, Hooks.Level level, Map<Field, @Nullable Object> values, NoBytes bytes)
            throws IOException {
        super(bytes);
        this.copy = copy;
        this.level = level;
        this.values = values;
        this.bytes = bytes;
    }

    /** Runs each {@code readObject} of the copy, those of superclasses first. */
    static void runReadObject(Hooks hooks, Object copy) throws ValueCodecException {
        Map<Field, @Nullable Object> values = new HashMap<>();
        for (Hooks.Level level : hooks.levels()) {
            level.defaultFields().forEach(field -> values.put(field, ReflectionUtils.getField(field, copy)));
            level.transientFields().forEach(field -> values.put(field, ReflectionUtils.getField(field, copy)));
        }
        for (Hooks.Level level : hooks.levels()) {
            // Java sets these fields after the hooks of the superclasses.
            restore(copy, level.defaultFields(), values);
            if (level.readObject() == null) {
                continue;
            }
            boolean isComplete;
            try {
                isComplete = new DefaultDataStream(copy, level, values, new NoBytes()).run(level.readObject());
            } catch (Throwable e) {
                // Without transient fields the copy is already equal to the original, so only invalid data matters.
                if (hooks.hasTransientField() || e instanceof InvalidObjectException || e instanceof Error) {
                    throw HookedShape.rejection("readObject", copy, e);
                }
                isComplete = false;
            }
            if (!isComplete) {
                restore(copy, List.copyOf(values.keySet()), values);
                return;
            }
            if (level.writeObject() != null) {
                // The hook may decode what writeObject has encoded, but the fields were copied without writeObject.
                restore(copy, level.defaultFields(), values);
            }
        }
    }

    private static void restore(Object copy, List<Field> fields, Map<Field, @Nullable Object> values) {
        fields.forEach(field -> ReflectionUtils.setField(field, copy, values.get(field)));
    }

    /** Returns false if the hook needs extra data, or only exists to forbid Java serialization. */
    private boolean run(MethodHandle readObject) throws Throwable {
        try {
            readObject.invoke(copy, this);
        } catch (Exception | AssertionError e) {
            if (bytes.isExtraDataWanted || !isDefaultDataRead || e instanceof NotSerializableException) {
                return false;
            }
            throw e;
        }
        for (ObjectInputValidation validation : validations) {
            validation.validateObject();
        }
        return true;
    }

    @Override
    protected void readStreamHeader() {}

    @Override
    public void defaultReadObject() {
        isDefaultDataRead = true;
        // The hook may have assigned initial values.
        restore(copy, level.defaultFields(), values);
    }

    @Override
    public void registerValidation(ObjectInputValidation validation, int priority) {
        validations.add(validation);
    }

    @Override
    public GetField readFields() {
        isDefaultDataRead = true;
        return new DefaultFields();
    }

    private final class DefaultFields extends GetField {

        private @Nullable Field find(String name) {
            return level.defaultFields().stream()
                    .filter(field -> field.getName().equals(name))
                    .findFirst()
                    .orElse(null);
        }

        private <T> T primitive(String name, Class<T> type) throws IOException {
            Object value = get(name, null);
            if (value == null || !type.isInstance(value)) {
                throw notDefaultData();
            }
            return type.cast(value);
        }

        /** {@code serialPersistentFields} can declare other names and types than those of the fields. */
        private IOException notDefaultData() {
            bytes.isExtraDataWanted = true;
            return new EOFException();
        }

        @Override
        public ObjectStreamClass getObjectStreamClass() {
            return ObjectStreamClass.lookupAny(level.type());
        }

        @Override
        public boolean defaulted(String name) {
            return find(name) == null;
        }

        @Override
        public @Nullable Object get(String name, @Nullable Object fallback) throws IOException {
            Field field = find(name);
            if (field == null) {
                throw notDefaultData();
            }
            return values.get(field);
        }

        @Override
        public boolean get(String name, boolean fallback) throws IOException {
            return primitive(name, Boolean.class);
        }

        @Override
        public byte get(String name, byte fallback) throws IOException {
            return primitive(name, Byte.class);
        }

        @Override
        public char get(String name, char fallback) throws IOException {
            return primitive(name, Character.class);
        }

        @Override
        public short get(String name, short fallback) throws IOException {
            return primitive(name, Short.class);
        }

        @Override
        public int get(String name, int fallback) throws IOException {
            return primitive(name, Integer.class);
        }

        @Override
        public long get(String name, long fallback) throws IOException {
            return primitive(name, Long.class);
        }

        @Override
        public float get(String name, float fallback) throws IOException {
            return primitive(name, Float.class);
        }

        @Override
        public double get(String name, double fallback) throws IOException {
            return primitive(name, Double.class);
        }
    }
}
