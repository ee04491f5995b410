package org.hatask.internal.attempt;

import java.util.List;
import java.util.concurrent.Executor;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;

/**
 * Observes calls and attempts for metrics and tracing, without influencing them.
 *
 * <p>A <em>call</em> is one invocation of a task. An <em>attempt</em> is one try of that call, as the calling node sees
 * it. A <em>run</em> is the same try on the executing node. A run has <em>returned</em> when the method exits, and has
 * <em>finished</em> when the outcome is known, which is later if the method returns a future.
 *
 * <p>The methods run on the path of every call, including local calls. They must be fast, and must neither block nor
 * throw. The notifications for one call, attempt or run are sequential, but may come from different threads.
 */
public interface TaskObserver {

    /** Ignores all events. */
    TaskObserver NONE = new TaskObserver() {};

    /** Returns an observer that notifies all of these observers in order. */
    static TaskObserver of(List<TaskObserver> observers) {
        return observers.stream().reduce(CompositeObserver::new).orElse(NONE);
    }

    /**
     * Reports the start of a call, on the caller's thread. Durable tasks are not reported here, but by {@link
     * #submitting} and {@link #runStarted}.
     *
     * @param taskId the id of the call
     */
    default CallObserver callStarted(TaskDefinition task, String taskId) {
        return CallObserver.NONE;
    }

    /** Reports that the current thread is about to submit a durable task, and returns the trace to store with the task. */
    default Trace submitting(String taskName) {
        return Trace.NONE;
    }

    /**
     * Reports that the method of an attempt is about to run on this node. Called on the thread that runs the method.
     */
    default RunObserver runStarted(Attempt attempt, AttemptOrigin origin) {
        return RunObserver.NONE;
    }

    /** Reports, directly after {@link #runStarted}, that a schedule has started this run of a {@code @Scheduled} method. */
    default RunObserver scheduledRunStarted(TaskDefinition task) {
        return RunObserver.NONE;
    }

    /** Returns an executor that runs each job inside the trace that the current thread has now. */
    default Executor inCurrentTrace(Executor threads) {
        return threads;
    }

    /** Observes one call on the calling node. */
    interface CallObserver {

        /** Ignores all events. */
        CallObserver NONE = new CallObserver() {};

        /**
         * Reports that an attempt is about to be sent to a node. If that node does not accept the attempt, the same
         * attempt number may be reported again for another node.
         *
         * @param isLocal whether the node is this node
         */
        default AttemptObserver attemptStarted(Node node, Attempt attempt, boolean isLocal) {
            return AttemptObserver.NONE;
        }

        /**
         * Returns the observer of one member's attempts in a call of an {@code ALL} task. The observers of different
         * members are used concurrently, and their {@link #finished} is not called.
         */
        default CallObserver forMember() {
            return this;
        }

        /**
         * Reports the end of the call, exactly once.
         *
         * @param error the exception that the caller receives, or null
         * @param tookNanos the time since the call was made
         */
        default void finished(CallResult result, @Nullable Throwable error, long tookNanos) {}
    }

    /** Observes one attempt on the calling node. */
    interface AttemptObserver {

        /** Ignores all events. */
        AttemptObserver NONE = (outcome, tookNanos) -> {};

        /**
         * Returns the trace to send with the attempt. {@link TaskObserver#runStarted} receives the trace as
         * {@link Attempt#trace()}.
         */
        default Trace trace() {
            return Trace.NONE;
        }

        /**
         * Reports the outcome, exactly once. The outcome is {@link Outcome.Cancelled} if the caller has stopped
         * waiting.
         *
         * @param tookNanos the time since the attempt was sent
         */
        void finished(Outcome outcome, long tookNanos);
    }

    /** Observes one attempt on the executing node. */
    interface RunObserver {

        /** Ignores all events. */
        RunObserver NONE = (outcome, tookNanos) -> {};

        /** Reports that the method has returned or thrown. Called on the method's thread, before {@link #finished}. */
        default void returned() {}

        /**
         * Reports the outcome, exactly once.
         *
         * @param tookNanos the time since the method was called
         */
        void finished(Outcome outcome, long tookNanos);

        /** Returns an observer that reports each event to the inner observer, and then to this one. */
        default RunObserver around(RunObserver inner) {
            RunObserver outer = this;
            return new RunObserver() {
                @Override
                public void returned() {
                    inner.returned();
                    outer.returned();
                }

                @Override
                public void finished(Outcome outcome, long tookNanos) {
                    inner.finished(outcome, tookNanos);
                    outer.finished(outcome, tookNanos);
                }
            };
        }
    }

    /** How a call ended. */
    enum CallResult {
        /** The call returned a result. */
        SUCCEEDED,
        /** The call threw the exception of its last attempt. */
        FAILED,
        /** No node executed the call. */
        NOT_RUN,
        /** The outcome of the last attempt is unknown. */
        UNKNOWN,
        /** The caller stopped waiting, or the arguments could not be sent. */
        CANCELLED
    }

    /** Where an attempt comes from. */
    enum AttemptOrigin {
        /** A call of this node. */
        LOCAL,
        /** A call of another node. */
        REMOTE,
        /** A durable task. */
        DURABLE
    }
}
