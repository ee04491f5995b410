package org.hatask.internal.codec;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;

/** Those of the JDK that belong to one enum. Where they are empty, the declared type or another constant tells it. */
@SuppressWarnings({"unchecked", "rawtypes"}) // Which enum it is only the value knows.
final class EnumContainers {

    private EnumContainers() {}

    /** Any constant stands behind the members. */
    static Shape set(Shapes shapes, DeclaredType declared) {
        return new Parts<EnumSet>(
                EnumSet.class.getName(),
                EnumSet.class,
                set -> {
                    Object[] items = Arrays.copyOf(set.toArray(), set.size() + 1);
                    items[set.size()] = (set.isEmpty() ? EnumSet.complementOf(set) : set)
                            .iterator()
                            .next();
                    return items;
                },
                items -> {
                    EnumSet set = EnumSet.noneOf(
                            JdkValues.<Enum>get(items, items.length - 1).getDeclaringClass());
                    Arrays.stream(items, 0, items.length - 1).forEach(item -> set.add((Enum) item));
                    return set;
                },
                shapes.place(declared.argumentOf(Iterable.class, 0)));
    }

    static Shape map(Shapes shapes, DeclaredType declared) {
        Class<?> key = declared.argumentOf(Map.class, 0).raw();
        return new Parts<EnumMap>(
                EnumMap.class.getName(),
                EnumMap.class,
                map -> {
                    if (map.isEmpty() && !key.isEnum()) {
                        throw new NotPortableException("is an empty EnumMap, and nothing tells of which enum");
                    }
                    return JdkContainers.items(map);
                },
                items -> {
                    EnumMap map = new EnumMap(
                            items.length == 0
                                    ? key
                                    : JdkValues.<Enum>get(items, 0).getDeclaringClass());
                    for (int i = 0; i + 1 < items.length; i += 2) {
                        map.put((Enum) JdkValues.get(items, i), items[i + 1]);
                    }
                    return map;
                },
                Container.places(shapes, Container.held(EnumMap.class, declared)));
    }
}
