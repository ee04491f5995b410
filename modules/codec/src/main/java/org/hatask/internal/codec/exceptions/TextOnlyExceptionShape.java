package org.hatask.internal.codec.exceptions;

import java.io.IOException;
import java.util.List;
import org.hatask.RemoteTaskException;
import org.hatask.internal.codec.format.ExceptionWritePlan;
import org.hatask.internal.codec.format.Shape;
import org.hatask.internal.codec.format.Shapes;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.StateWriter;
import org.hatask.internal.codec.format.ThrowableAccess;
import org.hatask.internal.codec.format.ValuePosition;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonToken;

/**
 * Serializes an exception that cannot be recreated on the reading node, because that node lacks the class or because
 * the copy's {@code getMessage} would fail. The exception is read as a {@link RemoteTaskException} with the original
 * class name, message, cause and stack trace.
 */
public final class TextOnlyExceptionShape extends Shape {

    /** Appended to the name of a class that must not be instantiated. No real class has such a name. */
    public static final String TEXT_ONLY = "-text";

    private final ValuePosition throwablePosition;
    private final ValuePosition framePosition;

    public TextOnlyExceptionShape(String name, Shapes shapes) {
        super(name, RemoteTaskException.class, Form.OBJECT);
        this.throwablePosition = shapes.position(Throwable.class);
        this.framePosition = shapes.position(Object.class);
    }

    @Override
    public void write(StateWriter out, Object value) throws IOException {
        Throwable error = (Throwable) value;
        out.errors().add(error);
        out.json().writeName(ThrowableShape.ARGUMENTS);
        out.startArray();
        out.json().writeString(ExceptionWritePlan.messageOrNull(error));
        out.json().writeEndArray();
        out.json().writeName(ThrowableShape.CAUSE);
        out.writeValue(throwablePosition, ThrowableAccess.cause(error));
        out.json().writeName(ThrowableShape.TRACE);
        out.writeItems(StackTraceCodec.toItems(error), framePosition);
    }

    @Override
    public Object read(StateReader in, int number) throws IOException {
        int index = in.startError();
        String message = null;
        Throwable cause = null;
        StackTraceElement[] trace = {};
        while (in.json().currentToken() == JsonToken.PROPERTY_NAME) {
            String member = in.json().currentName();
            in.json().nextToken();
            if (member.equals(ThrowableShape.ARGUMENTS)) {
                message = firstText(in);
            } else if (member.equals(ThrowableShape.CAUSE)) {
                cause = in.readValue(throwablePosition) instanceof Throwable read ? read : null;
            } else if (member.equals(ThrowableShape.TRACE)) {
                in.startArray("stack trace");
                trace = StackTraceCodec.fromItems(
                        in.readItems(false, framePosition).parts(), in.origin());
            } else {
                in.skip();
            }
            in.json().nextToken();
        }
        String node = in.origin() == null ? "" : in.origin();
        String type = name().replace(TEXT_ONLY, "");
        Throwable error =
                new RemoteTaskException(type + (message == null ? "" : ": " + message), "", node, List.of(type), cause);
        error.setStackTrace(trace);
        in.errors().set(index, error);
        in.register(number, error);
        return error;
    }

    private static @Nullable String firstText(StateReader in) throws IOException {
        in.startArray("list of arguments");
        String text = null;
        while (in.json().nextToken() != JsonToken.END_ARRAY) {
            if (text == null && in.json().currentToken() == JsonToken.VALUE_STRING) {
                text = in.json().getString();
            }
            in.skip();
        }
        return text;
    }
}
