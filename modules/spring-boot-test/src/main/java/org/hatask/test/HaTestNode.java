package org.hatask.test;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.hatask.HaCluster;
import org.hatask.internal.cluster.ClusterState;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;

/** A node of a {@link HaTestCluster}, which can end and start again. Thread-safe. */
public final class HaTestNode {

    /** How long a test waits at the most until somebody has begun what it has called. */
    private static final int START_TIMEOUT_SECONDS = 10;

    private final String id;
    private final HaTestCluster cluster;
    private volatile @Nullable NodeProcess process;

    HaTestNode(String id, HaTestCluster cluster) {
        this.id = id;
        this.cluster = cluster;
    }

    /** Something to do with a bean of a node. */
    @FunctionalInterface
    public interface Work<B, R> {

        /** Does it, and returns what comes of it. */
        @Nullable
        R with(B bean) throws Exception;
    }

    /** Something to do with a bean of a node, of which nothing comes back. */
    @FunctionalInterface
    public interface Action<B> {

        /** Does it. */
        void with(B bean) throws Exception;
    }

    /** Its name, such as {@code n1}. */
    public String id() {
        return id;
    }

    /**
     * Does something with a bean of this node, on a thread of its own: as a request would that comes to this node. Returns when a node has
     * begun with the task that is called, so that the test can end that node in the middle of it; or when the work is done. Work that
     * waits for something else, such as a master or the end of a durable task, is left to itself after ten seconds.
     *
     * @return what comes of it; fails with what the work throws, or when this node is killed before
     */
    public <B, R> CompletableFuture<@Nullable R> call(Class<B> bean, Work<B, R> work) {
        NodeProcess current = requireProcess();
        B target = current.context().getBean(bean);
        CompletableFuture<@Nullable R> result = current.newCall();
        CompletableFuture<Void> begun = new CompletableFuture<>();
        Thread caller = new Thread(
                () -> {
                    cluster.runs().notifyOnStart(begun);
                    try {
                        result.complete(work.with(target));
                    } catch (Throwable e) {
                        result.completeExceptionally(e);
                    }
                },
                "caller on " + id);
        caller.setDaemon(true);
        caller.start();
        CompletableFuture.anyOf(begun, result)
                .exceptionally(error -> null)
                .completeOnTimeout(null, START_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .join();
        return result;
    }

    /** As {@link #call}, for work of which nothing comes back. */
    public <B> CompletableFuture<@Nullable Void> run(Class<B> bean, Action<B> action) {
        return call(bean, target -> {
            action.with(target);
            return null;
        });
    }

    /** A bean of this node. */
    public <B> B bean(Class<B> type) {
        return requireProcess().context().getBean(type);
    }

    /** The application as it runs on this node. */
    public ApplicationContext context() {
        return requireProcess().context();
    }

    /** Whether it leads, by its own knowledge. */
    public boolean isMaster() {
        return isRunning() && bean(HaCluster.class).isMaster();
    }

    /** Whether it was started, and neither stopped nor killed since. */
    public boolean isRunning() {
        NodeProcess current = process;
        return current != null && !current.isDead();
    }

    /** Returns whether the node runs, is reachable, and is not kept out of the cluster because of its declarations. */
    boolean isActive() {
        NodeProcess current = process;
        return current != null
                && !current.isDead()
                && !current.isIsolated()
                && !current.context().getBean(ClusterState.class).isRejected();
    }

    /** Returns the name of the cluster that the node joined at its last start; empty before the first. */
    String clusterName() {
        NodeProcess current = process;
        return current == null ? "" : current.clusterName();
    }

    NodeProcess requireProcess() {
        NodeProcess current = process;
        if (current == null || current.isDead()) {
            throw new IllegalStateException("Node " + id + " does not run: cluster.restart(\"" + id + "\") starts it");
        }
        return current;
    }

    void start(List<String> properties) {
        awaitClosed();
        NodeProcess started = cluster.startProcess(this, properties);
        process = started;
        started.awaitSchedules();
    }

    /** Ends it if it runs. */
    void kill() {
        NodeProcess current = process;
        if (current != null) {
            current.kill();
        }
    }

    void awaitClosed() {
        NodeProcess current = process;
        if (current != null) {
            current.awaitClosed();
        }
    }

    @Override
    public String toString() {
        return id;
    }
}
