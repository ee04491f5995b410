package org.hatask.internal.codec;

import java.io.IOException;
import java.util.AbstractCollection;
import java.util.AbstractList;
import java.util.AbstractMap;
import java.util.AbstractQueue;
import java.util.AbstractSequentialList;
import java.util.AbstractSet;
import java.util.EventObject;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.hatask.internal.codec.format.DeclaredType;
import org.hatask.internal.codec.format.JdkClasses;
import org.hatask.internal.codec.format.SerializationConstructor;
import org.hatask.internal.codec.format.Shape;
import org.hatask.internal.codec.format.Shapes;
import org.hatask.internal.codec.format.StateField;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.StateWriter;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.codec.format.ValuePosition;
import org.hatask.internal.codec.initial.InitialValues;
import org.hatask.internal.codec.jdk.ContainerShape;
import org.hatask.internal.codec.jdk.InheritedContent;
import org.hatask.internal.codec.jdk.JdkTypes;
import org.jspecify.annotations.Nullable;

/** Serializes an application or library object by its fields. Reading runs none of the class's own constructors. */
final class ObjectShape extends Shape {

    /** The JSON member for the content of a class that extends a JDK collection or map. */
    private static final String ITEMS = ".items";

    /** The JDK superclasses that have no state. */
    private static final Set<Class<?>> STATELESS_SUPERCLASSES = Set.of(
            Object.class,
            Number.class,
            AbstractCollection.class,
            AbstractList.class,
            AbstractSequentialList.class,
            AbstractSet.class,
            AbstractQueue.class,
            AbstractMap.class);

    /** The base class of MyBatis-Plus's active records, under its new and its old name. Its constructor sets a transient field. */
    private static final Set<String> ACTIVE_RECORDS = Set.of(
            "com.baomidou.mybatisplus.extension.activerecord.AbstractModel",
            "com.baomidou.mybatisplus.extension.activerecord.Model");

    private final List<StateField> fields;
    private final SerializationConstructor constructor;
    /** Serializes the content if the class extends a JDK collection or map; otherwise null. */
    private final @Nullable ContainerShape inheritedContainer;
    /** Adds that content to a copy; null if there is no such content. */
    private final @Nullable InheritedContent inheritedContent;
    /** Serializes the source if the class is an event; otherwise null. */
    private final @Nullable EventSource eventSource;

    ObjectShape(DeclaredType type, Shapes shapes) throws ValueCodecException {
        super(type.raw().getName(), type.raw(), Form.OBJECT);
        this.fields = StateField.of(type, shapes);
        DeclaredType ancestor = nearestJdkSuperclass(type);
        boolean isEvent = ancestor.raw() == EventObject.class;
        this.eventSource = isEvent ? new EventSource(type.raw(), shapes) : null;
        this.inheritedContainer =
                isEvent || STATELESS_SUPERCLASSES.contains(ancestor.raw()) ? null : containerShapeOf(ancestor, shapes);
        this.inheritedContent = inheritedContainer == null ? null : new InheritedContent(type.raw());
        Class<?> constructed = Stream.<Class<?>>iterate(type.raw(), Objects::nonNull, Class::getSuperclass)
                .filter(each -> ACTIVE_RECORDS.contains(each.getName()))
                .findFirst()
                .orElse(isEvent ? Object.class : ancestor.raw());
        this.constructor = new SerializationConstructor(type.raw(), constructed, List.of());
    }

    private static DeclaredType nearestJdkSuperclass(DeclaredType type) {
        DeclaredType parent = Objects.requireNonNull(type.parent());
        return JdkClasses.isJdkClass(parent.raw()) ? parent : nearestJdkSuperclass(parent);
    }

    private static ContainerShape containerShapeOf(DeclaredType ancestor, Shapes shapes) throws ValueCodecException {
        if (JdkTypes.of(ancestor.raw()) != null
                && shapes.position(ancestor).shape(ancestor.raw()) instanceof ContainerShape containerShape) {
            return containerShape;
        }
        throw new ValueCodecException("extends " + ancestor + ", whose fields are not accessible");
    }

    @Override
    public Map<String, ValuePosition> childPositions() {
        Map<String, ValuePosition> positions = StateField.positionsByName(fields);
        if (inheritedContainer != null) {
            positions.putAll(inheritedContainer.childPositions());
        }
        return positions;
    }

    @Override
    public void write(StateWriter out, Object value) throws IOException {
        if (value.getClass() != type() && MyBatisProxies.isProxy(value.getClass())) {
            MyBatisProxies.load(value, fields);
        }
        if (inheritedContainer != null) {
            out.requestTrialRead();
            out.json().writeName(ITEMS);
            inheritedContainer.write(out, value);
        }
        if (eventSource != null) {
            eventSource.write(out, (EventObject) value);
        }
        StateField.writeAll(out, fields, value);
    }

    @Override
    public Object read(StateReader in, int number) throws IOException {
        Object constant = fields.isEmpty() ? MarkerConstant.of(type()).orElse(null) : null;
        Object object = constant != null ? constant : constructor.newInstance();
        in.openObject(number, object);
        if (inheritedContainer != null && ITEMS.equals(in.json().currentName())) {
            in.json().nextToken();
            inheritedContainer.readInherited(in, number, object, Objects.requireNonNull(inheritedContent));
            in.json().nextToken();
        }
        if (eventSource != null && EventSource.MEMBER.equals(in.json().currentName())) {
            in.json().nextToken();
            eventSource.read(in, object);
            in.json().nextToken();
        }
        InitialValues.readFields(
                in, type(), fields, (index, value) -> fields.get(index).set(object, value));
        in.closeObject(number);
        return object;
    }
}
