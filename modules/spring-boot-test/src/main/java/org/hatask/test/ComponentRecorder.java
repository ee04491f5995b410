package org.hatask.test;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.hatask.TaskContext;
import org.hatask.internal.masteronly.ComponentParts;
import org.springframework.context.Lifecycle;

/**
 * Records the starts of {@code @MasterOnly} beans on all nodes, and detects two instances under the same epoch. A process may
 * restart a bean within its epoch, after the bean has stopped. Thread-safe.
 */
final class ComponentRecorder {

    private record Term(String cluster, String bean, String partition, long epoch) {}

    private final Map<Term, Instance> latestByTerm = new ConcurrentHashMap<>();
    private final List<String> violations = new CopyOnWriteArrayList<>();

    /** Creates the observer of one incarnation of a node. */
    ComponentParts observer(String cluster, String node) {
        Object process = new Object();
        return (name, bean) -> List.of(new Instance(cluster, node, process, name));
    }

    void verify() {
        if (!violations.isEmpty()) {
            throw new AssertionError("Two instances of a @MasterOnly bean ran under the same epoch: " + violations);
        }
    }

    /** Starts and stops together with one bean. */
    private final class Instance implements Lifecycle {

        private final String cluster;
        private final String node;
        private final Object process;
        private final String bean;
        private volatile boolean running;

        Instance(String cluster, String node, Object process, String bean) {
            this.cluster = cluster;
            this.node = node;
            this.process = process;
            this.bean = bean;
        }

        @Override
        public void start() {
            TaskContext context = TaskContext.current();
            long epoch = context.epoch().orElse(0);
            running = true;
            Instance other = latestByTerm.put(new Term(cluster, bean, context.partition(), epoch), this);
            if (other != null && (other.process != process || other.running)) {
                violations.add("'" + bean + "' on " + other.node + " and on " + node + " in epoch " + epoch);
            }
        }

        @Override
        public void stop() {
            running = false;
        }

        @Override
        public boolean isRunning() {
            return running;
        }
    }
}
