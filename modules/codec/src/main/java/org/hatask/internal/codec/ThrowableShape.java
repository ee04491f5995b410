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
 * An exception: its fields, its own message and cause, and where it was thrown. None of the constructors runs that its author wrote,
 * as they often make the message from something else.
 */
final class ThrowableShape extends Shape {

    /** Of the JDK's constructor; comes first. */
    static final String ARGUMENTS = ".with";

    static final String CAUSE = ".cause";
    private static final String NEXT = ".next";
    private static final String SUPPRESSED = ".suppressed";
    private static final String TRACE = ".trace";

    private final List<StateField> fields;
    private final ErrorRecipe recipe;
    private final Place[] parameters;
    private final Place errors;
    private final Place frames;
    private final BareConstructor constructor;

    ThrowableShape(DeclaredType type, Shapes shapes) throws NotPortableException {
        super(type.raw().getName(), type.raw());
        this.recipe = ErrorRecipe.of(type.raw());
        this.parameters = recipe.parameters().stream().map(shapes::place).toArray(Place[]::new);
        this.errors = shapes.place(Throwable.class);
        this.frames = shapes.place(Object.class);
        this.fields = new ArrayList<>(fieldsOfTheJdk(type.raw(), shapes));
        fields.addAll(StateField.of(type, shapes));
        try {
            this.constructor = BareConstructor.of(
                    type.raw(), recipe.type(), recipe.parameters().toArray(Class<?>[]::new));
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException("The JDK has other constructors than it had", e);
        }
    }

    /** The JDK has more exceptions with fields than are known here; some of these are open. */
    private List<StateField> fieldsOfTheJdk(Class<?> type, Shapes shapes) throws NotPortableException {
        List<StateField> open = new ArrayList<>();
        for (Class<?> each = type; each != recipe.type(); each = each.getSuperclass()) {
            if (ErrorRecipe.isClosed(each)) {
                throw new NotPortableException("is a " + each.getName() + ", whose state is closed to all but the JDK");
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
        return ObjectShape.held(fields);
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
        @Nullable Object[] arguments = recipe.taker().take(error);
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
        int position = in.startError();
        JsonParser json = in.json();
        if (!ARGUMENTS.equals(json.currentName())) {
            throw in.misfit(type().getName());
        }
        @Nullable Object[] arguments = items(in, parameters);
        long characters = 0;
        for (Object argument : arguments) {
            // The constructor may copy or print it.
            characters += in.budget().print(argument instanceof Throwable ? null : argument);
        }
        Throwable error = (Throwable) constructor.make(arguments);
        in.budget().message(error, characters);
        in.errors().set(position, error);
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

    private @Nullable Object[] items(StateReader in, Place... places) throws IOException {
        in.json().nextToken();
        in.startArray(type().getName());
        return in.items(false, places).parts();
    }
}
