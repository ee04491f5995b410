package org.hatask.test;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import javax.sql.DataSource;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.coordination.memory.MemoryStore;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.link.MemoryPort;
import org.hatask.internal.supervision.Supervisor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * One start of a node: what would be a process, as far as one JVM allows. What others see of its end they see at once; its context is
 * closed afterwards.
 */
final class NodeProcess {

    private static final Logger log = LoggerFactory.getLogger(NodeProcess.class);

    private final String id;
    private final ConfigurableApplicationContext context;
    private final TaskStoreConnection tasks;
    private final MemoryStore store;
    private final MemoryPort port;
    private final Set<CompletableFuture<?>> calls = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<Void> halted = new CompletableFuture<>();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();

    private volatile boolean dead;
    private volatile boolean isolated;

    /** Completes when it goes on after a pause. */
    private volatile CompletableFuture<Void> paused = CompletableFuture.completedFuture(null);

    NodeProcess(String id, ConfigurableApplicationContext context, TaskStoreConnection tasks) {
        this.id = id;
        this.context = context;
        this.tasks = tasks;
        this.store = context.getBean(MemoryStore.class);
        this.port = context.getBean(MemoryPort.class);
    }

    ConfigurableApplicationContext context() {
        return context;
    }

    /** Returns the name of the cluster that the node has joined. */
    String clusterName() {
        return context.getEnvironment().getRequiredProperty("ha.cluster");
    }

    boolean isDead() {
        return dead;
    }

    /** A schedule that is stored after the clock was moved begins at the new time, and has missed nothing. */
    void awaitSchedules() {
        HaTestCluster.awaitUntil(
                "node " + id + " has stored its schedules",
                () -> dead || context.getBean(TaskManager.class).hasStoredSchedules());
    }

    /** Fails when this process dies before it is completed. */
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
        call.completeExceptionally(new IllegalStateException("Node " + id + " has ended, and this call of it too"));
    }

    /** Whether it is cut off from the others, and knows it or not. */
    boolean isIsolated() {
        return isolated;
    }

    void cut() {
        isolated = true;
        tasks.setCut(true);
        port.cut();
        store.disconnect();
    }

    /** The threads that hear of others stand still first, so that it does not know what it misses. */
    void pause() {
        requireNotPaused();
        CompletableFuture<Void> over = new CompletableFuture<>();
        paused = over;
        context.getBean(Supervisor.class).stop(); // Otherwise it would take a long pause for a stalled loop.
        block(store.loop(), over);
        block(port.reader(), over);
        cut();
    }

    private void requireNotPaused() {
        if (!paused.isDone()) {
            throw new IllegalStateException("Node " + id + " is paused: resume or kill it first");
        }
    }

    private static void block(Executor thread, CompletableFuture<Void> over) {
        CompletableFuture<Void> stands = new CompletableFuture<>();
        thread.execute(() -> {
            stands.complete(null);
            over.join();
        });
        stands.join();
    }

    void resume() {
        isolated = false;
        tasks.setCut(false);
        store.reconnect();
        port.restore();
        if (paused.complete(null)) {
            context.getBean(Supervisor.class).start();
        }
    }

    /** Leaves in order. */
    void stop() {
        requireNotPaused();
        context.stop();
        kill();
    }

    /** Starts an orderly stop on another thread, and returns when the node drains. */
    CompletableFuture<Void> beginStop() {
        requireNotPaused();
        ClusterState cluster = context.getBean(ClusterState.class);
        CompletableFuture<Void> stopped = CompletableFuture.runAsync(this::stop, stop -> {
            Thread thread = new Thread(stop, "stop of " + id);
            thread.setDaemon(true);
            thread.start();
        });
        HaTestCluster.awaitUntil(
                "node " + id + " drains",
                () -> stopped.isDone() || cluster.view().self().state() == NodeState.DRAINING);
        return stopped;
    }

    /** Returns when nobody hears of it any more, also to the second of two who kill it at once. */
    void kill() {
        synchronized (this) {
            if (dead) {
                return;
            }
            dead = true;
            tasks.kill();
            // In this order: else it could still tell a caller that it leads no more.
            port.close();
            store.disconnect();
        }
        paused.complete(null);
        calls.forEach(this::fail);
        Thread end = new Thread(this::close, "end of " + id);
        end.setDaemon(true);
        end.start();
    }

    /**
     * First its tasks are interrupted, whose results nobody gets; then the connections to its database break, which others may use, too: at
     * the end of a context some libraries tidy up what is not theirs alone.
     */
    private void close() {
        log.info("Node {} has ended. Its context is closed now, of which no other node hears", id);
        try {
            if (!context.isActive()) {
                return; // The application has closed it.
            }
            context.getBean(TaskExecutor.class).close();
            releaseWorker();
            context.getBeansOfType(DataSource.class, false, false).values().forEach(this::closePool);
        } catch (RuntimeException e) {
            log.warn("Node {} does not end as it should", id, e);
        } finally {
            halted.complete(null);
            context.close();
            closed.complete(null);
        }
    }

    private void releaseWorker() {
        try {
            tasks.releaseWorker();
        } catch (RuntimeException e) {
            log.warn("The lease of node {} could not be released and has to expire: {}", id, e.toString());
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
            log.warn("Node {} keeps the connections of {} until its context is closed: {}", id, source, e.toString());
        }
    }

    /** After {@link #kill}: until its tasks are interrupted and its database is out of reach. */
    void awaitHalted() {
        HaTestCluster.awaitUntil("node " + id + " has closed the connections to its database", halted::isDone);
    }

    /** After {@link #kill}. */
    void awaitClosed() {
        HaTestCluster.awaitUntil("the context of node " + id + " is closed, with all its @PreDestroy", closed::isDone);
    }
}
