package org.hatask.internal.masteronly;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.hatask.HaException;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.masteronly.StandbyStatus.StandbyState;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.supervision.Timeouts;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;

/**
 * Runs the components of one mastership for one period as master, on a thread of its own, so that a slow component
 * delays neither the coordination nor other groups. The thread starts the components, restarts those that fail, and
 * stops them in two phases:
 *
 * <ol>
 *   <li>Before the {@code MASTER} tasks are drained, all schedules and listeners stop, and so do the components that no
 *       task uses. Such a component may call tasks, and a call after the drain would wait for the next master.
 *   <li>After the drain, the remaining components stop.
 * </ol>
 *
 * <p>With cold standby, the thread also creates and destroys the components, and gives up if one of them fails in the promotion.
 *
 * <p>Other threads request the stop through futures. The monitor guards {@link #currentAction}.
 */
final class MastershipRunner {

    private static final Logger log = LoggerFactory.getLogger(MastershipRunner.class);

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(250);

    final long epoch;

    /** Completes when this node may act as master. Fails after the rollback of a promotion. Only a cold standby has to wait. */
    final CompletableFuture<Void> promoted = new CompletableFuture<>();

    /** Completes after the first attempt to start all components. */
    final CompletableFuture<Void> attempted = new CompletableFuture<>();

    final CompletableFuture<Void> stopped = new CompletableFuture<>();

    private final List<Component> components;
    private final Set<String> taskBeans;
    private final ComponentHost host;

    /** Completes with the time at which running invocations are interrupted. */
    final CompletableFuture<Long> stopRequested = new CompletableFuture<>();

    private final CompletableFuture<Void> readyForDrain = new CompletableFuture<>();
    private final CompletableFuture<Void> drained = new CompletableFuture<>();
    private final CompletableFuture<Void> lost = new CompletableFuture<>();

    /** The names of the beans that depend on each component, also indirectly. */
    private final Map<Component, Set<String>> dependents = new HashMap<>();

    private final Set<Component> startOrder = new LinkedHashSet<>();
    private @Nullable RunningAction currentAction;
    private @Nullable HaException promotionFailure;

    /** A start or a check of a component, which a stop or the start timeout interrupts. */
    private record RunningAction(Component component, Thread thread) {

        void interrupt() {
            // An action that ignores the interrupt also keeps the other components from starting and stopping.
            component.setStopping(true);
            thread.interrupt();
        }
    }

    /** @param taskBeans the names of the beans with {@code MASTER} tasks of this mastership */
    MastershipRunner(List<Component> components, Set<String> taskBeans, long epoch, ComponentHost host) {
        this.components = components;
        this.taskBeans = taskBeans;
        this.epoch = epoch;
        this.host = host;
    }

    /**
     * Starts the thread.
     *
     * @param previous completes when the previous runner of this mastership has stopped
     * @param ready completes when the application has started its other beans
     */
    void launch(Partition partition, CompletableFuture<?> previous, CompletableFuture<?> ready) {
        ColdStandby cold = host.coldStandby();
        if (cold == null) {
            promoted.complete(null);
        }
        Thread thread =
                EngineThreads.create("ha-component-" + (partition.isCluster() ? "cluster" : partition.group()), () -> {
                    previous.join();
                    CompletableFuture.anyOf(ready, stopRequested).join();
                    run(cold);
                });
        thread.setContextClassLoader(host.context().getClassLoader());
        thread.start();
        stopRequested.thenRun(() -> LockSupport.unpark(thread));
    }

    private void run(@Nullable ColdStandby cold) {
        try {
            if (cold != null && !stopRequested.isDone()) {
                promote(cold);
            }
            while (!stopRequested.isDone()) {
                startDue();
                components.forEach(component -> component.attempted.complete(null));
                attempted.complete(null);
                pause();
                startOrder.forEach(component -> attempt(component, component::check));
                startOrder.forEach(Component::finishFailure);
            }
        } finally {
            if (cold == null) {
                stopAll();
            } else {
                cold.enter(StandbyState.STOPPING);
                stopAll();
                destroyAll(cold);
            }
            if (!promoted.isDone()) {
                promoted.completeExceptionally(
                        promotionFailure != null
                                ? promotionFailure
                                : new CancellationException("The mastership has ended"));
            }
            stopped.complete(null);
        }
    }

