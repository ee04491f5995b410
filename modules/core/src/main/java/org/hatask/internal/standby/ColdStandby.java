package org.hatask.internal.standby;

import java.time.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.hatask.HaException;
import org.hatask.internal.cluster.MasterDuties;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.component.ComponentStatus;
import org.hatask.internal.component.ComponentStatus.ComponentState;
import org.hatask.internal.component.MasterComponents;
import org.hatask.internal.standby.PrimaryScope.ScopePhase;
import org.hatask.internal.standby.StandbyStatus.StandbyState;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.Lifecycle;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ApplicationContextEvent;
import org.springframework.context.event.ApplicationEventMulticaster;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.support.AbstractApplicationContext;
import org.springframework.core.Ordered;

/**
 * Defers the existence of the {@code @MasterOnly} beans (the <em>marked</em> beans). Creates them when this node becomes
 * the master (<em>promotion</em>), and destroys them when its mastership ends (<em>demotion</em>). In between,
 * {@link MasterComponents} runs the beans as in every other topology.
 *
 * <p>With cold standby, the master is called the <em>primary</em>, and the other nodes are on <em>standby</em>.
 *
 * <p>A promotion creates the beans in dependency order, and then starts them. If a step of a promotion fails, all beans are
 * stopped and destroyed before the failure is reported.
 *
 * <p>Promotion and demotion run on one thread, and the application's shutdown on another. The lock of {@link
 * PrimaryScope} guards all of this work and every change of the status. The shutdown interrupts a promotion.
 */
