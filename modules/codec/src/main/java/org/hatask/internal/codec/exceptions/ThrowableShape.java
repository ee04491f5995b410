package org.hatask.internal.codec.exceptions;

import java.io.IOException;
import java.lang.reflect.Field;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.hatask.internal.codec.format.DeclaredType;
import org.hatask.internal.codec.format.ExceptionWritePlan;
import org.hatask.internal.codec.format.ForwardReference;
import org.hatask.internal.codec.format.JdkClasses;
import org.hatask.internal.codec.format.SerializationConstructor;
import org.hatask.internal.codec.format.Shape;
import org.hatask.internal.codec.format.Shapes;
import org.hatask.internal.codec.format.StateField;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.StateWriter;
import org.hatask.internal.codec.format.ThrowableAccess;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.codec.format.ValuePosition;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Serializes an exception with its fields, message, cause and stack trace. Reading runs only a JDK constructor, because
 * the constructors of subclasses often compute the message from other arguments.
 */
public final class ThrowableShape extends Shape {

    /** The JSON member for the arguments of the JDK constructor. This member always comes first. */
    static final String ARGUMENTS = ".with";

    static final String CAUSE = ".cause";
    /**
     * The JSON member for the result of {@code getMessage}, if that differs from the first argument. Reading ignores the
     * member. It lets the console show the message without loading the exception's class.
     */
    private static final String MESSAGE = ".message";

    private static final int MAX_MESSAGE_LENGTH = 2000;

    /** The JSON member for {@link SQLException#getNextException}. */
    private static final String NEXT = ".next";

    private static final String SUPPRESSED = ".suppressed";
    static final String TRACE = ".trace";

    private final List<StateField> fields;
    private final ExceptionConstructor jdkConstructor;
    private final ValuePosition[] parameterPositions;
    private final ValuePosition throwablePosition;
    private final ValuePosition framePosition;
    private final SerializationConstructor constructor;

    public ThrowableShape(DeclaredType type, Shapes shapes) throws ValueCodecException {
        super(type.raw().getName(), type.raw(), Form.OBJECT);
        this.jdkConstructor = ExceptionConstructor.of(type.raw());
        this.parameterPositions =
                jdkConstructor.parameters().stream().map(shapes::position).toArray(ValuePosition[]::new);
        this.throwablePosition = shapes.position(Throwable.class);
        this.framePosition = shapes.position(Object.class);
        this.fields = new ArrayList<>(publicJdkFields(type.raw(), shapes));
        fields.addAll(StateField.of(type, shapes));
        this.constructor = new SerializationConstructor(type.raw(), jdkConstructor.type(), jdkConstructor.parameters());
    }

    /**
     * Returns the public fields of JDK superclasses that the constructor does not set. Throws if such a superclass has
     * inaccessible state.
     */
    private List<StateField> publicJdkFields(Class<?> type, Shapes shapes) throws ValueCodecException {
        List<StateField> publicFields = new ArrayList<>();
        for (Class<?> each = type; each != jdkConstructor.type(); each = each.getSuperclass()) {
            if (ExceptionConstructor.hasInaccessibleState(each)) {
                throw new ValueCodecException(
                        "is a " + each.getName() + ", which is an unsupported JDK class with inaccessible fields");
            }
            for (Field field : JdkClasses.isJdkClass(each) ? each.getDeclaredFields() : new Field[0]) {
                if (StateField.isState(field)) {
                    publicFields.add(StateField.of(field, shapes));
                }
            }
        }
        return publicFields;
    }

    @Override
    public Map<String, ValuePosition> childPositions() {
        return StateField.positionsByName(fields);
    }

    @Override
    public void write(StateWriter out, Object value) throws IOException {
        Throwable error = (Throwable) value;
        out.errors().add(error);
        out.json().writeName(ARGUMENTS);
        @Nullable Object[] arguments = jdkConstructor.extractor().extract(error);
        String message = ExceptionWritePlan.messageOrNull(error);
        if (out.plan().messageMode(error) == ExceptionWritePlan.MessageMode.COMPUTED
                && parameterPositions[0].accepts(String.class)) {
            arguments[0] = message;
        }
        out.writeItems(arguments, parameterPositions);
        if (!Objects.equals(message, arguments[0])) {
            out.json().writeName(MESSAGE);
            out.json()
                    .writeString(
                            message == null
                                    ? null
                                    : message.substring(0, Math.min(message.length(), MAX_MESSAGE_LENGTH)));
        }
        Throwable cause = ThrowableAccess.cause(error);
        if (cause != null) {
            out.json().writeName(CAUSE);
            out.writeValue(throwablePosition, cause);
        }
        if (error instanceof SQLException sql && sql.getNextException() != null) {
            out.json().writeName(NEXT);
            out.writeValue(throwablePosition, sql.getNextException());
        }
        if (error.getSuppressed().length > 0) {
            out.json().writeName(SUPPRESSED);
            out.writeItems(error.getSuppressed(), throwablePosition);
        }
        out.json().writeName(TRACE);
        out.writeItems(StackTraceCodec.toItems(error), framePosition);
        StateField.writeAll(out, fields, error);
    }

    @Override
    public Object read(StateReader in, int number) throws IOException {
        int errorIndex = in.startError();
        JsonParser json = in.json();
        if (!ARGUMENTS.equals(json.currentName())) {
            throw in.typeMismatch(type().getName());
        }
        @Nullable Object[] arguments = readArray(in, parameterPositions);
        for (Object argument : arguments) {
            // The constructor may copy or print the argument.
            in.budget().chargePrint(argument instanceof Throwable ? null : argument);
        }
        Throwable error = (Throwable) constructor.newInstance(arguments);
        in.errors().set(errorIndex, error);
        boolean hasNext = false;
        in.openObject(number, error);
        while (json.nextToken() == JsonToken.PROPERTY_NAME && json.currentName().startsWith(".")) {
            switch (json.currentName()) {
                case CAUSE -> {
                    json.nextToken();
                    ForwardReference.whenResolved(
                            in.readValue(throwablePosition), cause -> ThrowableAccess.setCause(error, cause));
                }
                case NEXT -> {
                    if (hasNext) {
                        // The JDK would search for the end of the chain, which may be a cycle.
                        throw in.typeMismatch(type().getName());
                    }
                    hasNext = true;
                    json.nextToken();
                    ForwardReference.whenResolved(
                            in.readValue(throwablePosition), next -> ThrowableAccess.setNext(error, next));
                }
                case SUPPRESSED -> {
                    for (Object each : readArray(in, throwablePosition)) {
                        ForwardReference.whenResolved(each, suppressed -> error.addSuppressed((Throwable) suppressed));
                    }
                }
                case TRACE ->
                    ThrowableAccess.setTrace(
                            error, StackTraceCodec.fromItems(readArray(in, framePosition), in.origin()));
                default -> {
                    json.nextToken();
                    in.skip();
                }
            }
        }
        StateField.readAll(
                in, type(), fields, (index, value) -> fields.get(index).set(error, value));
        in.closeObject(number);
        return error;
    }

    private @Nullable Object[] readArray(StateReader in, ValuePosition... positions) throws IOException {
        in.json().nextToken();
        in.startArray(type().getName());
        return in.readItems(false, positions).parts();
    }
}
