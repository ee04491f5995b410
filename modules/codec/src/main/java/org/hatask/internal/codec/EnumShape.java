package org.hatask.internal.codec;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.hatask.internal.codec.format.Shape;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.StateWriter;
import org.hatask.internal.codec.format.ValueCodecException;
import org.springframework.util.function.SingletonSupplier;
import shaded.hatask.jackson.core.JsonToken;

/** Serializes an enum constant by its name. */
final class EnumShape extends Shape {

    /**
     * Filled on first use, because reading the constants initializes the class, which must not happen before
     * {@link AllowedClasses} has accepted the class.
     */
    private final Supplier<Map<String, Object>> constants;

    EnumShape(Class<?> type) {
        super(type.getName(), type, Form.SCALAR);
        this.constants = SingletonSupplier.of(() -> {
            Map<String, Object> byName = new HashMap<>();
            for (Object constant : type.getEnumConstants()) {
                byName.put(((Enum<?>) constant).name(), constant);
            }
            return byName;
        });
    }

    @Override
    public void write(StateWriter out, Object value) throws IOException {
        out.json().writeString(((Enum<?>) value).name());
    }

    @Override
    public Object read(StateReader in, int number) throws IOException {
        String name =
                in.json().currentToken() == JsonToken.VALUE_STRING ? in.json().getText() : "";
        Object constant = constants.get().get(name);
        if (constant == null) {
            throw new ValueCodecException("is a constant that " + type().getName()
                    + " does not have on this node, which may run another version of the application");
        }
        return constant;
    }
}
