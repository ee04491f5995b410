package org.hatask.internal.masteronly;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.StaleEpochException;
import org.hatask.TaskContext;
import org.hatask.TaskStep;
import org.hatask.internal.cluster.FenceFloors;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.execute.RunningAttempts;
import org.hatask.internal.execute.StopCallbacks;
import org.jspecify.annotations.NonNull;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/**
 * One run of a component, from a start to the next stop, and the context that the component's threads see. Tracks the
 * <em>invocations</em>, which are the running calls of scheduled methods and event listeners. The monitor guards the
 * invocations.
 */
final class ComponentRun implements TaskContext, FenceFloors.FloorProvider {

    private enum RunPhase {
        STARTING,
        /** Admits invocations. */
        OPEN,
        /** Admits no invocations, but may still write. */
        CLOSED,
        ENDED
    }

    private final ComponentDefinition definition;
    private final long epoch;
    private final int number;
    private final String nodeId;
    private final Mastership mastership;

    /** Has one entry for each invocation, so a thread with nested invocations appears several times. */
    private final List<Thread> invocations = new ArrayList<>();

    private final Set<Thread> interrupted = new HashSet<>();
    private final Map<Method, String> failuresByMethod = new ConcurrentHashMap<>();
    private final CompletableFuture<Void> idle = new CompletableFuture<>();
    private final StopCallbacks stopCallbacks = new StopCallbacks();
    private volatile RunPhase phase = RunPhase.STARTING;

    ComponentRun(ComponentDefinition definition, long epoch, int number, String nodeId, Mastership mastership) {
        this.definition = definition;
        this.epoch = epoch;
        this.number = number;
        this.nodeId = nodeId;
        this.mastership = mastership;
    }

    /** Returns the run that is registering the scheduled methods of this bean on the current thread, or null. */
    static @Nullable ComponentRun scheduling(Object bean) {
        return DeferredSchedules.isStarting(bean) && TaskContext.current() instanceof ComponentRun run ? run : null;
    }

    /** Calls a scheduled method or a listener with this context. Does nothing and returns null unless the run is open. */
    @Nullable
    Object invoke(Callable<@Nullable Object> invocation) {
        Thread thread = Thread.currentThread();
        TaskContext publisher = TaskContext.find().orElse(null);
        boolean publisherWasRunning = publisher != null && !publisher.isCancelled();
        synchronized (this) {
            if (phase != RunPhase.OPEN || !isHeld()) {
                return null;
            }
            invocations.add(thread);
        }
        try {
            return call(invocation);
        } finally {
            boolean clearsFlag;
            synchronized (this) {
                invocations.remove(thread);
                clearsFlag = !invocations.contains(thread) && interrupted.remove(thread);
                if (clearsFlag) {
                    Thread.interrupted(); // The thread belongs to the application, and continues with other work.
                }
                completeIfIdle();
            }
            // The task or the bean that has published the event shares the flag, and may have been stopped too.
            // A publisher that was stopped before the listener may have cleared the flag itself, to clean up.
            if (clearsFlag || publisherWasRunning) {
                if (publisher instanceof ComponentRun run) {
                    run.restoreInterrupt(thread, clearsFlag);
                } else {
                    RunningAttempts.restoreInterrupt();
                }
            }
        }
    }

    /**
     * Sets the flag again after a listener, if this run has been stopped. Only the interrupts of invocations are
     * recorded. In {@code start()} and on the bean's own threads, a cleared flag counts as meant for this run.
     */
    private synchronized void restoreInterrupt(Thread thread, boolean wasCleared) {
        if (invocations.contains(thread) ? interrupted.contains(thread) : (wasCleared && isCancelled())) {
            thread.interrupt();
        }
    }

    /** Calls a scheduled method like {@link #invoke}, and records the outcome for {@link #describeScheduledFailure}. */
    void invokeScheduled(Method method, Runnable firing) {
        invoke(() -> {
            try {
                firing.run();
            } catch (RuntimeException | Error e) {
                // The bean is not restarted, because the cause is usually another system.
                failuresByMethod.put(method, MasterComponents.describe(e));
                throw e;
            }
            failuresByMethod.remove(method);
            return null;
        });
    }