    /** Creates and starts all components. A failure requests the stop, which skips the remaining actions. */
    private void promote(ColdStandby cold) {
        log.info("Promotion to primary in epoch {}: starting {} @MasterOnly beans", epoch, components.size());
        cold.enter(StandbyState.STARTING);
        components.forEach(component -> attempt(component, () -> host.instance(component.definition.name())));
        for (Component component : created(cold)) {
            if (cold.existing(component.definition.name()) instanceof SmartInitializingSingleton bean) {
                attempt(component, bean::afterSingletonsInstantiated);
            }
        }
        startDue();
        if (!stopRequested.isDone()) {
            cold.enter(StandbyState.ACTIVE);
            promoted.complete(null);
        }
    }

    private List<Component> created(ColdStandby cold) {
        return cold.creationOrder().stream()
                .flatMap(name -> components.stream()
                        .filter(component -> component.definition.name().equals(name)))
                .toList();
    }

    private void destroyAll(ColdStandby cold) {
        List<Component> newestFirst = new ArrayList<>(created(cold));
        Collections.reverse(newestFirst);
        for (Component component : newestFirst) {
            component.setStopping(true);
            cold.destroy(component.definition.name());
            component.setStopping(false);
        }
        if (promotionFailure == null) {
            cold.enter(StandbyState.STANDBY);
        } else {
            cold.fail(promotionFailure.getMessage());
        }
    }

    /** Starts the components that are due: first their lifecycles, and then their parts and schedules. */
    private void startDue() {
        if (startOrder.isEmpty() && !stopRequested.isDone()) {
            components.stream()
                    .sorted(Comparator.comparingInt(Component::phase))
                    .toList()
                    .forEach(this::order);
        }
        List<Component> running = new ArrayList<>();
        for (Component component : startOrder) {
            if (component.isDue(epoch)
                    && attempt(component, () -> component.prepare(epoch))
                    && attempt(component, component::start)) {
                running.add(component);
            }
        }
        running.forEach(component -> attempt(component, component::activate));
    }

    /** Adds the component after its dependencies. As in Spring, a dependency takes precedence over the phase. */
    private void order(Component component) {
        if (!dependents.containsKey(component)) {
            dependents.put(component, dependentsOf(component.definition.name(), new HashSet<>()));
            components.stream()
                    .filter(other -> dependentsOf(other.definition.name(), new HashSet<>())
                            .contains(component.definition.name()))
                    .forEach(this::order);
            startOrder.add(component);
        }
    }

    /** Adds the bean and its dependents to the set. */
    private Set<String> dependentsOf(String name, Set<String> found) {
        if (found.add(name)) {
            for (String dependent : host.context().getBeanFactory().getDependentBeans(name)) {
                dependentsOf(ComponentPostProcessor.publicName(dependent), found);
            }
        }
        return found;
    }

    /** Runs an action that a stop or the start timeout interrupts, and returns whether the action has succeeded. */
    private boolean attempt(Component component, Runnable action) {
        RunningAction running = new RunningAction(component, Thread.currentThread());
        synchronized (this) {
            if (stopRequested.isDone()) {
                return false;
            }
            currentAction = running;
        }
        CompletableFuture<Boolean> overdue = new CompletableFuture<>();
        CompletableFuture<Throwable> timeout = overdue.thenApply(late -> late ? interruptOverdue(running) : null);
        if (promoted.isDone()) { // The promotion of a cold standby may take as long as the startup of an application.
            Timeouts.completeAfter(overdue, true, host.startTimeout().toNanos());
        }
        Throwable failure = null;
        try {
            action.run();
        } catch (Throwable e) { // An Error too, such as a missing class.
            failure = e;
        }
        if (!overdue.complete(false)) {
            failure = timeout.join();
        }
        synchronized (this) {
            currentAction = null;
            component.setStopping(false);
        }
        Thread.interrupted(); // An interrupt that was meant for a start must not shorten a stop.
        if (failure != null && !stopRequested.isDone()) {
            onFailure(component, failure);
        }
        return failure == null;
    }

