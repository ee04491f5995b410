package org.hatask.internal.codec;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Serializes an exception with its fields, message, cause and stack trace. Reading runs only a JDK constructor, because
 * the constructors of subclasses often compute the message from other arguments.
 */
final class ThrowableShape extends Shape {

    /** The JSON member for the arguments of the JDK constructor. This member always comes first. */
    static final String ARGUMENTS = ".with";

    static final String CAUSE = ".cause";
    private static final String NEXT = ".next";
    private static final String SUPPRESSED = ".suppressed";
    private static final String TRACE = ".trace";

    private final List<StateField> fields;
    private final ErrorRecipe jdkConstructor;
    private final Place[] parameters;
    private final Place errors;
    private final Place frames;
    private final BareConstructor constructor;

    ThrowableShape(DeclaredType type, Shapes shapes) throws NotPortableException {
        super(type.raw().getName(), type.raw());
        this.jdkConstructor = ErrorRecipe.of(type.raw());
        this.parameters = jdkConstructor.parameters().stream().map(shapes::position).toArray(Place[]::new);
        this.errors = shapes.position(Throwable.class);
        this.frames = shapes.position(Object.class);
        this.fields = new ArrayList<>(fieldsOfTheJdk(type.raw(), shapes));
        fields.addAll(StateField.of(type, shapes));
        try {
            this.constructor = BareConstructor.of(
                    type.raw(), jdkConstructor.type(), jdkConstructor.parameters().toArray(Class<?>[]::new));
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException("This JDK lacks an exception constructor that HA Task requires", e);
        }
    }

    /**
     * Returns the public fields of JDK superclasses that the constructor does not set. Throws if such a superclass has
     * inaccessible state.
     */
    private List<StateField> fieldsOfTheJdk(Class<?> type, Shapes shapes) throws NotPortableException {
        List<StateField> open = new ArrayList<>();
        for (Class<?> each = type; each != jdkConstructor.type(); each = each.getSuperclass()) {
            if (ErrorRecipe.isClosed(each)) {
                throw new NotPortableException("is a " + each.getName() + ", which is an unsupported JDK class with inaccessible fields");
            }
            for (Field field : JdkTypes.isOfJdk(each) ? each.getDeclaredFields() : new Field[0]) {
                if (!Modifier.isStatic(field.getModifiers()) && !Modifier.isTransient(field.getModifiers())) {
                    open.add(StateField.of(field, shapes));
                }
            }
        }
        return open;
    }

    @Override
    Map<String, Place> held() {
        return ObjectShape.fieldPositions(fields);
    }

    @Override
    boolean hasMembers() {
        return true;
    }

    @Override
    void write(StateWriter out, Object value) throws IOException {
        Throwable error = (Throwable) value;
        out.errors().add(error);
        out.json().writeFieldName(ARGUMENTS);
        @Nullable Object[] arguments = jdkConstructor.extractor().take(error);
        if (out.plan().message(error) == ErrorPlan.Message.COMPUTED && parameters[0].accepts(String.class)) {
            arguments[0] = ErrorPlan.text(error);
        }
        out.items(arguments, parameters);
        Throwable cause = OwnState.cause(error);
        if (cause != null) {
            out.json().writeFieldName(CAUSE);
            out.value(errors, cause);
        }
        if (error instanceof SQLException sql && sql.getNextException() != null) {
            out.json().writeFieldName(NEXT);
            out.value(errors, sql.getNextException());
        }
        if (error.getSuppressed().length > 0) {
            out.json().writeFieldName(SUPPRESSED);
            out.items(error.getSuppressed(), errors);
        }
        out.json().writeFieldName(TRACE);
        out.items(Frames.taken(error), frames);
        StateField.writeAll(out, fields, error);
    }

    @Override
    Object read(StateReader in, int number) throws IOException {
        int errorIndex = in.startError();
        JsonParser json = in.json();
        if (!ARGUMENTS.equals(json.currentName())) {
            throw in.misfit(type().getName());
        }
        @Nullable Object[] arguments = items(in, parameters);
        long characters = 0;
        for (Object argument : arguments) {
            // The constructor may copy or print the argument.
            characters += in.budget().print(argument instanceof Throwable ? null : argument);
        }
        Throwable error = (Throwable) constructor.make(arguments);
        in.budget().message(error, characters);
        in.errors().set(errorIndex, error);
        boolean hasNext = false;
        in.begun(number, error);
        while (json.nextToken() == JsonToken.FIELD_NAME && json.currentName().startsWith(".")) {
            switch (json.currentName()) {
                case CAUSE -> {
                    json.nextToken();
                    Later.then(in.value(errors), cause -> OwnState.setCause(error, cause));
                }
                case NEXT -> {
                    if (hasNext) {
                        // The JDK would search for the end of the chain, which may be a cycle.
                        throw in.misfit(type().getName());
                    }
                    hasNext = true;
                    json.nextToken();
                    Later.then(in.value(errors), next -> OwnState.setNext(error, next));
                }
                case SUPPRESSED -> {
                    for (Object each : items(in, errors)) {
                        Later.then(each, suppressed -> error.addSuppressed((Throwable) suppressed));
                    }
                }
                case TRACE -> OwnState.setTrace(error, Frames.made(items(in, frames), in.origin()));
                default -> {
                    json.nextToken();
                    in.skip();
                }
            }
        }
        StateField.readAll(in, fields, (index, value) -> fields.get(index).set(error, value));
        in.ended(number);
        return error;
    }

    private @Nullable Object[] items(StateReader in, Place... positions) throws IOException {
        in.json().nextToken();
        in.startArray(type().getName());
        return in.items(false, positions).parts();
    }
}
