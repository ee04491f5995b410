package org.hatask.internal.codec;

import java.io.IOException;
import org.hatask.internal.codec.format.Shape;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.StateWriter;
import org.hatask.internal.codec.format.ValueCodecException;
import tools.jackson.core.JsonToken;

/** Serializes an enum constant by its name. */
final class EnumShape extends Shape {

    EnumShape(Class<?> type) {
        super(type.getName(), type, Form.SCALAR);
    }

    @Override
    public void write(StateWriter out, Object value) throws IOException {
        out.json().writeString(((Enum<?>) value).name());
    }

    @Override
    @SuppressWarnings("unchecked") // The enum class is only available at run time.
    public Object read(StateReader in, int number) throws IOException {
        String name =
                in.json().currentToken() == JsonToken.VALUE_STRING ? in.json().getString() : "";
        try {
            return Enum.valueOf(type().asSubclass(Enum.class), name);
        } catch (IllegalArgumentException e) {
            throw new ValueCodecException("is a constant that " + type().getName()
                    + " does not have on this node, which may run another version of the application");
        }
    }
}
