package org.hatask.internal.tracing;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.hatask.HaException;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.attempt.Trace;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.scheduling.support.DefaultScheduledTaskObservationConvention;
import org.springframework.scheduling.support.ScheduledTaskObservationContext;
import org.springframework.scheduling.support.ScheduledTaskObservationDocumentation;

/**
 * Makes tasks visible in traces by creating Micrometer observations: one for each call of a task, a child for each
 * attempt to execute the call, and a grandchild for the <em>run</em>, which is the execution of the method on another
 * node. A local attempt has no observation for the run; the method runs in the scope of the attempt. Micrometer's
 * propagation connects the observations across nodes, with headers that are sent with the attempt.
 *
 * <p>A durable task has an observation for its submission, whose headers are stored with the task. Each run is a child
 * of that observation.
 *
 * <p>An exception from one of the application's handlers may lose the observation, but never fails the call.
 * Thread-safe.
 */
public final class TaskObservations implements TaskObserver {

    /** The name of the observation of a whole call. */
    public static final String EXECUTION = "ha.execution";

    public static final String ATTEMPT = "ha.attempt";
    public static final String RUN = "ha.run";
    public static final String SUBMISSION = "ha.submission";

    private static final Logger log = LoggerFactory.getLogger(TaskObservations.class);

    private final Supplier<ObservationRegistry> registry;
    private final Supplier<String> ownNodeId;
    private final BeanFactory beans;
    private volatile boolean failureLogged;

    /**
     * @param registry supplies the registry; not called before the first task call, because beans that customize the
     *     registry may depend on HA Task's beans
     * @param ownNodeId supplies the id of this node
     * @param beans supplies the scheduled beans, and the application's own registry for Spring's observation of them
     */
    public TaskObservations(Supplier<ObservationRegistry> registry, Supplier<String> ownNodeId, BeanFactory beans) {
        this.registry = registry;
        this.ownNodeId = ownNodeId;
        this.beans = beans;
    }

    /**
     * Returns whether a meter of this name is derived from these observations. Micrometer creates such meters
     * automatically, but they duplicate the meters that HA Task registers itself.
     */
    public static boolean isMeterOfObservation(String name) {
        String observation = name.endsWith(".active") ? name.substring(0, name.length() - ".active".length()) : name;
        return isOwn(observation);
    }

    /** Returns whether this is the name of one of the four observations of HA Task. */
    static boolean isOwn(@Nullable String name) {
        return EXECUTION.equals(name) || ATTEMPT.equals(name) || RUN.equals(name) || SUBMISSION.equals(name);
    }

    @Override
    public CallObserver callStarted(TaskDefinition task, String taskId) {
        Observation callObservation =
                start(EXECUTION, Observation.Context::new, created -> describe(created, task, taskId, ""));
        return callObservation.isNoop() ? CallObserver.NONE : new ObservedCall(callObservation);
    }

    @Override
    public Trace submitting(String taskName) {
        Map<String, String> headers = new LinkedHashMap<>();
        Observation submission = start(
                SUBMISSION,
                () -> senderContext(headers, Kind.PRODUCER),
                created ->
                        created.contextualName(taskName + " submit").lowCardinalityKeyValue("ha.task.name", taskName));
        // The span only marks the submission, because the insert may wait for the commit of the caller's transaction.
        guarded(submission::stop);
        return Trace.of(headers);
    }

    @Override
    public RunObserver runStarted(Attempt attempt, AttemptOrigin origin) {
        if (attempt.trace() instanceof ObservedAttempt localAttempt) {
            return enter(localAttempt.observation, outcome -> {});
        }
        if (origin == AttemptOrigin.LOCAL) {
            return RunObserver.NONE;
        }
        Kind kind = origin == AttemptOrigin.REMOTE ? Kind.SERVER : Kind.CONSUMER;
        Supplier<Observation.Context> context = () -> receiverContext(attempt.trace(), kind);
        Observation run = start(RUN, context, created -> describeRun(created, attempt, origin));
        return enter(run, outcome -> stop(run, outcome));
    }

