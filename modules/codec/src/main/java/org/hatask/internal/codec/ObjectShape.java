package org.hatask.internal.codec;

import java.io.IOException;
import java.util.AbstractCollection;
import java.util.AbstractList;
import java.util.AbstractMap;
import java.util.AbstractQueue;
import java.util.AbstractSequentialList;
import java.util.AbstractSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Serializes an application or library object by its fields. Reading runs none of the class's own constructors. */
final class ObjectShape extends Shape {

    /** The JSON member for the content of a class that extends a JDK collection or map. */
    private static final String ITEMS = ".items";

    /** The JDK superclasses that have no state. */
    private static final Set<Class<?>> STATELESS = Set.of(
            Object.class,
            Number.class,
            AbstractCollection.class,
            AbstractList.class,
            AbstractSequentialList.class,
            AbstractSet.class,
            AbstractQueue.class,
            AbstractMap.class);

    private final List<StateField> fields;
    private final BareConstructor constructor;
    private final @Nullable Container items;

    ObjectShape(DeclaredType type, Shapes shapes) throws NotPortableException {
        super(type.raw().getName(), type.raw());
        this.fields = StateField.of(type, shapes);
        DeclaredType ancestor = ancestor(type);
        this.items = STATELESS.contains(ancestor.raw()) ? null : items(ancestor, shapes);
        try {
            this.constructor = BareConstructor.of(type.raw(), ancestor.raw());
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException("A supported JDK superclass has no constructor without parameters", e);
        }
    }

    private static DeclaredType ancestor(DeclaredType type) {
        DeclaredType parent = type.parent();
        if (parent == null) {
            throw new IllegalArgumentException(type + " has no superclass");
        }
        return JdkTypes.isOfJdk(parent.raw()) ? parent : ancestor(parent);
    }

    private static Container items(DeclaredType ancestor, Shapes shapes) throws NotPortableException {
        if (JdkTypes.of(ancestor.raw()) != null
                && shapes.position(ancestor).shape(ancestor.raw()) instanceof Container own) {
            return own;
        }
        throw new NotPortableException("extends " + ancestor + ", whose fields are not accessible");
    }

    static Map<String, Place> fieldPositions(List<StateField> fields) {
        Map<String, Place> positions = new LinkedHashMap<>();
        fields.forEach(field -> positions.put(field.name(), field.position()));
        return positions;
    }

    @Override
    Map<String, Place> held() {
        Map<String, Place> positions = fieldPositions(fields);
        if (items != null) {
            positions.putAll(items.held());
        }
        return positions;
    }

    @Override
    boolean hasMembers() {
        return true;
    }

    @Override
    long roomAfter(Object value, long room) throws NotPortableException {
        return StateField.roomAfter(fields, value, room);
    }

    @Override
    void write(StateWriter out, Object value) throws IOException {
        if (items != null) {
            out.json().writeFieldName(ITEMS);
            items.write(out, value);
        }
        StateField.writeAll(out, fields, value);
    }

    @Override
    Object read(StateReader in, int number) throws IOException {
        Object object = constructor.make();
        in.begun(number, object);
        if (items != null && ITEMS.equals(in.json().currentName())) {
            in.json().nextToken();
            items.read(in, number, object);
            in.json().nextToken();
        }
        StateField.readAll(in, fields, (index, value) -> fields.get(index).set(object, value));
        in.ended(number);
        return object;
    }
}
