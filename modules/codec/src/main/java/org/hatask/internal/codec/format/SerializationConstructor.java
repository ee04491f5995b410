package org.hatask.internal.codec.format;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Creates objects in the same way as Java deserialization: only a constructor of one chosen superclass runs.
 *
 * <p>{@code sun.reflect.ReflectionFactory} exists for serialization libraries. This class calls the factory by
 * reflection, because a direct reference causes a compiler warning.
 */
public final class SerializationConstructor {

    private static final Object FACTORY;
    private static final Method NEW_CONSTRUCTOR;

    static {
        try {
            Class<?> type = Class.forName("sun.reflect.ReflectionFactory");
            FACTORY = type.getMethod("getReflectionFactory").invoke(null);
            NEW_CONSTRUCTOR = type.getMethod("newConstructorForSerialization", Class.class, Constructor.class);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "HA Task requires the JDK module jdk.unsupported, which is missing. Add the module to the"
                            + " Java runtime image.",
                    e);
        }
    }

    private final Class<?> type;
    private final Constructor<?> ancestorConstructor;

    /**
     * Created on first use, because the JDK then initializes the class, which must not happen before
     * {@link ClassRules} has accepted the class.
     */
    private volatile @Nullable Constructor<?> constructor;

    /**
     * Prepares a constructor that creates a {@code type} but runs only a constructor of {@code ancestor}.
     *
     * @param ancestor {@code type} or one of its superclasses
     * @param parameters the parameter types of the ancestor's constructor
     */
    public SerializationConstructor(Class<?> type, Class<?> ancestor, List<Class<?>> parameters) {
        this.type = type;
        try {
            this.ancestorConstructor = ancestor.getDeclaredConstructor(parameters.toArray(Class<?>[]::new));
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException("This JDK lacks a constructor that HA Task requires", e);
        }
    }

    public Object newInstance(@Nullable Object... arguments) throws ValueCodecException {
        try {
            Constructor<?> cached = constructor;
            if (cached == null) {
                cached = (Constructor<?>) NEW_CONSTRUCTOR.invoke(FACTORY, type, ancestorConstructor);
                constructor = cached;
            }
            return cached.newInstance(arguments);
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            throw new ValueCodecException("cannot be instantiated as " + type.getName(), e);
        }
    }
}