    /** Makes the observation that Spring makes of a scheduled method, which is the source of the meter {@code tasks.scheduled.execution}. */
    @Override
    public RunObserver scheduledRunStarted(TaskDefinition task) {
        RunObserver[] entered = {RunObserver.NONE};
        guarded(() -> {
            Object bean = beans.getBean(task.signature().beanName());
            ScheduledTaskObservationContext context = new ScheduledTaskObservationContext(
                    Objects.requireNonNullElse(AopProxyUtils.getSingletonTarget(bean), bean),
                    task.signature().method());
            Observation run = ScheduledTaskObservationDocumentation.TASKS_SCHEDULED_EXECUTION.start(
                    null,
                    new DefaultScheduledTaskObservationConvention(),
                    () -> context,
                    beans.getBean(ObservationRegistry.class));
            entered[0] = enter(run, outcome -> {
                context.setComplete(outcome instanceof Outcome.Succeeded || outcome instanceof Outcome.Snoozed);
                stop(run, errorOf(outcome));
            });
        });
        return entered[0];
    }

    @Override
    public Executor inCurrentTrace(Executor threads) {
        Observation current = registry.get().getCurrentObservation();
        if (current == null) {
            return threads;
        }
        return job -> threads.execute(() -> {
            RunObserver scope = enter(current, outcome -> {});
            try {
                job.run();
            } finally {
                scope.returned();
            }
        });
    }

    private RunObserver enter(Observation observation, Consumer<Outcome> onFinished) {
        return observation.isNoop() ? RunObserver.NONE : new ObservedRun(observation, onFinished);
    }

    /** Keeps the scope of an observation open while the task's method or a callback runs. */
    private final class ObservedRun implements RunObserver {

        private final Consumer<Outcome> onFinished;
        private final Observation.@Nullable Scope outerScope = registry.get().getCurrentObservationScope();
        private Observation.@Nullable Scope scope;

        ObservedRun(Observation observation, Consumer<Outcome> onFinished) {
            this.onFinished = onFinished;
            guarded(() -> scope = observation.openScope());
            if (scope == null) {
                restoreOuterScope();
            }
        }

        @Override
        public void returned() {
            if (scope != null) {
                guarded(scope::close);
                restoreOuterScope();
            }
        }

        /** Restores the scope even if a handler has failed, because the thread is reused. */
        private void restoreOuterScope() {
            registry.get().setCurrentObservationScope(outerScope);
        }

        @Override
        public void finished(Outcome outcome, long tookNanos) {
            onFinished.accept(outcome);
        }
    }

    private final class ObservedCall implements CallObserver {

        private final Observation callObservation;

        ObservedCall(Observation callObservation) {
            this.callObservation = callObservation;
        }

        @Override
        public AttemptObserver attemptStarted(Node node, Attempt attempt, boolean isLocal) {
            Map<String, String> headers = isLocal ? Map.of() : new LinkedHashMap<>();
            Supplier<Observation.Context> context =
                    isLocal ? Observation.Context::new : () -> senderContext(headers, Kind.CLIENT);
            Observation observation = startChild(
                    callObservation, ATTEMPT, context, created -> describeAttempt(created, attempt, node, isLocal));
            return observation.isNoop() ? AttemptObserver.NONE : new ObservedAttempt(observation, headers);
        }

        @Override
        public void finished(CallResult result, @Nullable Throwable error, long tookNanos) {
            stop(callObservation, result, error);
        }
    }

    /**
     * The observation of an attempt. Also serves as the attempt's trace, so that a local run can find the observation.
     */
    private final class ObservedAttempt implements AttemptObserver, Trace {

        private final Observation observation;
        private final Map<String, String> headers;

        ObservedAttempt(Observation observation, Map<String, String> headers) {
            this.observation = observation;
            this.headers = headers;
        }

        @Override
        public Trace trace() {
            return this;
        }

        @Override
        public Map<String, String> headers() {
            return headers;
        }

        @Override
        public void finished(Outcome outcome, long tookNanos) {
            stop(observation, outcome);
        }
    }

