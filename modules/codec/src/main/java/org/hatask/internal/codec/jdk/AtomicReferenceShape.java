package org.hatask.internal.codec.jdk;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.hatask.internal.codec.format.DeclaredType;
import org.hatask.internal.codec.format.Shape;
import org.hatask.internal.codec.format.Shapes;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.StateWriter;
import org.hatask.internal.codec.format.ValuePosition;
import org.jspecify.annotations.Nullable;

/**
 * Serializes an {@link AtomicReference} as a JSON array with its value. Reading creates the reference before the value,
 * because Lombok's lazy getter stores null as a reference that holds itself.
 */
final class AtomicReferenceShape extends Shape {

    private final ValuePosition position;

    AtomicReferenceShape(Shapes shapes, DeclaredType declared) {
        super(AtomicReference.class.getName(), AtomicReference.class, Form.ARRAY);
        this.position = shapes.position(declared.argumentOf(AtomicReference.class, 0));
    }

    @Override
    public Map<String, ValuePosition> childPositions() {
        return ValuePosition.byPathName(position);
    }

    @Override
    public void write(StateWriter out, Object value) throws IOException {
        out.writeItems(new @Nullable Object[] {((AtomicReference<?>) value).get()}, position);
    }

    @Override
    public Object read(StateReader in, int number) throws IOException {
        in.startArray(name());
        AtomicReference<@Nullable Object> reference = new AtomicReference<>();
        in.register(number, reference);
        StateReader.Items items = in.readItems(true, position);
        if (items.parts().length != 1) {
            throw in.typeMismatch(name());
        }
        return in.fillWhenResolved(reference, items, () -> reference.set(items.parts()[0]));
    }
}
