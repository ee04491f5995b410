package org.hatask.internal.codec;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.internal.codec.exceptions.TextOnlyExceptionShape;
import org.hatask.internal.codec.exceptions.ThrowableShape;
import org.hatask.internal.codec.format.DeclaredType;
import org.hatask.internal.codec.format.JdkClasses;
import org.hatask.internal.codec.format.LazyShape;
import org.hatask.internal.codec.format.Shape;
import org.hatask.internal.codec.format.Shapes;
import org.hatask.internal.codec.format.ThrowableAccess;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.codec.format.ValuePosition;
import org.hatask.internal.codec.hibernate.HibernateShapes;
import org.hatask.internal.codec.hooks.HookedShape;
import org.hatask.internal.codec.jdk.JdkContainers;
import org.hatask.internal.codec.jdk.JdkType;
import org.hatask.internal.codec.jdk.JdkTypes;
import org.hatask.internal.codec.jdk.NamedBytes;
import org.hatask.internal.codec.kotlin.KotlinTypes;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.util.ClassUtils;

/**
 * Selects the {@link Shape} for each class, or reports why the class is not serializable. The startup checks, the
 * writer and the reader all use this class, so they apply the same rules. Thread-safe.
 *
 * <p>A {@linkplain ValuePosition position} is a parameter, a result, a field or a container element, with its declared
 * type. A {@linkplain Shape shape} writes and reads the instances of one class.
 */
final class ShapeSelector implements Shapes {

    private static final boolean HAS_HIBERNATE =
            ClassUtils.isPresent("org.hibernate.metamodel.MappingMetamodel", ShapeSelector.class.getClassLoader());

    private final Map<DeclaredType, ValuePosition> positions = new ConcurrentHashMap<>();
    private final @Nullable HibernateShapes hibernate;

    ShapeSelector(ApplicationBeans beans) {
        this.hibernate = HAS_HIBERNATE ? new HibernateShapes(this, beans::ofType) : null;
    }

    /** Returns the shape of an unloaded JPA entity or collection, or null if the type name is that of another value. */
    @Nullable
    Shape unloadedShape(ValuePosition position, String name) throws ValueCodecException {
        if (!name.equals(LazyShape.UNLOADED_ENTITY) && !name.equals(LazyShape.UNLOADED_COLLECTION)) {
            return null;
        }
        if (hibernate == null) {
            throw new ValueCodecException("is an " + name + ", but this node does not have Hibernate; pass a DTO");
        }
        return name.equals(LazyShape.UNLOADED_ENTITY)
                ? hibernate.entityReference(position)
                : hibernate.collection(position);
    }

    @Override
    public ValuePosition position(DeclaredType type) {
        ValuePosition known = positions.get(type);
        return known != null ? known : positions.computeIfAbsent(type, declared -> new ValuePosition(declared, this));
    }

    @Override
    public @Nullable Shape expectedShape(ValuePosition position) throws ValueCodecException {
        Class<?> declared =
                ClassUtils.resolvePrimitiveIfNecessary(position.declared().raw());
        Class<?> implementation =
                JdkClasses.isJdkClass(declared) ? JdkContainers.defaultImplementation(declared) : declared;
        boolean needsTypeName = implementation == Object.class
                || (Modifier.isAbstract(implementation.getModifiers()) && !hasShapeEvenIfAbstract(implementation));
        return needsTypeName ? null : position.shape(implementation);
    }

    /** Returns whether the class has a shape even if the class is declared abstract. */
    private static boolean hasShapeEvenIfAbstract(Class<?> type) {
        return type.isEnum()
                || type.isArray()
                || JdkTypes.of(type) != null
                || JsonNodeShape.findNodeClass(type) == type;
    }

