package org.hatask.internal.codec.hooks;

import java.io.Externalizable;
import java.io.IOException;
import java.lang.invoke.MethodHandle;
import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.hatask.internal.codec.format.SerializationConstructor;
import org.hatask.internal.codec.format.ValueCodecException;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/**
 * Refuses a value whose transient fields are state and not a cache, because {@code writeObject} or
 * {@code writeExternal} writes more than the other fields. The hooks run on shallow clones, because they may assign
 * fields. Thread-safe.
 */
final class TransientStateCheck {

    private final Class<?> type;
    private final Hooks hooks;
    private final SerializationConstructor constructor;

    private interface WriteHook {
        void write(Object value, RecordingStream out) throws Throwable;
    }

    TransientStateCheck(Class<?> type, Hooks hooks) {
        this.type = type;
        this.hooks = hooks;
        this.constructor = new SerializationConstructor(type, Object.class, List.of());
    }

    void require(Object value) throws IOException {
        if (!hasTransientValue(value)) {
            return;
        }
        if (value instanceof Externalizable) {
            require(value, "writeExternal", List.of(), (clone, out) -> ((Externalizable) clone).writeExternal(out));
        }
        for (Hooks.Level level : hooks.levels()) {
            MethodHandle writeObject = level.writeObject();
            if (writeObject != null) {
                require(value, "writeObject", level.defaultFields(), (clone, out) -> {
                    writeObject.invoke(clone, out);
                });
            }
        }
    }

    private boolean hasTransientValue(Object value) throws ValueCodecException {
        Object empty = constructor.newInstance();
        return hooks.levels().stream()
                .flatMap(level -> level.transientFields().stream())
                .anyMatch(field -> !Objects.equals(
                        ReflectionUtils.getField(field, empty), ReflectionUtils.getField(field, value)));
    }

    private void require(Object value, String name, List<Field> defaultFields, WriteHook hook) throws IOException {
        RecordingStream written = record(value, clone(value, true), defaultFields, hook);
        @Nullable Object[] fieldData = written.fieldData();
        // Only a hook that reads the extra data could restore the transient fields.
        if (written.hasExtraData()
                || (fieldData.length > 0
                        && !Arrays.deepEquals(
                                fieldData,
                                record(value, clone(value, false), defaultFields, hook)
                                        .fieldData()))) {
            throw new ValueCodecException("is a " + type.getName() + ", whose " + name
                    + " writes more than the fields, while transient fields hold data" + HookedShape.REMEDY);
        }
    }

    private static RecordingStream record(Object value, Object clone, List<Field> defaultFields, WriteHook hook)
            throws IOException {
        RecordingStream out = new RecordingStream(value, clone, defaultFields);
        try {
            hook.write(clone, out);
        } catch (Throwable e) {
            // Some hooks only forbid Java serialization, and others fail without their transient fields.
        }
        return out;
    }

    private Object clone(Object value, boolean withTransientFields) throws ValueCodecException {
        Object clone = constructor.newInstance();
        for (Hooks.Level level : hooks.levels()) {
            copy(level.defaultFields(), value, clone);
            copy(withTransientFields ? level.transientFields() : List.of(), value, clone);
        }
        return clone;
    }

    private static void copy(List<Field> fields, Object source, Object target) {
        fields.forEach(field -> ReflectionUtils.setField(field, target, ReflectionUtils.getField(field, source)));
    }
}
