package org.hatask.internal.codec.hooks;

import java.io.Externalizable;
import java.io.IOException;
import java.io.NotSerializableException;
import java.lang.invoke.MethodHandle;
import java.util.Map;
import java.util.Objects;
import org.hatask.internal.codec.format.Shape;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.StateWriter;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.codec.format.ValuePosition;
import org.jspecify.annotations.Nullable;
import org.springframework.core.annotation.MergedAnnotations;

/** Adds the hooks of a class to the shape that copies its fields. The JSON is that of the fields. */
public final class HookedShape extends Shape {

    /** The end of the message for a value whose fields do not hold all its state. */
    public static final String REMEDY =
            "; pass its content instead, for example in a JDK collection, a record or a string";

    private final Shape fields;
    private final Hooks hooks;
    private final boolean runsReadObject;
    private final @Nullable TransientStateCheck check;

    private HookedShape(Shape fields, Hooks hooks, boolean runsReadObject, boolean needsCheck) {
        super(fields.name(), fields.type(), Form.OBJECT);
        this.fields = fields;
        this.hooks = hooks;
        this.runsReadObject = runsReadObject;
        this.check = needsCheck ? new TransientStateCheck(fields.type(), hooks) : null;
    }

    /** Returns the given shape if its class has no hook that must run, or is a JPA entity. */
    public static Shape around(Shape fields) {
        Class<?> type = fields.type();
        Hooks hooks = Hooks.of(type);
        boolean hasWriteHook = Externalizable.class.isAssignableFrom(type)
                || hooks.levels().stream().anyMatch(level -> level.writeObject() != null);
        boolean needsCheck = hasWriteHook && hooks.hasTransientField();
        // Beside writeReplace, readObject only rejects streams. Beside writeObject, it may only set transient fields.
        boolean runsReadObject = hooks.writeReplace() == null
                && (!hasWriteHook || hooks.hasTransientField())
                && hooks.levels().stream().anyMatch(level -> level.readObject() != null);
        boolean hasHooks = needsCheck || runsReadObject || hooks.writeReplace() != null || hooks.readResolve() != null;
        return hasHooks && !isEntity(type) ? new HookedShape(fields, hooks, runsReadObject, needsCheck) : fields;
    }

    /** The hooks of an entity could use a relation that was not loaded. */
    private static boolean isEntity(Class<?> type) {
        return MergedAnnotations.from(type, MergedAnnotations.SearchStrategy.SUPERCLASS)
                .isPresent("jakarta.persistence.Entity");
    }

    @Override
    public boolean hasIdentity() {
        return fields.hasIdentity();
    }

    @Override
    public Map<String, ValuePosition> childPositions() {
        return fields.childPositions();
    }

    @Override
    public void write(StateWriter out, Object value) throws IOException {
        if (check != null) {
            check.require(value);
        }
        out.requestTrialRead();
        fields.write(out, value);
    }

    @Override
    public Object read(StateReader in, int number) throws IOException {
        Object value = fields.read(in, number);
        in.addHook(value, this::runReadHooks);
        return value;
    }

    private Object runReadHooks(Object copy) throws ValueCodecException {
        if (hooks.writeReplace() != null) {
            return constantOrCopy(hooks.writeReplace(), copy);
        }
        if (runsReadObject) {
            DefaultDataStream.runReadObject(hooks, copy);
        }
        Object resolved;
        try {
            resolved = resolve(copy);
        } catch (NotSerializableException e) {
            return copy;
        } catch (Throwable e) {
            throw rejection("readResolve", copy, e);
        }
        if (resolved == null) {
            throw new ValueCodecException("is a " + name() + ", whose readResolve returns null; pass null instead");
        }
        return resolved;
    }

    /**
     * Returns the constant to which the proxy of {@code writeReplace} resolves. If each proxy creates a new object,
     * keeps the copy, which has all fields of the original.
     */
    private static Object constantOrCopy(MethodHandle writeReplace, Object copy) {
        try {
            Object first = resolve(writeReplace.invoke(copy));
            return copy.getClass().isInstance(first) && first == resolve(writeReplace.invoke(copy))
                    ? Objects.requireNonNull(first)
                    : copy;
        } catch (Throwable e) {
            // Many proxies can be resolved only after they were read from a stream.
            return copy;
        }
    }

    private static @Nullable Object resolve(Object value) throws Throwable {
        MethodHandle readResolve = Hooks.of(value.getClass()).readResolve();
        return readResolve == null ? value : readResolve.invoke(value);
    }

    /** Leaves out the message of the cause, which may contain a value. */
    static ValueCodecException rejection(String hook, Object value, Throwable cause) {
        return new ValueCodecException(
                "was rejected by " + hook + " of " + value.getClass().getName() + " with "
                        + cause.getClass().getName() + REMEDY,
                cause);
    }
}