public final class ColdStandby
        implements MasterDuties, SmartLifecycle, ApplicationListener<ApplicationContextEvent>, Ordered {

    private static final Logger log = LoggerFactory.getLogger(ColdStandby.class);
    private static final Duration SLOW_STEP_THRESHOLD = Duration.ofSeconds(1);
    private static final Set<ComponentState> IN_TRANSITION =
            Set.of(ComponentState.STARTING, ComponentState.STOPPING, ComponentState.STUCK);

    private final ConfigurableApplicationContext context;
    private final PrimaryScope scope;
    private final Duration stopTimeout;
    private final Clock clock;
    private final LongSupplier nanoTime;
    private final MasterComponents components;
    private final Progress progress = new Progress();

    /** Released when the application has started all beans that are not marked. */
    private final CountDownLatch contextRefreshed = new CountDownLatch(1);

    private volatile StandbyStatus status;
    private volatile boolean running;
    private volatile boolean closed;

    /** @param stopTimeout how long a demotion waits for a bean that is being created */
    public ColdStandby(
            ConfigurableApplicationContext context,
            MasterOnlyBeans marked,
            MasterComponents components,
            Duration stopTimeout,
            Clock clock,
            LongSupplier nanoTime) {
        this.context = context;
        this.scope = marked.scope();
        this.stopTimeout = stopTimeout;
        this.clock = clock;
        this.nanoTime = nanoTime;
        this.components = components;
        int total = (int) scope.marked().stream().filter(bean -> !bean.lazy()).count();
        this.status = new StandbyStatus(StandbyState.STANDBY, clock.instant(), 0, total, null, null);
        scope.listener(progress);
    }

    /** Returns the current status. May be called from any thread. */
    public StandbyStatus status() {
        StandbyStatus current = status;
        int started = 0;
        String bean = current.bean();
        for (ComponentStatus component : components.statuses()) {
            Object instance = scope.existing(component.name());
            if (instance != null
                    && (component.state() == ComponentState.RUNNING || !(instance instanceof Lifecycle))
                    && scope.marked().stream()
                            .anyMatch(marked -> marked.name().equals(component.name()) && !marked.lazy())) {
                started++;
            }
            if (bean == null && IN_TRANSITION.contains(component.state())) {
                bean = component.name();
            }
        }
        return current.withProgress(started, bean);
    }

    // ---- promotion

    /**
     * Creates and starts the marked beans.
     *
     * @throws HaException if a bean fails or the application stops meanwhile; all beans are already stopped again
     * @throws InterruptedException if the thread is interrupted before the promotion starts
     */
    @Override
    public void onPromoted(long epoch) throws InterruptedException {
        scope.lock().lockInterruptibly();
        scope.busy().enter();
        try {
            if (scope.phase() == ScopePhase.OPEN) {
                return;
            }
            promote(epoch);
        } finally {
            scope.busy().leave();
            if (closed) {
                Thread.interrupted(); // The shutdown's interrupt may have arrived just after the promotion.
            }
            scope.lock().unlock();
        }
    }

    private void promote(long epoch) {
        long start = nanoTime.getAsLong();
        progress.reset();
        setState(StandbyState.STARTING);
        scope.phase(ScopePhase.OPENING);
        try {
            contextRefreshed.await();
            log.info("Promotion to primary in epoch {}: starting {} @MasterOnly beans", epoch, status.total());
            createAll();
            checkNotInterrupted();
            components.startOrFail(epoch);
            checkNotInterrupted();
        } catch (Throwable e) { // Roll back after an Error too, such as a missing class.
            throw rollBack(e, start);
        }
        scope.phase(ScopePhase.OPEN);
        status = status.withProblem(null);
        setState(StandbyState.ACTIVE);
        log.info(
                "Started {} of {} @MasterOnly beans in {}",
                status().started(),
                status.total(),
                Durations.format(elapsedSince(start)));
    }

    private void createAll() throws InterruptedException {
        for (MarkedBean bean : scope.marked()) {
            if (!bean.lazy()) {
                checkNotInterrupted();
                scope.getOrCreate(bean);
            }
        }
        for (MarkedBean bean : scope.oldestFirst()) {
            if (scope.existing(bean.name()) instanceof SmartInitializingSingleton initializingBean) {
                progress.startStep(bean);
                initializingBean.afterSingletonsInstantiated();
                progress.finishStep(bean);
            }
        }
    }

    private void checkNotInterrupted() throws InterruptedException {
        if (closed || Thread.interrupted()) {
            throw new InterruptedException(closed ? "the application is stopping" : "the promotion was interrupted");
        }
    }

    private HaException rollBack(Throwable error, long start) {
        scope.busy().disableInterrupts();
        String bean = progress.failingBean;
        String reason = closed ? "the application is stopping" : MasterComponents.describe(error);
        String problem = bean != null
                ? "Bean '" + bean + "' failed to start: " + reason
                : error instanceof HaException && !closed
                        ? String.valueOf(error.getMessage())
                        : "Promotion failed: " + reason;
        status = status.withProblem(problem);
        stopAndDestroyAll();
        setState(StandbyState.FAILED);
        log.warn(
                "{}. The promotion was rolled back after {}; this node stays on standby."
                        + " Fix the cause if the promotion was not just interrupted",
                problem,
                Durations.format(elapsedSince(start)));
        return new HaException(problem, error);
    }

    // ---- demotion

    @Override
    public void onDemoted(long epoch) {
        if (scope.phase() == ScopePhase.CLOSED) {
            return; // The node was never promoted, or the promotion was rolled back.
        }
        if (!lockOrInterrupt()) {
            log.warn(
                    "Bean '{}' is still being created after {} and ignores the interrupt; the demotion waits for"
                            + " the bean. If the bean stays blocked, terminate this process",
                    status.bean(),
                    Durations.format(stopTimeout));
            scope.lock().lock();
        }
        try {
            demote("Demotion in epoch " + epoch);
        } finally {
            scope.lock().unlock();
        }
    }

    /**
     * Acquires the scope's lock, and interrupts the holder if necessary. Returns false if the lock was not acquired in
     * time. The holder is a promotion or a thread that creates a lazy bean, and its beans are no longer needed.
     */
    private boolean lockOrInterrupt() {
        try {
            if (scope.lock().tryLock(closed ? 0 : stopTimeout.toNanos(), TimeUnit.NANOSECONDS)) {
                return true;
            }
            scope.busy().interrupt();
            return scope.lock().tryLock(stopTimeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private void demote(String cause) {
        if (scope.phase() != ScopePhase.OPEN) {
            return;
        }
        long start = nanoTime.getAsLong();
        List<MarkedBean> createdBeans = scope.newestFirst();
        log.info("{}: stopping {} @MasterOnly beans", cause, createdBeans.size());
        stopAndDestroyAll();
        setState(StandbyState.STANDBY);
        log.info("Stopped {} @MasterOnly beans in {}", createdBeans.size(), Durations.format(elapsedSince(start)));
    }

    /** Never throws. The failure of a bean is logged, and the remaining beans are still stopped. */
    private void stopAndDestroyAll() {
        setState(StandbyState.STOPPING);
        scope.phase(ScopePhase.CLOSING);
        components.stop(Partition.CLUSTER).join();
        for (MarkedBean bean : scope.newestFirst()) {
            long start = nanoTime.getAsLong();
            progress.destroying(bean);
            scope.destroy(bean);
            Duration took = elapsedSince(start);
            if (took.compareTo(SLOW_STEP_THRESHOLD) > 0) {
                log.info("Bean '{}' took {} to be destroyed", bean.name(), Durations.format(took));
            }
        }
        progress.reset();
        scope.phase(ScopePhase.CLOSED);
    }

    // ---- application lifecycle

    /** Runs before the node joins the cluster, because joining may promote the node. */
    @Override
    public void start() {
        ApplicationEventMulticaster events = context.getBean(
                AbstractApplicationContext.APPLICATION_EVENT_MULTICASTER_BEAN_NAME, ApplicationEventMulticaster.class);
        // The proxy already receives the events. The target bean would otherwise receive each event twice.
        scope.marked().forEach(bean -> events.removeApplicationListenerBean(bean.targetName()));
        closed = false;
        running = true;
    }

    /**
     * Runs after the node has left the cluster. Leaving demotes the node, so beans remain only if that demotion failed.
     */
    @Override
    public void stop() {
        closed = true;
        running = false;
        if (!lockOrInterrupt()) {
            log.error(
                    "Bean '{}' is still being created and cannot be stopped; the shutdown continues without"
                            + " stopping the @MasterOnly beans. Make the creation of this bean respond to interrupts",
                    status.bean());
            return;
        }
        try {
            demote("Application shutdown");
        } finally {
            scope.lock().unlock();
        }
    }

    /** Stops on another thread, so that a bean that does not stop cannot delay the shutdown beyond Spring's timeout. */
    @Override
    public void stop(Runnable callback) {
        Thread thread = EngineThreads.create("ha-standby-stop", () -> {
            try {
                stop();
            } finally {
                callback.run();
            }
        });
        thread.setContextClassLoader(context.getClassLoader());
        thread.start();
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    /**
     * Returns the phase just below that in which the node joins and leaves the cluster, so that this object starts
     * earlier and stops later.
     */
    @Override
    public int getPhase() {
        return SmartLifecycle.DEFAULT_PHASE - 1;
    }

    @Override
    public void onApplicationEvent(ApplicationContextEvent event) {
        if (event.getApplicationContext() != context) {
            return;
        }
        if (event instanceof ContextRefreshedEvent) {
            contextRefreshed.countDown();
        } else if (event instanceof ContextClosedEvent) {
            closed = true;
            if (scope.phase() == ScopePhase.OPENING) {
                scope.busy().interrupt();
            }
        }
    }

    /**
     * Runs last, so that a promotion starts only after other listeners, such as Spring's scheduling, have handled the
     * refresh.
     */
    @Override
    public int getOrder() {
        return LOWEST_PRECEDENCE;
    }

    private void setState(StandbyState state) {
        status = status.withState(state, clock.instant());
    }

    private Duration elapsedSince(long start) {
        return Duration.ofMillis((nanoTime.getAsLong() - start) / 1_000_000);
    }

    /** Tracks which bean is being created or destroyed, and updates the status. Guarded by the scope's lock. */
    private final class Progress implements PrimaryScope.CreationListener {

        private final ArrayDeque<BeanStep> steps = new ArrayDeque<>();

        /** The innermost bean with an unfinished step. After an exception, this is the bean that failed. */
        private @Nullable String failingBean;

        private record BeanStep(String bean, long since) {}

        void reset() {
            steps.clear();
            failingBean = null;
            publish();
        }

        void startStep(MarkedBean bean) {
            steps.addLast(new BeanStep(bean.name(), nanoTime.getAsLong()));
            failingBean = bean.name();
            publish();
        }

        void finishStep(MarkedBean bean) {
            BeanStep step = steps.pollLast();
            failingBean = steps.isEmpty() ? null : steps.getLast().bean();
            if (step != null && elapsedSince(step.since()).compareTo(SLOW_STEP_THRESHOLD) > 0) {
                log.info("Bean '{}' took {} to be created", bean.name(), Durations.format(elapsedSince(step.since())));
            }
            publish();
        }

        private void publish() {
            status = status.withProgress(
                    0, steps.isEmpty() ? null : steps.getLast().bean());
        }

        @Override
        public void creating(MarkedBean bean) {
            startStep(bean);
        }

        @Override
        public void created(MarkedBean bean) {
            finishStep(bean);
        }

        /**
         * Keeps {@link #failingBean} during a promotion, because the exception also passes through the dependent beans.
         */
        @Override
        public void creationFailed(MarkedBean bean) {
            steps.pollLast();
            if (scope.phase() == ScopePhase.OPEN) {
                failingBean = null;
            }
            publish();
        }

        /**
         * Replaces the current step. The steps of a demotion are not nested, and do not change {@link #failingBean}.
         */
        void destroying(MarkedBean bean) {
            steps.clear();
            steps.addLast(new BeanStep(bean.name(), nanoTime.getAsLong()));
            publish();
        }
    }
}
