package org.hatask.internal.codec;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Stands for an object that cannot be made yet, since it holds something that refers back to it: a record whose list holds what
 * points at the record.
 */
final class Later {

    private final List<Action> waiting = new ArrayList<>();
    private @Nullable Object object;

    /** What is done with the object once it is there. */
    interface Action {
        void accept(Object object) throws IOException;
    }

    /** Does it at once with a value that is there, and not at all with none. */
    static void then(@Nullable Object value, Action action) throws IOException {
        if (value instanceof Later later) {
            later.then(action);
        } else if (value != null) {
            action.accept(value);
        }
    }

    void then(Action action) throws IOException {
        if (object != null) {
            action.accept(object);
        } else {
            waiting.add(action);
        }
    }

    /** Only the first time counts. */
    void complete(Object made) throws IOException {
        if (object != null) {
            return;
        }
        object = made;
        for (Action action : waiting) {
            action.accept(made);
        }
        waiting.clear();
    }

    /** The object, or null as long as there is none. */
    @Nullable
    Object object() {
        return object;
    }
}
