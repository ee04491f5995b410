package org.hatask.internal.coordination.store;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Holds the parts that every {@link CoordinationStore} has. The subclass notifies the listeners. Thread-safe. */
public abstract class AbstractCoordinationStore implements CoordinationStore {

    protected final StorePaths paths;
    protected final CoordinationProblems problems;
    protected final List<SessionListener> listeners = new CopyOnWriteArrayList<>();

    protected AbstractCoordinationStore(StorePaths paths, CoordinationProblems problems) {
        this.paths = paths;
        this.problems = problems;
    }

    @Override
    public StorePaths paths() {
        return paths;
    }

    @Override
    public CoordinationProblems problems() {
        return problems;
    }

    @Override
    public void addListener(SessionListener listener) {
        listeners.add(listener);
    }
}
