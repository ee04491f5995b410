package org.hatask.internal.codec.jdk;

import java.io.IOException;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import org.hatask.internal.codec.format.DecodingBudget;
import org.hatask.internal.codec.format.JdkClasses;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.ValueCodecException;
import org.jspecify.annotations.Nullable;

/**
 * Fills an instance of a class that extends a JDK collection or map. It calls the method of the JDK and not an override,
 * because the entries have passed the override already. Thread-safe.
 */
public final class InheritedContent {

    private final Class<?> type;
    private final MethodHandle insert;

    public InheritedContent(Class<?> type) throws ValueCodecException {
        this.type = type;
        Class<?> heir = type;
        while (!JdkClasses.isJdkClass(heir.getSuperclass())) {
            heir = heir.getSuperclass();
        }
        try {
            this.insert = findInsert(heir);
        } catch (ReflectiveOperationException e) {
            throw new ValueCodecException("is a " + type.getName() + ", whose module does not open its package", e);
        }
    }

    /** Returns the method in which the other insertions of the JDK's class end. */
    private static MethodHandle findInsert(Class<?> heir) throws ReflectiveOperationException {
        Class<?> base = heir.getSuperclass();
        String name = "add";
        MethodType signature = MethodType.methodType(boolean.class, Object.class);
        if (Map.class.isAssignableFrom(base)) {
            name = "put";
            signature = MethodType.genericMethodType(2);
        } else if (base == CopyOnWriteArrayList.class) {
            name = "addAll";
            signature = MethodType.methodType(boolean.class, Collection.class);
        } else if (base == ArrayDeque.class) {
            name = "addLast";
            signature = signature.changeReturnType(void.class);
        } else if (Queue.class.isAssignableFrom(base) && !List.class.isAssignableFrom(base)) {
            name = Deque.class.isAssignableFrom(base) ? "offerLast" : "offer";
        }
        return MethodHandles.privateLookupIn(heir, MethodHandles.lookup()).findSpecial(base, name, signature, heir);
    }

    /** Adds the items. The container must have its fields, because {@code removeEldestEntry} may use them. */
    void fill(StateReader in, Object container, @Nullable Object[] items) throws IOException {
        boolean isComplete;
        try {
            insertAll(in.budget(), container, items);
            isComplete = hasExactly(container, items);
        } catch (ValueCodecException | Error e) {
            throw e;
        } catch (Throwable e) {
            throw in.typeMismatch(type.getName());
        }
        if (!isComplete) {
            throw new ValueCodecException("is a " + type.getName()
                    + ", which would drop or change entries when it is copied; pass its content in a JDK collection");
        }
    }

    private void insertAll(DecodingBudget budget, Object container, @Nullable Object[] items) throws Throwable {
        if (container instanceof Map) {
            DecodingBudget.KeyCharger keys = budget.keyCharger(container, JdkContainers.keys(items));
            for (int i = 0; i + 1 < items.length; i += 2) {
                keys.add(i / 2);
                insert.invoke(container, items[i], items[i + 1]);
            }
        } else if (container instanceof CopyOnWriteArrayList) {
            // Each single add would copy the list.
            insert.invoke(container, Arrays.asList(items));
        } else {
            DecodingBudget.KeyCharger keys = budget.keyCharger(container, items);
            for (int i = 0; i < items.length; i++) {
                keys.add(i);
                insert.invoke(container, items[i]);
            }
        }
    }

    /** Iterates like the writer, and so through the overrides. */
    private static boolean hasExactly(Object container, @Nullable Object[] items) {
        List<@Nullable Object> found = new ArrayList<>(items.length);
        if (container instanceof Map<?, ?> map) {
            for (Map.Entry<?, ?> entry : map.entrySet()) {
                found.add(entry.getKey());
                found.add(entry.getValue());
            }
        } else {
            for (Object each : (Iterable<?>) container) {
                found.add(each);
            }
        }
        Set<@Nullable Object> expected = Collections.newSetFromMap(new IdentityHashMap<>(items.length));
        expected.addAll(Arrays.asList(items));
        return found.size() == items.length && expected.containsAll(found);
    }
}
