package org.hatask.test;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.hatask.HaCluster;
import org.hatask.internal.node.ClusterParts;
import org.hatask.internal.supervision.Timeouts;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;

/**
 * Represents one node of a {@link HaTestCluster}. The instance stays the same when the node is restarted. Methods that access the
 * node's beans throw {@link IllegalStateException} if the node is not running. Thread-safe.
 */
public final class HaTestNode {

    /** The maximum time for which {@link #call} waits until the called task starts. */
    private static final int START_TIMEOUT_SECONDS = 10;

    private final String id;
    private final HaTestCluster cluster;
    private volatile @Nullable NodeProcess process;

    HaTestNode(String id, HaTestCluster cluster) {
        this.id = id;
        this.cluster = cluster;
    }

    /** Uses a bean of a node and returns a result. */
    @FunctionalInterface
    public interface Work<B, R> {

        /** Uses the bean and returns the result, which may be null. */
        @Nullable
        R with(B bean) throws Exception;
    }

    /** Uses a bean of a node and returns no result. */
    @FunctionalInterface
    public interface Action<B> {

        /** Uses the bean. */
        void with(B bean) throws Exception;
    }

    /** Returns the id of the node, for example {@code n1}. */
    public String id() {
        return id;
    }

    /**
     * Calls a bean of this node on a new thread, like an incoming request. Returns as soon as a node has started the task that the work
     * calls directly, so that the test can kill that node during the task. Also returns when the work has finished, or after ten
     * seconds, for example if the work waits for a master. The start of a durable task is not detected, because the call only stores
     * that task.
     *
     * @return a future for the result, which fails if the work throws, or if this node is killed first
     */
    public <B, R> CompletableFuture<@Nullable R> call(Class<B> bean, Work<B, R> work) {
        NodeProcess current = requireProcess();
        B target = current.context().getBean(bean);
        CompletableFuture<@Nullable R> result = current.newCall();
        CompletableFuture<Void> started = new CompletableFuture<>();
        Runnable caller = () -> {
            try {
                result.complete(work.with(target));
            } catch (Throwable e) {
                result.completeExceptionally(e);
            }
        };
        NodeProcess.startDaemon("caller on " + id, () -> cluster.runs().notifyOnStart(started, caller));
        CompletableFuture<?> underWay = CompletableFuture.anyOf(started, result).exceptionally(_ -> null);
        Timeouts.completeAfter(underWay, null, TimeUnit.SECONDS.toNanos(START_TIMEOUT_SECONDS))
                .join();
        return result;
    }

    /** Behaves like {@link #call}, for work without a result. */
    public <B> CompletableFuture<@Nullable Void> run(Class<B> bean, Action<B> action) {
        return call(bean, target -> {
            action.with(target);
            return null;
        });
    }

    /** Returns this node's bean of the given type. */
    public <B> B bean(Class<B> type) {
        return requireProcess().context().getBean(type);
    }

    /** Returns the application context of this node. */
    public ApplicationContext context() {
        return requireProcess().context();
    }

    /** Returns whether this node is running and its {@link HaCluster#isMaster()} is true. */
    public boolean isMaster() {
        return isRunning() && bean(HaCluster.class).isMaster();
    }

    /** Returns whether this node was started and has not been stopped or killed since. A paused or cut-off node counts as running. */
    public boolean isRunning() {
        NodeProcess current = process;
        return current != null && !current.isDead();
    }

    /**
     * Returns whether the node runs, is neither paused nor cut off, and was not rejected because its task declarations conflict with
     * the cluster's.
     */
    boolean isActive() {
        NodeProcess current = process;
        return current != null
                && !current.isDead()
                && !current.isIsolated()
                && !current.context().getBean(ClusterParts.class).state().isRejected();
    }

    /** Returns whether the node was a client at its last start. */
    boolean isClient() {
        NodeProcess current = process;
        return current != null && current.isClient();
    }

    /** Returns the name of the cluster that the node joined at its last start; empty before the first start. */
    String clusterName() {
        NodeProcess current = process;
        return current == null ? "" : current.clusterName();
    }

    NodeProcess requireProcess() {
        NodeProcess current = process;
        if (current == null || current.isDead()) {
            throw new IllegalStateException(
                    "Node " + id + " is not running. Start it with cluster.restart(\"" + id + "\").");
        }
        return current;
    }

    void start(List<String> properties) {
        awaitClosed();
        NodeProcess started = cluster.startProcess(this, properties);
        process = started;
        started.awaitSchedules();
    }

    /** Kills the node if it is running. */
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