    @Override
    public Shape selectShape(ValuePosition position, Class<?> type) throws ValueCodecException {
        Shape lazy = hibernate == null ? null : hibernate.select(position, type);
        if (lazy != null) {
            return lazy;
        }
        if (NamedBytes.replaces(type)) {
            return position.shape(ByteArrayResource.class);
        }
        if (MyBatisProxies.isProxy(type)) {
            return position.shape(type.getSuperclass());
        }
        if (type.isArray()) {
            return new ArrayShape(type, position(component(position.declared(), type)));
        }
        if (Enum.class.isAssignableFrom(type) && type != Enum.class) {
            // A constant with a body is an instance of an anonymous subclass.
            return type.isEnum() ? new EnumShape(type) : position.shape(type.getSuperclass());
        }
        JdkType known = JdkTypes.of(type);
        if (known != null) {
            return known.key() == type
                    ? known.factory().create(this, position.declared())
                    : position.shape(known.key());
        }
        Class<?> jsonNodeClass = JsonNodeShape.findNodeClass(type);
        if (jsonNodeClass != null) {
            return jsonNodeClass == type ? new JsonNodeShape(jsonNodeClass, this) : position.shape(jsonNodeClass);
        }
        String reason = NonSerializableTypes.findProblem(type);
        if (reason != null) {
            throw new ValueCodecException(reason);
        }
        Shape kotlinShape = KotlinTypes.selectShape(this, position, type);
        if (kotlinShape != null) {
            return kotlinShape;
        }
        Class<?> standardContainer = JdkClasses.standardClass(type);
        if (standardContainer != null
                && (type.isAnonymousClass() || needsCustomSerialization(type))
                && position.accepts(standardContainer)) {
            return position.shape(standardContainer);
        }
        if (needsCustomSerialization(type)) {
            throw new ValueCodecException("is a " + type.getName()
                    + ", which stores its state in transient fields and relies on custom Java serialization"
                    + HookedShape.REMEDY);
        }
        DeclaredType declared = position.declared();
        if (type != declared.raw()) {
            return position.forClass(type).shape(type);
        }
        if (type.isRecord()) {
            return HookedShape.around(new RecordShape(declared, this));
        }
        if (Throwable.class.isAssignableFrom(type)) {
            return new ThrowableShape(declared, this);
        }
        if (ProtobufShape.supports(type)) {
            return new ProtobufShape(declared, this);
        }
        ObjectShape fields = new ObjectShape(declared, this);
        Shape enhanced = hibernate == null ? fields : hibernate.withLazyAttributes(position, fields);
        // Every task allows Kotlin's values, which need no hook. That of Regex would compile outside the decoding
        // budget.
        return enhanced == fields && !KotlinTypes.isValue(type.getName()) ? HookedShape.around(fields) : enhanced;
    }

    @Override
    public Shape textOnlyShape(Class<?> error) {
        return new TextOnlyExceptionShape(error.getName() + TextOnlyExceptionShape.TEXT_ONLY, this);
    }

    private static DeclaredType component(DeclaredType declared, Class<?> array) {
        return declared.raw() == array ? declared.component() : DeclaredType.of(array.getComponentType());
    }

    /** Returns whether the class has state that only its own serialization code can write. */
    private static boolean needsCustomSerialization(Class<?> type) {
        boolean isContainer = JdkClasses.standardClass(type) != null;
        boolean hasSerializationMethod = false;
        boolean hasTransientField = false;
        for (Class<?> each = type; each != null && !JdkClasses.isJdkClass(each); each = each.getSuperclass()) {
            hasSerializationMethod |= ThrowableAccess.mayDeclare(each, "writeReplace")
                    || (isContainer && ThrowableAccess.mayDeclare(each, "writeObject"));
            hasTransientField |= Arrays.stream(each.getDeclaredFields())
                    .map(Field::getModifiers)
                    .anyMatch(modifiers -> Modifier.isTransient(modifiers) && !Modifier.isStatic(modifiers));
        }
        return hasSerializationMethod && hasTransientField;
    }
}
