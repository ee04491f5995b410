package org.hatask.test;

import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import javax.sql.DataSource;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.coordination.memory.MemoryStore;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.link.MemoryPort;
import org.hatask.internal.node.ClusterParts;
import org.hatask.internal.node.Engine;
import org.hatask.internal.supervision.Supervisor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Simulates the process of one incarnation of a test node, from its start to its stop. The other nodes detect a kill immediately, and
 * the application context is closed afterwards on another thread. Thread-safe.
 */
final class NodeProcess {

    private static final Logger log = LoggerFactory.getLogger(NodeProcess.class);

    private final String id;
    private final ConfigurableApplicationContext context;
    private final TaskStoreConnection taskStore;
    private final MemoryStore coordinationStore;
    private final MemoryPort networkPort;
    private final boolean isClient;
    private final Set<CompletableFuture<?>> calls = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<Void> halted = new CompletableFuture<>();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();

    private volatile boolean dead;
    private volatile boolean isolated;

    /** Completes when the node is resumed after a pause. */
    private volatile CompletableFuture<Void> endOfPause = CompletableFuture.completedFuture(null);

    NodeProcess(String id, ConfigurableApplicationContext context, TaskStoreConnection taskStore) {
        this.id = id;
        this.context = context;
        this.taskStore = taskStore;
        this.coordinationStore =
                (MemoryStore) context.getBean(ClusterParts.class).coordination();
        this.networkPort = Objects.requireNonNull(context.getBean(Engine.class).memoryPort());
        this.isClient = context.getBean(Engine.class).tasks().isClient();
    }

    ConfigurableApplicationContext context() {
        return context;
    }

    /** Returns the name of the cluster that the node has joined. */
    String clusterName() {
        return context.getEnvironment().getRequiredProperty("ha.cluster");
    }

    boolean isClient() {
        return isClient;
    }

    boolean isDead() {
        return dead;
    }

    /**
     * Waits until the node has stored its schedules. A schedule that is stored after the clock was moved would start at the new time
     * and miss no run. A client declares no schedules.
     */
    void awaitSchedules() {
        HaTestCluster.awaitUntil(
                "node " + id + " has stored its schedules",
                () -> dead || isClient || context.getBean(TaskManager.class).hasStoredSchedules());
    }

    /** Creates a future for a call from the test. The future fails if this process is killed first. */
    @SuppressWarnings("CollectionUndefinedEquality") // Futures are compared by identity.
    <T extends @Nullable Object> CompletableFuture<T> newCall() {
        CompletableFuture<T> call = new CompletableFuture<>();
        calls.add(call);
        call.whenComplete((value, error) -> calls.remove(call));
        if (isDead()) {
            fail(call);
        }
        return call;
    }

    private void fail(CompletableFuture<?> call) {
        call.completeExceptionally(
                new IllegalStateException("Node " + id + " was stopped or killed before this call finished"));
    }

    /** Returns whether the node is paused or cut off. */
    boolean isIsolated() {
        return isolated;
    }

    void cut() {
        isolated = true;
        taskStore.setCut(true);
        networkPort.cut();
        coordinationStore.disconnect();
    }

    /** Blocks the coordination and link threads before cutting the node off, so that the node does not detect the disconnection. */
    void pause() {
        requireNotPaused();
        CompletableFuture<Void> resumed = new CompletableFuture<>();
        endOfPause = resumed;
        context.getBean(Supervisor.class).stop(); // The supervisor would mistake a long pause for a stalled thread.
        block(coordinationStore.loop(), resumed);
        block(networkPort.reader(), resumed);
        cut();
    }

    private void requireNotPaused() {
        if (!endOfPause.isDone()) {
            throw new IllegalStateException("Node " + id + " is paused: resume or kill it first");
        }
    }

    private static void block(Executor thread, CompletableFuture<Void> resumed) {
        CompletableFuture<Void> blocked = new CompletableFuture<>();
        thread.execute(() -> {
            blocked.complete(null);
            resumed.join();
        });
        blocked.join();
    }

    void resume() {
        isolated = false;
        taskStore.setCut(false);
        coordinationStore.reconnect();
        networkPort.restore();
        if (endOfPause.complete(null)) {
            context.getBean(Supervisor.class).start();
        }
    }

    /** Stops the node gracefully. */
    void stop() {
        requireNotPaused();
        context.stop();
        kill();
    }

    /** Starts an orderly stop on another thread, and returns when the node drains. */
    CompletableFuture<Void> beginStop() {
        requireNotPaused();
        ClusterState cluster = context.getBean(ClusterParts.class).state();
        CompletableFuture<Void> stopped =
                CompletableFuture.runAsync(this::stop, stop -> startDaemon("stop of " + id, stop));
        HaTestCluster.awaitUntil(
                "node " + id + " drains",
                () -> stopped.isDone() || cluster.view().self().state() == NodeState.DRAINING);
        return stopped;
    }

    /** Disconnects the node and starts to close its context. Concurrent callers all return only after the node is disconnected. */
    void kill() {
        synchronized (this) {
            if (dead) {
                return;
            }
            dead = true;
            taskStore.kill();
            // Close the link first. Otherwise the node could still report the loss of its mastership to a caller.
            networkPort.close();
            coordinationStore.disconnect();
        }
        endOfPause.complete(null);
        calls.forEach(this::fail);
        startDaemon("end of " + id, this::close);
    }

    /**
     * Interrupts the tasks, closes the connection pools, and then closes the context. The pools are closed first because some
     * libraries clean up on shutdown, for example by dropping a schema that the other nodes still use.
     */
    private void close() {
        log.info(
                "Node {} was stopped or killed. Closing its application context, which does not affect the other nodes",
                id);
        try {
            if (!context.isActive()) {
                return; // The application has already closed the context.
            }
            context.getBean(Engine.class).executor().close();
            releaseWorker();
            context.getBeansOfType(DataSource.class, false, false).values().forEach(this::closePool);
        } catch (RuntimeException e) {
            log.warn("Could not halt the tasks and connection pools of node {}. Closing its context anyway", id, e);
        } finally {
            halted.complete(null);
            context.close();
            closed.complete(null);
        }
    }

    private void releaseWorker() {
        try {
            taskStore.releaseWorker();
        } catch (RuntimeException e) {
            log.warn(
                    "The lease of node {} could not be released, so its durable tasks restart only after ha.durable.lease: {}",
                    id,
                    e.toString());
        }
    }

    private void closePool(DataSource source) {
        try {
            if (source instanceof AutoCloseable pool) {
                pool.close();
            } else if (source.isWrapperFor(AutoCloseable.class)) {
                source.unwrap(AutoCloseable.class).close();
            }
        } catch (Exception e) {
            log.warn(
                    "Node {} could not close data source {}. Its connections stay open until the context is closed: {}",
                    id,
                    source,
                    e.toString());
        }
    }

    /** Waits after {@link #kill} until the node's tasks are interrupted and its connection pools are closed. */
    void awaitHalted() {
        HaTestCluster.awaitUntil("node " + id + " has closed the connections to its database", halted::isDone);
    }

    /** Waits after {@link #kill} until the application context is closed. */
    void awaitClosed() {
        HaTestCluster.awaitUntil(
                "the context of node " + id + " is closed and its @PreDestroy methods have returned", closed::isDone);
    }

    static void startDaemon(String name, Runnable work) {
        Thread thread = new Thread(work, name);
        thread.setDaemon(true);
        thread.start();
    }
}
