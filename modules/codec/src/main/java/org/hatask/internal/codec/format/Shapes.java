package org.hatask.internal.codec.format;

import java.lang.reflect.Type;
import org.jspecify.annotations.Nullable;

/** Provides the positions and their shapes, so that this package depends on no particular shape. Thread-safe. */
public interface Shapes {

    default ValuePosition position(Type type) {
        return position(DeclaredType.of(type));
    }

    ValuePosition position(DeclaredType type);

    /** Returns the shape that the position's declared type implies, or null if the type is too general. */
    @Nullable
    Shape expectedShape(ValuePosition position) throws ValueCodecException;

    /** Selects the shape for instances of this class at this position. */
    Shape selectShape(ValuePosition position, Class<?> type) throws ValueCodecException;

    /** Returns the shape that writes only the class name, message and cause of an exception. */
    Shape textOnlyShape(Class<?> error);
}
