package org.hatask.internal.codec.jdk;

import java.io.IOException;
import java.util.Objects;
import org.hatask.internal.codec.format.Shape;
import org.hatask.internal.codec.format.Shapes;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.StateWriter;
import org.hatask.internal.codec.format.ValuePosition;
import org.springframework.util.ClassUtils;
import tools.jackson.core.JsonToken;

/**
 * Serializes a {@link Class} object by its name. Only allowed classes can be named, and
 * reading does not initialize the class.
 */
final class ClassShape extends Shape {

    private final ValuePosition objectPosition;

    ClassShape(Shapes shapes) {
        super(Class.class.getName(), Class.class, Form.SCALAR);
        this.objectPosition = shapes.position(Object.class);
    }

    @Override
    public void write(StateWriter out, Object value) throws IOException {
        Class<?> type = (Class<?>) value;
        out.require(objectPosition, type);
        out.json().writeString(type.getName());
    }

    @Override
    public Object read(StateReader in, int number) throws IOException {
        if (in.json().currentToken() != JsonToken.VALUE_STRING) {
            throw in.typeMismatch("class");
        }
        String name = in.json().getString();
        Class<?> primitive = ClassUtils.resolvePrimitiveClassName(name);
        return primitive != null ? primitive : Objects.requireNonNull(in.load(objectPosition, name));
    }
}
