package org.hatask.internal.node;

import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.hatask.MasterOnly;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.supervision.EngineLifecycle;
import org.hatask.internal.supervision.EngineThreads;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.CommandLineRunner;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;

/**
 * Keeps the JVM of a worker alive. A worker is an application without a web server that waits for work, and would
 * otherwise exit after its startup, because all threads of the engine are daemon threads. An application with a runner
 * bean counts as a command-line application, which must be able to exit. {@value #PROPERTY} overrides both rules.
 *
 * <p>The thread also ends when the application is broken, because no liveness probe can restart a process without a
 * port.
 */
public final class WorkerKeepAlive
        implements EngineLifecycle, ApplicationListener<AvailabilityChangeEvent<LivenessState>> {

    private static final Logger log = LoggerFactory.getLogger(WorkerKeepAlive.class);

    private static final String PROPERTY = "spring.main.keep-alive";

    private final ApplicationContext context;
    private final ClusterState cluster;
    private final Supplier<TaskRegistry> tasks;
    private final boolean hasLinksInMemory;

    /** Null while this lifecycle is stopped. */
    private volatile @Nullable CountDownLatch released;

    public WorkerKeepAlive(
            ApplicationContext context, ClusterState cluster, Supplier<TaskRegistry> tasks, boolean hasLinksInMemory) {
        this.context = context;
        this.cluster = cluster;
        this.tasks = tasks;
        this.hasLinksInMemory = hasLinksInMemory;
    }

    @Override
    public void start() {
        CountDownLatch latch = new CountDownLatch(1);
        released = latch;
        Boolean configured = context.getEnvironment().getProperty(PROPERTY, Boolean.class);
        // The servlet context also exists in an external container and in a mock test.
        boolean hasServer = context.getBeanProvider(EmbeddedServer.class).getIfAvailable() != null
                || context.containsBean("servletContext");
        Node self = cluster.view().self();
        if (hasLinksInMemory || !self.acceptsTasks() || configured != null || hasServer) {
            return;
        }
        if (hasBean(ApplicationRunner.class) || hasBean(CommandLineRunner.class) || !waitsForWork()) {
            log.warn(
                    "Node {} has no web server and is treated as a command-line application, so HA Task does not keep"
                            + " the process alive. Until the process exits, it executes tasks of the cluster and may"
                            + " become master. For a worker, set {}=true. For a command that only submits or calls"
                            + " tasks, pass --ha.node.accepts-tasks=false --ha.link.port= --ha.node.id=",
                    self.id(),
                    PROPERTY);
            return;
        }
        log.info(
                "Node {} has no web server and stays alive as a worker. To let the process exit, close the application"
                        + " context or set {}=false",
                self.id(),
                PROPERTY);
        Thread thread = EngineThreads.create("ha-keep-alive", () -> await(latch));
        thread.setDaemon(false);
        thread.start();
    }

    /** Returns whether the application has work that arrives without a link. */
    private boolean waitsForWork() {
        return tasks.get().all().stream()
                        .anyMatch(task -> task.isDurable() || task.schedule().isDeclared())
                || context.getBeanNamesForAnnotation(MasterOnly.class).length > 0;
    }

    private boolean hasBean(Class<?> type) {
        return context.getBeanNamesForType(type, true, false).length > 0;
    }

    private static void await(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void onApplicationEvent(AvailabilityChangeEvent<LivenessState> event) {
        if (event.getState() == LivenessState.BROKEN) {
            stop();
        }
    }

    @Override
    public void stop() {
        CountDownLatch latch = released;
        released = null;
        if (latch != null) {
            latch.countDown();
        }
    }

    @Override
    public boolean isRunning() {
        return released != null;
    }

    /** Starts first and stops last, so that the JVM does not exit during the drain. */
    @Override
    public int getPhase() {
        return Integer.MIN_VALUE;
    }
}
