package org.hatask.internal.jdbc.claim;

import java.util.List;
import java.util.Set;
import org.hatask.internal.jdbc.SqlCallback;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.internal.jdbc.statements.TaskStoreConnections;

/** Lets the tests of the store hold one of the {@link ControlLocks}. */
public final class TestLocks {

    private TestLocks() {}

    public static void hold(TaskStoreConnections connections, String name, SqlCallback<SqlSession, Boolean> work) {
        new ControlLocks(connections).run(List.of(Set.of(name)), (session, locked) -> work.run(session));
    }
}