    private void onFailure(Component component, Throwable failure) {
        ColdStandby cold = host.coldStandby();
        if (cold == null || promoted.isDone()) {
            component.fail(failure, lost);
        } else {
            String bean = Objects.requireNonNullElse(cold.currentBean(), component.definition.name());
            promotionFailure = new HaException(
                    "Bean '" + bean + "' failed to start: " + MasterComponents.describe(failure), failure);
            stop(host.stopDeadline());
        }
    }

    /** Interrupts an action, and returns a failure with the stack trace of the blocked call. The action waits for the result. */
    private synchronized Throwable interruptOverdue(RunningAction action) {
        Throwable failure = new TimeoutException("start() or isRunning() has not returned within "
                + Durations.format(host.startTimeout()) + " (ha.master-only.start-timeout)");
        failure.setStackTrace(action.thread().getStackTrace());
        action.interrupt();
        return failure;
    }

    private static void pause() {
        Thread.interrupted(); // A bean may have left the flag set, which would end every pause at once.
        LockSupport.parkNanos(CHECK_INTERVAL.toNanos());
    }

    /** Stops the components in order. A component that keeps running does not keep the later ones from stopping. */
    private static void stopEach(List<Component> stopOrder, BooleanSupplier keepWaiting) {
        List<Component> remaining = stopOrder;
        while (true) {
            remaining =
                    remaining.stream().filter(component -> !component.tryStop()).toList();
            if (remaining.isEmpty() || !keepWaiting.getAsBoolean()) {
                return;
            }
            pause();
        }
    }

    private void stopAll() {
        List<Component> stopOrder = new ArrayList<>(startOrder);
        Collections.reverse(stopOrder);
        long deadline = stopRequested.getNow(host.nanoTime().getAsLong());
        components.stream().map(Component::run).filter(Objects::nonNull).forEach(ComponentRun::close);
        stopOrder.forEach(component ->
                component.quiesce(Duration.ofNanos(deadline - host.nanoTime().getAsLong()), lost));
        List<Component> withoutTasks = stopOrder.stream()
                .filter(component -> Collections.disjoint(dependents.getOrDefault(component, Set.of()), taskBeans))
                .toList();
        stopEach(withoutTasks, () -> !drained.isDone());
        readyForDrain.complete(null);
        drained.join();
        stopEach(stopOrder, () -> true);
        components.forEach(Component::standBy);
    }

    /**
     * Requests the first phase of the stop.
     *
     * @param deadlineNanos when the running invocations are interrupted
     * @return completes when the tasks may be drained
     */
    synchronized CompletableFuture<Void> stopBeforeDrain(long deadlineNanos) {
        if (stopRequested.complete(deadlineNanos) && currentAction != null) {
            currentAction.interrupt();
        }
        return readyForDrain;
    }

    /** Requests both phases of the stop, and returns {@link #stopped}. */
    CompletableFuture<Void> stop(long deadlineNanos) {
        stopBeforeDrain(deadlineNanos);
        drained.complete(null);
        return stopped;
    }

    /** Rejects all further writes, interrupts the invocations, and stops the components without waiting for tasks. */
    CompletableFuture<Void> abort() {
        lost.complete(null);
        stop(host.nanoTime().getAsLong());
        for (Component component : components) {
            ComponentRun run = component.run();
            if (run != null) {
                run.end();
            }
        }
        return stopped;
    }

    boolean isAborted() {
        return lost.isDone();
    }
}
