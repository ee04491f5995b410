package org.hatask.sample.cluster;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.support.Polling;

/**
 * Selects nodes like an external load balancer: an unreachable node is removed until its health is UP again. Thread-safe; one
 * thread checks the health.
 */
final class Rotation implements AutoCloseable {

    /** The id and address of a node. */
    record Target(String id, URI uri) {}

    private final List<Target> targets;
    private final Set<String> removed = ConcurrentHashMap.newKeySet();
    private final DeskClient client = new DeskClient(Duration.ofSeconds(2));
    private final Thread health = new Thread(this::checkHealth, "rotation");

    Rotation(List<Target> targets) {
        this.targets = List.copyOf(targets);
        health.setDaemon(true);
        health.start();
    }

    /** Returns the node with this index, or the next one in the rotation. Empty if all nodes are removed. */
    Optional<Target> pick(int home) {
        for (int i = 0; i < targets.size(); i++) {
            Target target = targets.get((home + i) % targets.size());
            if (!removed.contains(target.id())) {
                return Optional.of(target);
            }
        }
        return Optional.empty();
    }

    void remove(Target target) {
        removed.add(target.id());
    }

    boolean contains(String id) {
        return !removed.contains(id);
    }

    @Override
    public void close() {
        health.interrupt();
    }

    private void checkHealth() {
        while (!Thread.currentThread().isInterrupted()) {
            for (Target target : targets) {
                if (removed.contains(target.id()) && client.isHealthy(target.uri())) {
                    removed.remove(target.id());
                }
            }
            Polling.pause(Duration.ofMillis(100));
        }
    }
}
