package org.hatask.internal.codec;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;

/**
 * Makes objects as Java's deserialization does: only a constructor of a superclass runs, which belongs to the JDK. By reflection,
 * as compilers warn of its class, on which all such libraries depend.
 */
final class BareConstructor {

    private static final Object FACTORY;
    private static final Method MAKE;

    static {
        try {
            Class<?> type = Class.forName("sun.reflect.ReflectionFactory");
            FACTORY = type.getMethod("getReflectionFactory").invoke(null);
            MAKE = type.getMethod("newConstructorForSerialization", Class.class, Constructor.class);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("HA Task needs the JDK's module jdk.unsupported, which is missing here", e);
        }
    }

    private final Class<?> type;
    private final Constructor<?> inherited;

    /** Created on first use, because newer JDKs initialize the class for it, which may turn out not to be allowed. */
    private volatile @Nullable Constructor<?> constructor;

    private BareConstructor(Class<?> type, Constructor<?> inherited) {
        this.type = type;
        this.inherited = inherited;
    }

    /**
     * @param type what is made
     * @param ancestor a superclass of it, or itself
     * @param parameters of the constructor of the ancestor that runs
     * @throws NoSuchMethodException when it has none with them
     */
    static BareConstructor of(Class<?> type, Class<?> ancestor, Class<?>... parameters) throws NoSuchMethodException {
        return new BareConstructor(type, ancestor.getDeclaredConstructor(parameters));
    }

    Object make(@Nullable Object... arguments) throws NotPortableException {
        try {
            Constructor<?> known = constructor;
            if (known == null) {
                known = (Constructor<?>) MAKE.invoke(FACTORY, type, inherited);
                constructor = known;
            }
            return known.newInstance(arguments);
        } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
            throw new NotPortableException("cannot be created as a " + type.getName(), e);
        }
    }
}
