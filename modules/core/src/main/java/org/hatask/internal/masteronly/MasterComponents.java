package org.hatask.internal.masteronly;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.Role;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.execute.MasterAdmission;
import org.hatask.internal.masteronly.StandbyStatus.StandbyState;
import org.hatask.internal.supervision.EngineLifecycle;
import org.hatask.internal.supervision.Timeouts;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ApplicationContextEvent;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.Ordered;

/**
 * Runs the {@code @MasterOnly} beans (components) of this node in every topology, with one {@link MastershipRunner} for
 * each mastership that the node holds. Thread-safe; the methods that the election calls do not block. The monitor
 * guards the replacement of a runner.
 */
public final class MasterComponents
        implements MasterAdmission.MasterBeans, EngineLifecycle, ApplicationListener<ApplicationContextEvent>, Ordered {

    /** The pause after a move for load balancing has restarted the components in vain. */
    private static final Duration REBALANCE_PAUSE = Duration.ofMinutes(10);

    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private final ComponentScanner scanner;
    private final ComponentHost host;

    /** The latest runner of each mastership, which may have stopped. */
    private final Map<Partition, MastershipRunner> runners = new ConcurrentHashMap<>();

    private final Map<Partition, Long> noRebalanceUntil = new ConcurrentHashMap<>();

    /** Completes when the application context has started or resumed. New runners wait for this future. */
    private volatile CompletableFuture<Void> ready = new CompletableFuture<>();

    private volatile List<Component> components = List.of();
    private volatile @Nullable Long shutdownDeadline;
    private volatile boolean running;

    public MasterComponents(ComponentScanner scanner, ComponentHost host) {
        this.scanner = scanner;
        this.host = host;
    }

    /**
     * Finds the components. Must be called once, after the singletons have been created and before they are started.
     *
     * @throws InvalidMasterOnlyException if a declaration is invalid
     */
    public void scan() {
        components = scanner.scan().stream()
                .map(definition -> new Component(definition, host))
                .toList();
        if (!components.isEmpty()) {
            host.processor().hideLifecycles(groups().keySet());
        }
    }

    /** Returns the declarations. The list is empty until the singletons have been created. */
    public List<ComponentDefinition> definitions() {
        return components.stream().map(component -> component.definition).toList();
    }

    /** Returns the group of each component, by bean name. */
    public Map<String, String> groups() {
        return definitions().stream().collect(Collectors.toMap(ComponentDefinition::name, ComponentDefinition::group));
    }

    /** Returns the state of every component on this node, in the order of the bean definitions. */
    public List<ComponentStatus> statuses() {
        return components.stream().map(Component::status).toList();
    }

    /** Returns the state of the cold standby, or null if this node has none. */
    public @Nullable StandbyStatus standbyStatus() {
        ColdStandby cold = host.coldStandby();
        return cold == null ? null : cold.status(statuses());
    }

    List<Component> components() {
        return components;
    }

    private Stream<Component> componentsOf(Partition partition) {
        return components.stream()
                .filter(component -> component.definition.partition().equals(partition));
    }

    /** Returns whether the bean is a component whose lifecycle is not started, so that its tasks must wait. */
    @Override
    public boolean isStopped(String beanName) {
        for (Component component : components) {
            if (component.definition.hasLifecycle()
                    && component.definition.name().equals(beanName)) {
                ComponentRun run = component.run();
                return run == null || !run.isStarted();
            }
        }
        return false;
    }

    /**
     * Starts the components of a mastership that this node has gained.
     *
     * @return completes when this node may act as master, which is at once except on a cold standby. Fails if the promotion was rolled back
     */
    public synchronized CompletableFuture<Void> onGained(Partition partition, long epoch) {
        if (componentsOf(partition).findAny().isEmpty()) {
            return enterWithoutRunner(StandbyState.ACTIVE);
        }
        Set<String> taskBeans = scanner.tasks().get().all().stream()
                .filter(task -> task.placement().role() == Role.MASTER
                        && task.placement().group().equals(partition.group()))
                .map(task -> task.signature().beanName())
                .collect(Collectors.toSet());
        MastershipRunner runner = new MastershipRunner(componentsOf(partition).toList(), taskBeans, epoch, host);
        MastershipRunner previous = runners.put(partition, runner);
        runner.launch(partition, previous == null ? DONE : previous.stop(deadline()), ready);
        return runner.promoted;
    }

    /**
     * Stops the components of a mastership at once.
     *
     * @return completes when this node counts as demoted, which is at once except on a cold standby
     */
    public synchronized CompletableFuture<Void> onLost(Partition partition) {
        MastershipRunner runner = runners.get(partition);
        if (runner == null) {
            return enterWithoutRunner(StandbyState.STANDBY);
        }
        CompletableFuture<Void> stopped = runner.abort();
        return host.coldStandby() == null ? DONE : stopped;
    }

    /** Stops the components of the masterships that this node no longer holds, in place of a blocked election. */
    public synchronized void stopWithoutMastership() {
        runners.keySet().stream()
                .filter(partition -> host.mastership().get().heldEpoch(partition) == 0)
                .forEach(this::onLost);
    }

    private CompletableFuture<Void> enterWithoutRunner(StandbyState state) {
        ColdStandby cold = host.coldStandby();
        if (cold != null) {
            cold.enter(state);
        }
        return DONE;
    }

    /**
     * Stops the components for a hand-over, and drains the tasks in between.
     *
     * @return completes with the result of the drain, when the components have stopped
     */
    public CompletableFuture<Boolean> handOver(Partition partition, Supplier<CompletableFuture<Boolean>> drain) {
        MastershipRunner runner = runners.get(partition);
        if (runner == null) {
            return drain.get();
        }
        CompletableFuture<Boolean> drained = runner.stopBeforeDrain(deadline())
                .thenCompose(ready -> runner.isAborted() ? CompletableFuture.completedFuture(false) : drain.get());
        return drained.handle((result, error) -> runner.stop(deadline()))
                .thenCompose(stopped -> stopped)
                .thenCompose(stopped -> drained);
    }

    /** Acts like {@link #handOver}, but starts the components again if the drain gives up, because this node then stays master. */
    public CompletableFuture<Boolean> rebalance(Partition partition, Supplier<CompletableFuture<Boolean>> drain) {
        MastershipRunner runner = runners.get(partition);
        return handOver(partition, drain).whenComplete((drained, error) -> {
            synchronized (this) {
                if (runner != null && !runner.isAborted() && !Boolean.TRUE.equals(drained)) {
                    noRebalanceUntil.put(partition, host.nanoTime().getAsLong() + REBALANCE_PAUSE.toNanos());
                    onGained(partition, runner.epoch);
                }
            }
        });
    }

    /**
     * Stops the components until {@link #resume}. This node keeps its masterships.
     *
     * @return completes when the components have stopped
     */
    public synchronized CompletableFuture<Void> pause() {
        CompletableFuture<Void> stopped = allStopped();
        ready = new CompletableFuture<>();
        runners.forEach((partition, runner) -> {
            if (!runner.stopRequested.isDone()) {
                onGained(partition, runner.epoch);
            }
        });
        return stopped;
    }

    /** Starts the components after a {@link #pause}, and waits for the first attempt, at most for the timeout. */
    public void resume() {
        ready.complete(null);
        awaitAll(runners.values().stream().map(runner -> CompletableFuture.anyOf(runner.attempted, runner.stopped)));
    }

    /** Returns whether a move for load balancing must wait, for example because a scheduled method is running. */
    public boolean isBusy(Partition partition) {
        if (componentsOf(partition).anyMatch(Component::hasFailedRepeatedly)) {
            return false;
        }
        Long until = noRebalanceUntil.get(partition);
        return (until != null && host.nanoTime().getAsLong() - until < 0)
                || componentsOf(partition).map(Component::run).anyMatch(run -> run != null && run.isBusy());
    }

    /** Describes the root cause of a failure for the status. */
    static String describe(Throwable error) {
        Throwable cause = NestedExceptionUtils.getMostSpecificCause(error);
        return cause.getClass().getSimpleName() + (cause.getMessage() == null ? "" : ": " + cause.getMessage());
    }

    /** Returns when running invocations are interrupted. */
    private long deadline() {
        Long shutdown = shutdownDeadline;
        return shutdown != null ? shutdown : host.stopDeadline();
    }

    /** Returns whether this node runs, starts or stops the components of a mastership. */
    boolean isActive(Partition partition) {
        MastershipRunner runner = runners.get(partition);
        return runner != null && !runner.stopped.isDone();
    }

    /** Waits until this node has tried to start each component, at most for the timeout. For a node without a cluster. */
    public void awaitStart() {
        awaitAll(components.stream().map(component -> component.attempted));
    }

    private void awaitAll(Stream<CompletableFuture<?>> starts) {
        CompletableFuture<Void> all = CompletableFuture.allOf(starts.toArray(CompletableFuture[]::new));
        Timeouts.completeAfter(all, null, host.timeout().toNanos()).join();
    }

    @Override
    public void onApplicationEvent(ApplicationContextEvent event) {
        if (event.getApplicationContext() != host.context()) {
            return;
        }
        if (event instanceof ContextRefreshedEvent) {
            ready.complete(null);
        } else if (event instanceof ContextClosedEvent) {
            shutdownDeadline = deadline();
        }
    }

    /** Runs late, so that Spring's scheduling has handled the refresh before a component starts. */
    @Override
    public int getOrder() {
        return LOWEST_PRECEDENCE - 1;
    }

    @Override
    public void start() {
        running = true;
    }

    /** Runs after the node has left the cluster, so components remain only if their hand-over has not finished in time. */
    @Override
    public void stop() {
        running = false;
        runners.keySet().forEach(this::onLost);
    }

    @Override
    public void stop(Runnable callback) {
        stop();
        allStopped().thenRun(callback);
    }

    private CompletableFuture<Void> allStopped() {
        return CompletableFuture.allOf(
                runners.values().stream().map(runner -> runner.stopped).toArray(CompletableFuture[]::new));
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    @Override
    public int getPhase() {
        return DEFAULT_PHASE - 1;
    }
}
