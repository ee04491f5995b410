package org.hatask.internal.codec.kotlin;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.hatask.internal.codec.format.Shape;
import org.hatask.internal.codec.format.StateField;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.StateWriter;
import org.hatask.internal.codec.format.ValueCodecException;
import org.jspecify.annotations.Nullable;
import org.springframework.core.KotlinDetector;

/**
 * Serializes a Kotlin {@code object} or companion object by its class alone. Reading returns the node's own instance,
 * and never changes the state of that instance.
 */
public final class KotlinObjectShape extends Shape {

    /** Read on use, because reading initializes the class, which {@code AllowedClasses} must have accepted first. */
    private final Field instance;

    private KotlinObjectShape(Class<?> type, Field instance) {
        super(type.getName(), type, Form.OBJECT);
        this.instance = instance;
    }

    /** Returns the shape, or null if the class is not that of a Kotlin object. */
    public static @Nullable Shape of(Class<?> type) {
        if (!KotlinDetector.isKotlinType(type) || !hasOnlyPrivateDefaultConstructor(type)) {
            return null;
        }
        Field field = findConstant(type, "INSTANCE", type);
        // A class can have a constant INSTANCE in its companion, which then needs a second, synthetic constructor.
        if (field == null || type.getDeclaredConstructors().length > 1) {
            Class<?> outer = type.getDeclaringClass();
            field = outer == null ? null : findConstant(outer, type.getSimpleName(), type);
        }
        return field != null && field.trySetAccessible() ? new KotlinObjectShape(type, field) : null;
    }

    private static boolean hasOnlyPrivateDefaultConstructor(Class<?> type) {
        return Arrays.stream(type.getDeclaredConstructors())
                .filter(constructor -> !constructor.isSynthetic())
                .allMatch(constructor ->
                        Modifier.isPrivate(constructor.getModifiers()) && constructor.getParameterCount() == 0);
    }

    private static @Nullable Field findConstant(Class<?> owner, String name, Class<?> type) {
        return Arrays.stream(owner.getDeclaredFields())
                .filter(field -> field.getName().equals(name) && field.getType() == type)
                .filter(field -> Modifier.isStatic(field.getModifiers()) && Modifier.isFinal(field.getModifiers()))
                .findFirst()
                .orElse(null);
    }

    @Override
    public void write(StateWriter out, Object value) {}

    @Override
    public Object read(StateReader in, int number) throws IOException {
        Object object;
        try {
            object = Objects.requireNonNull(instance.get(null));
        } catch (IllegalAccessException | RuntimeException | LinkageError e) {
            throw new ValueCodecException("cannot be initialized as " + name(), e);
        }
        in.register(number, object);
        // Skips all members. In another version of the application, the object may be a class with fields.
        StateField.readAll(in, type(), List.of(), (index, value) -> {});
        return object;
    }
}
