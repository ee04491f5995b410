package org.hatask.benchmarks.calls;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/** The process groups of the contenders that are measured in the same run. */
final class ProcessGroups implements Iterable<ProcessGroup>, AutoCloseable {

    private final List<ProcessGroup> groups = new ArrayList<>();

    ProcessGroup start(Contenders contender, List<String> javaOptions) throws Exception {
        ProcessGroup group = new ProcessGroup(contender, javaOptions);
        groups.add(group);
        group.start();
        return group;
    }

    @Override
    public Iterator<ProcessGroup> iterator() {
        return groups.iterator();
    }

    @Override
    public void close() throws Exception {
        for (ProcessGroup group : groups) {
            group.close();
        }
    }
}
