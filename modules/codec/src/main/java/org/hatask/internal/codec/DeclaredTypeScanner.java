package org.hatask.internal.codec;

import java.lang.reflect.Type;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hatask.internal.codec.format.JdkClasses;
import org.hatask.internal.codec.format.Shape;
import org.hatask.internal.codec.format.Shapes;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.codec.format.ValuePosition;
import org.jspecify.annotations.Nullable;

/**
 * Walks a declared type and the types of its fields and elements, at any depth. The walk finds types that could never
 * be serialized before a task is called, and collects the classes that {@link AllowedClasses} accepts for a signature.
 * An instance is used by one thread.
 *
 * <p>A {@linkplain ValuePosition position} is a parameter, a result, a field or a container element, with its declared
 * type. A {@linkplain Shape shape} writes and reads the instances of one class.
 */
final class DeclaredTypeScanner {

    private final Shapes shapes;
    private final Set<ValuePosition> seenPositions = new HashSet<>();
    private final Set<Class<?>> classes = new HashSet<>();
    private @Nullable ValueCodecException problem;

    /** Whether to scan the Java fields of protobuf's messages, which are read but never written. */
    private final boolean scansMessages;

    private DeclaredTypeScanner(Shapes shapes, boolean scansMessages) {
        this.shapes = shapes;
        this.scansMessages = scansMessages;
    }

    /** Returns the first reason why a value of this type could never be serialized. Its path starts with {@code name}. */
    static @Nullable ValueCodecException findProblem(Shapes shapes, String name, Type type) {
        DeclaredTypeScanner scanner = new DeclaredTypeScanner(shapes, false);
        scanner.scan(shapes.position(type), new MemberPath(null, name));
        return scanner.problem;
    }

    /** Returns the classes outside the JDK that these types declare, including those that occur only as type arguments. */
    static Set<Class<?>> classes(Shapes shapes, Collection<Type> types) {
        Set<Class<?>> classes = allClasses(shapes, types);
        classes.removeIf(JdkClasses::isJdkClass);
        return classes;
    }

    /** Returns the {@link #classes}, and also those of the JDK. */
    static Set<Class<?>> allClasses(Shapes shapes, Collection<Type> types) {
        DeclaredTypeScanner scanner = new DeclaredTypeScanner(shapes, true);
        types.forEach(type -> scanner.scan(shapes.position(type), null));
        // A type argument that no field uses has not been visited yet. Repeat until no new position appears.
        int positionsBefore;
        do {
            positionsBefore = scanner.seenPositions.size();
            for (ValuePosition position : List.copyOf(scanner.seenPositions)) {
                position.declared().arguments().forEach(argument -> scanner.scan(shapes.position(argument), null));
            }
        } while (positionsBefore < scanner.seenPositions.size());
        return scanner.classes;
    }

    private void scan(ValuePosition position, @Nullable MemberPath path) {
        if (!seenPositions.add(position)) {
            return;
        }
        Class<?> type = position.declared().raw();
        if (!type.isArray()) {
            classes.add(type);
        }
        try {
            Shape shape = position.expectedShape();
            if (shape instanceof ProtobufShape && !scansMessages) {
                return;
            }
            if (shape != null) {
                for (Map.Entry<String, ValuePosition> child :
                        shape.childPositions().entrySet()) {
                    scan(child.getValue(), new MemberPath(path, child.getKey()));
                }
            } else {
                scanAbstractType(type, path);
            }
        } catch (ValueCodecException e) {
            recordProblem(e, path);
        }
    }

    /**
     * Scans a type that implies no shape. Rejects the type only if no instance can be serializable, and scans the
     * subclasses of a sealed type.
     */
    private void scanAbstractType(Class<?> type, @Nullable MemberPath path) throws ValueCodecException {
        String reason = NonSerializableTypes.findProblemOfDeclaredType(type);
        if (reason != null) {
            throw new ValueCodecException(reason);
        }
        Class<?>[] permitted = type.getPermittedSubclasses();
        if (permitted != null) {
            for (Class<?> each : permitted) {
                scan(shapes.position(each), path);
            }
        }
    }

    private void recordProblem(ValueCodecException e, @Nullable MemberPath path) {
        if (problem == null) {
            problem = e;
            for (MemberPath each = path; each != null; each = each.outer()) {
                e.prependPath(each.member());
            }
        }
    }

    private record MemberPath(@Nullable MemberPath outer, String member) {}
}
