package org.hatask.internal.codec;

import java.lang.reflect.Type;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Walks the declared types at any depth. Collects their classes, and the first reason why a value could never be serialized. */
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
        Survey survey = new Survey(shapes);
        types.forEach(type -> survey.look("", shapes.place(type)));
        int known;
        do {
            known = survey.seen.size();
            for (Place place : List.copyOf(survey.seen)) {
                place.declared().arguments().forEach(argument -> survey.look("", shapes.place(argument)));
            }
        } while (known < survey.seen.size());
        return survey.classes;
    }

    /** The first that was met; null when there is none. */
    @Nullable
    NotPortableException problem() {
        return problem;
    }

    /** @param name by which messages call it */
    void look(String name, Place place) {
        look(place, new Path(null, name));
    }

    private void look(Place place, @Nullable Path path) {
        if (!seen.add(place)) {
            return;
        }
        Class<?> type = place.declared().raw();
        if (!JdkTypes.isOfJdk(type) && !type.isArray()) {
            classes.add(type);
        }
        try {
            Shape shape = place.expected();
            if (shape != null) {
                for (Map.Entry<String, Place> held : shape.held().entrySet()) {
                    look(held.getValue(), new Path(path, held.getKey()));
                }
            } else {
                lookAtWhatMayCome(type, path);
            }
        } catch (NotPortableException e) {
            found(e, path);
        }
    }

    /** Only the value tells more, unless no value can be right. */
    private void lookAtWhatMayCome(Class<?> type, @Nullable Path path) throws NotPortableException {
        String reason = StaysBehind.reasonAsDeclared(type);
        if (reason != null) {
            throw new NotPortableException(reason);
        }
        Class<?>[] permitted = type.getPermittedSubclasses();
        if (permitted != null) {
            for (Class<?> each : permitted) {
                look(shapes.place(each), path);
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
