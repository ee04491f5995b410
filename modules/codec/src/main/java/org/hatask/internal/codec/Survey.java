package org.hatask.internal.codec;

import java.lang.reflect.Type;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Walks declared types at any depth. Collects their classes, and the first reason why a value could never be
 * serialized. An instance is used by one thread.
 */
final class Survey {

    private final Shapes shapes;
    private final Set<Place> seen = new HashSet<>();
    private final Set<Class<?>> classes = new HashSet<>();
    private @Nullable NotPortableException problem;

    Survey(Shapes shapes) {
        this.shapes = shapes;
    }

    /** Returns the classes outside the JDK that these types declare, including those that occur only as type arguments. */
    static Set<Class<?>> classes(Shapes shapes, Collection<Type> types) {
        Survey scanner = new Survey(shapes);
        types.forEach(type -> scanner.look("", shapes.position(type)));
        int known;
        do {
            known = scanner.seen.size();
            for (Place position : List.copyOf(scanner.seen)) {
                position.declared().arguments().forEach(argument -> scanner.look("", shapes.position(argument)));
            }
        } while (known < scanner.seen.size());
        return scanner.classes;
    }

    /** Returns the first problem that was found, or null. */
    @Nullable
    NotPortableException problem() {
        return problem;
    }

    /** Scans the type of a position. Error paths start with the given name. */
    void look(String name, Place position) {
        look(position, new Path(null, name));
    }

    private void look(Place position, @Nullable Path path) {
        if (!seen.add(position)) {
            return;
        }
        Class<?> type = position.declared().raw();
        if (!JdkTypes.isOfJdk(type) && !type.isArray()) {
            classes.add(type);
        }
        try {
            Shape shape = position.expected();
            if (shape != null) {
                for (Map.Entry<String, Place> child : shape.held().entrySet()) {
                    look(child.getValue(), new Path(path, child.getKey()));
                }
            } else {
                lookAtWhatMayCome(type, path);
            }
        } catch (NotPortableException e) {
            found(e, path);
        }
    }

    /**
     * Scans a type that implies no shape. Rejects the type only if no instance can be serializable, and scans the
     * subclasses of a sealed type.
     */
    private void lookAtWhatMayCome(Class<?> type, @Nullable Path path) throws NotPortableException {
        String reason = StaysBehind.reasonAsDeclared(type);
        if (reason != null) {
            throw new NotPortableException(reason);
        }
        Class<?>[] permitted = type.getPermittedSubclasses();
        if (permitted != null) {
            for (Class<?> each : permitted) {
                look(shapes.position(each), path);
            }
        }
    }

    private void found(NotPortableException e, @Nullable Path path) {
        if (problem == null) {
            problem = e;
            for (Path each = path; each != null; each = each.outer()) {
                e.in(each.member());
            }
        }
    }

    private record Path(@Nullable Path outer, String member) {}
}