    /** Describes a scheduled method whose last call has thrown, or returns null if there is none. */
    @Nullable
    String describeScheduledFailure() {
        return failuresByMethod.entrySet().stream()
                .map(failed -> "the last call of " + failed.getKey().getName() + "() has thrown " + failed.getValue())
                .min(Comparator.naturalOrder())
                .orElse(null);
    }

    /** Calls a method of the bean with this context. */
    @Nullable
    Object call(Callable<@Nullable Object> work) {
        try {
            return TaskContext.callWith(this, work);
        } catch (Exception e) {
            ReflectionUtils.rethrowRuntimeException(e);
            return null;
        }
    }

    /** Runs a lifecycle method with this context. */
    void run(Runnable work) {
        call(() -> {
            work.run();
            return null;
        });
    }

    synchronized void open() {
        if (phase == RunPhase.STARTING) {
            phase = RunPhase.OPEN;
        }
    }

    /** Admits no more invocations. The future completes when the running invocations have finished. */
    synchronized CompletableFuture<Void> close() {
        if (phase != RunPhase.ENDED) {
            phase = RunPhase.CLOSED;
        }
        completeIfIdle();
        return idle.copy();
    }

    private void completeIfIdle() {
        if (invocations.isEmpty() && phase.compareTo(RunPhase.CLOSED) >= 0) {
            idle.complete(null);
        }
    }

    synchronized void interrupt() {
        stopCallbacks.stop();
        invocations.stream().filter(interrupted::add).forEach(Thread::interrupt);
    }

    /** Interrupts the invocations, and rejects all later writes. */
    synchronized void end() {
        phase = RunPhase.ENDED;
        interrupt();
    }

    synchronized boolean isBusy() {
        return !invocations.isEmpty();
    }

    /** Returns whether the bean has been started and has not been stopped yet. */
    boolean isStarted() {
        RunPhase current = phase;
        return current == RunPhase.OPEN || current == RunPhase.CLOSED;
    }

    private boolean isHeld() {
        return mastership.isHeld(definition.partition(), epoch);
    }

    @Override
    public String task() {
        return definition.name();
    }

    @Override
    public String taskId() {
        return definition.name() + "-" + epoch;
    }

    @Override
    public int attempt() {
        return number;
    }

    @Override
    public OptionalLong epoch() {
        return OptionalLong.of(epoch);
    }

    @Override
    public String partition() {
        Partition partition = definition.partition();
        return partition.isCluster() ? "" : partition.toString();
    }

    @Override
    public boolean isMasterOnly() {
        return true;
    }

    @Override
    public Duration remaining() {
        return Duration.ofDays(366);
    }

    @Override
    public String callerNode() {
        return nodeId;
    }

    @Override
    public boolean isCancelled() {
        return phase.compareTo(RunPhase.CLOSED) >= 0 || !isHeld();
    }

    @Override
    public Registration closeOnStop(AutoCloseable resource) {
        return stopCallbacks.register(this, resource);
    }

    @Override
    public <T extends @Nullable Object> T step(String name, Class<@NonNull T> type, TaskStep<T> step) {
        throw new IllegalStateException("Step '" + name + "' is not run, because " + task()
                + " is a @MasterOnly bean. Move the steps into a task with @HaTask(delivery = DURABLE).");
    }

    @Override
    public void checkMaster() {
        if (phase == RunPhase.ENDED || !isHeld()) {
            throw new StaleEpochException(
                    "This thread works for the @MasterOnly bean '" + definition.name()
                            + "' as started in epoch " + epoch
                            + ", but the bean has been stopped since, or this node has lost the"
                            + " mastership. The thread must stop. Call TaskContext.wrap in each start(), and end the work in stop()");
        }
    }

    @Override
    public FenceFloors fenceFloors() {
        return mastership.fenceFloors();
    }
}
