package org.hatask.internal.jdbc.claim;

import java.util.List;
import java.util.function.Supplier;
import org.hatask.internal.durable.flow.Lane;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;

/** Lets the tests of the store hold the lock of a name or a key. */
public final class TestLocks {

    private TestLocks() {}

    public static void hold(TaskStoreConnections connections, String name, Supplier<Boolean> work) {
        new ControlLocks(connections).run(name, ControlLocks.Scope.NAMES_AND_KEYS, transaction -> work.get());
    }

    /** Locks the first of the keys, which are hashes, as a claim for one task does. */
    public static <T> T holdKey(TaskStoreConnections connections, String name, List<String> keys, Supplier<T> work) {
        return new ControlLocks(connections)
                .run(name, ControlLocks.Scope.KEYS, transaction -> {
                    transaction
                            .keys()
                            .lock(
                                    keys.stream()
                                            .map(key -> new Lane.Id(key, name, 0))
                                            .toList(),
                                    1);
                    return work.get();
                })
                .orElseThrow();
    }
}
