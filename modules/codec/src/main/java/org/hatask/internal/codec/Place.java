package org.hatask.internal.codec;

import com.fasterxml.jackson.core.JsonToken;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** A parameter, a result, a field or what a container holds: where a value of a declared type can be. Thread-safe. */
final class Place {

    private final DeclaredType declared;
    private final Shapes shapes;
    private final Map<Class<?>, Shape> byClass = new ConcurrentHashMap<>();
    private volatile @Nullable Shape expected;
    private volatile boolean known;

    Place(DeclaredType declared, Shapes shapes) {
        this.declared = declared;
        this.shapes = shapes;
    }

    DeclaredType declared() {
        return declared;
    }

    /** What a value has that does not tell its type; null where each tells it, but for what JSON knows by itself. */
    @Nullable
    Shape expected() throws NotPortableException {
        if (!known) {
            expected = shapes.expected(this);
            known = true;
        }
        return expected;
    }

    /** That of values of this class. */
    Shape shape(Class<?> type) throws NotPortableException {
        Shape shape = byClass.get(type);
        if (shape == null) {
            shape = shapes.at(this, type);
            byClass.put(type, shape);
        }
        return shape;
    }

    /** That of what JSON tells by itself where no type is declared. */
    Shape natural(JsonToken token) throws NotPortableException {
        Class<?> type =
                switch (token) {
                    case VALUE_STRING -> String.class;
                    case VALUE_NUMBER_INT -> Integer.class;
                    case VALUE_NUMBER_FLOAT -> Double.class;
                    case VALUE_TRUE, VALUE_FALSE -> Boolean.class;
                    case START_ARRAY -> ArrayList.class;
                    default -> throw new NotPortableException("is no " + this);
                };
        if (!accepts(type)) {
            throw new NotPortableException("is no " + this);
        }
        return shape(type);
    }

    /** Returns the shape that writes only the class name, message and cause of an exception. */
    Shape textOnly(Class<?> error) {
        return UnknownError.insteadOf(error, shapes);
    }

    /** A place for this class alone. */
    Place of(Class<?> type) {
        return shapes.place(type);
    }

    /** Those of a container, by names for messages. */
    static Map<String, Place> each(Place... places) {
        Map<String, Place> held = new LinkedHashMap<>();
        for (int i = 0; i < places.length; i++) {
            held.put(places.length == 1 ? "[]" : "[" + i + "]", places[i]);
        }
        return held;
    }

    boolean accepts(Class<?> type) {
        return Shapes.boxed(declared.raw()).isAssignableFrom(type);
    }

    @Override
    public String toString() {
        return declared.toString();
    }
}
