package org.hatask.internal.cluster;

import java.lang.reflect.Array;
import org.jspecify.annotations.Nullable;

/** Provides the return value of a call that this node skips: null, zero or false. */
public final class DefaultReturnValue {

    private DefaultReturnValue() {}

    /** Returns the default value for the return type of the called method. */
    public static @Nullable Object of(Class<?> returnType) {
        // A new array holds the default value of its element type.
        return returnType.isPrimitive() && returnType != void.class
                ? Array.get(Array.newInstance(returnType, 1), 0)
                : null;
    }
}
