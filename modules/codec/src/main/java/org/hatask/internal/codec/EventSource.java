package org.hatask.internal.codec;

import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.util.EventObject;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.internal.codec.format.ForwardReference;
import org.hatask.internal.codec.format.Shapes;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.StateWriter;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.codec.format.ValuePosition;
import org.springframework.util.ClassUtils;

/**
 * Writes and reads the source of an {@link EventObject}, such as Spring's {@code ApplicationEvent}. A source that is a
 * value is copied. Usually the source is the publishing bean, which is replaced with the name of its class. Thread-safe.
 */
final class EventSource {

    /** The JSON member for the source. */
    static final String MEMBER = ".source";

    private final Class<?> eventClass;
    private final ValuePosition position;
    private final Shapes shapes;
    private final Map<Class<?>, Boolean> valueClasses = new ConcurrentHashMap<>();

    EventSource(Class<?> eventClass, Shapes shapes) {
        this.eventClass = eventClass;
        this.position = shapes.position(Object.class);
        this.shapes = shapes;
    }

    private boolean isValue(Class<?> sourceClass) {
        return valueClasses.computeIfAbsent(
                sourceClass,
                type -> type != Object.class && DeclaredTypeScanner.findProblem(shapes, "source", type) == null);
    }

    void write(StateWriter out, EventObject event) throws IOException {
        Object source = event.getSource();
        if (source != null) {
            boolean copied = !out.isBean(source) && isValue(source.getClass());
            out.json().writeName(MEMBER);
            try {
                out.writeField(
                        eventClass,
                        position,
                        copied ? source : ClassUtils.getUserClass(source).getName());
            } catch (ValueCodecException e) {
                throw e.prependPath("source");
            }
        }
    }

    /** Reads the value that starts at the parser's current token. */
    void read(StateReader in, Object event) throws IOException {
        ForwardReference.whenResolved(in.readField(eventClass, position), source -> set(event, source));
    }

    private void set(Object event, Object source) throws ValueCodecException {
        try {
            // The field is protected, so the event's own class may set the field.
            MethodHandles.privateLookupIn(eventClass, MethodHandles.lookup())
                    .findVarHandle(EventObject.class, "source", Object.class)
                    .set(event, source);
        } catch (ReflectiveOperationException e) {
            throw new ValueCodecException("is a " + eventClass.getName() + ", whose source cannot be set", e);
        }
    }
}