    private static SenderContext<Map<String, String>> senderContext(Map<String, String> headers, Kind kind) {
        SenderContext<Map<String, String>> context =
                new SenderContext<>((carrier, name, value) -> headers.put(name, value), kind);
        context.setCarrier(headers);
        return context;
    }

    private static ReceiverContext<Map<String, String>> receiverContext(Trace trace, Kind kind) {
        ReceiverContext<Map<String, String>> context =
                new ReceiverContext<>((carrier, name) -> carrier.get(name), kind);
        context.setCarrier(trace.headers());
        return context;
    }

    private static void describe(Observation observation, TaskDefinition task, String taskId, String nameSuffix) {
        observation
                .contextualName(task.name() + nameSuffix)
                .lowCardinalityKeyValue("ha.task.name", task.name())
                .lowCardinalityKeyValue("ha.task.role", lower(task.placement().role()))
                .highCardinalityKeyValue("ha.task.id", taskId);
    }

    private static void describe(Observation observation, Attempt attempt, String nameSuffix) {
        describe(observation, attempt.task(), attempt.taskId(), nameSuffix);
        observation.highCardinalityKeyValue("ha.task.attempt", Integer.toString(attempt.number()));
        if (attempt.epoch() != 0) {
            observation.highCardinalityKeyValue("ha.epoch", Long.toString(attempt.epoch()));
        }
    }

    private static void describeAttempt(Observation observation, Attempt attempt, Node node, boolean isLocal) {
        describe(observation, attempt, " attempt");
        observation
                .lowCardinalityKeyValue("ha.where", isLocal ? "local" : "remote")
                .highCardinalityKeyValue("ha.node", node.id());
    }

    private void describeRun(Observation observation, Attempt attempt, AttemptOrigin origin) {
        describe(observation, attempt, " run");
        observation
                .lowCardinalityKeyValue("ha.origin", lower(origin))
                .highCardinalityKeyValue("ha.node", ownNodeId.get())
                .highCardinalityKeyValue("ha.caller", attempt.callerNode());
    }

    private static String lower(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }

    // --- calls that run the application's handlers, which may throw

    private Observation start(String name, Supplier<Observation.Context> context, Consumer<Observation> description) {
        Observation[] started = {Observation.NOOP};
        guarded(() -> {
            Observation created = Observation.createNotStarted(name, context, registry.get());
            if (!created.isNoop()) {
                description.accept(created);
                started[0] = created.start();
            }
        });
        return started[0];
    }

    /**
     * Starts the observation inside the parent's scope, because tracers use the thread's current span as the parent.
     */
    private Observation startChild(
            Observation parent, String name, Supplier<Observation.Context> context, Consumer<Observation> description) {
        Observation[] started = {Observation.NOOP};
        Observation.Scope outerScope = registry.get().getCurrentObservationScope();
        guarded(() -> {
            try (Observation.Scope scope = parent.openScope()) {
                started[0] = start(name, context, description);
            }
        });
        registry.get().setCurrentObservationScope(outerScope);
        return started[0];
    }

    private static @Nullable Throwable errorOf(Outcome outcome) {
        if (outcome instanceof Outcome.Failed failed) {
            return failed.error();
        }
        return outcome instanceof Outcome.Unknown unknown ? new HaException(unknown.reason()) : null;
    }

    private void stop(Observation observation, Outcome outcome) {
        stop(observation, outcome.kind(), errorOf(outcome));
    }

    private void stop(Observation observation, Enum<?> outcome, @Nullable Throwable error) {
        observation.lowCardinalityKeyValue("ha.outcome", lower(outcome));
        stop(observation, error);
    }

    private void stop(Observation observation, @Nullable Throwable error) {
        guarded(() -> {
            if (error != null) {
                observation.error(error);
            }
            observation.stop();
        });
    }

    private void guarded(Runnable work) {
        try {
            work.run();
        } catch (Throwable e) {
            if (!failureLogged) {
                failureLogged = true;
                log.warn(
                        "An observation handler failed. Tasks continue, but their traces may be incomplete."
                                + " Fix the Micrometer ObservationHandler that the stack trace shows."
                                + " Further handler failures are not logged",
                        e);
            }
        }
    }
}
