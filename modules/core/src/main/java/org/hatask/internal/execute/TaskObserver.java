package org.hatask.internal.execute;

import java.util.List;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;

/**
 * Watches calls and attempts, to measure or trace them; what it hears changes nothing. It is told on the way of every call,
 * local ones included, by the thread that makes the step: its methods must be quick, must not block and must not throw. Those
 * of one call, one try and one run are called one after the other, though not always by the same thread.
 */
public interface TaskObserver {

    /** Watches nothing. */
    TaskObserver NONE = new TaskObserver() {
        @Override
        public CallObserver callStarted(TaskDefinition task, String taskId) {
            return CallObserver.NONE;
        }

        @Override
        public RunObserver runStarted(Attempt attempt, AttemptOrigin origin) {
            return RunObserver.NONE;
        }
    };

    /** One that tells all of them, in this order. */
    static TaskObserver of(List<TaskObserver> observers) {
        return observers.stream().reduce(CompositeObserver::new).orElse(NONE);
    }

    /**
     * A call of the task was made on this node. Told on the caller's thread. What is recorded to be executed some time, a
     * durable task, is no call; its attempts are told where they run.
     *
     * @param taskId id of the execution
     */
    CallObserver callStarted(TaskDefinition task, String taskId);

    /** The method of an attempt is about to be called on this node. Told on the thread that calls it. */
    RunObserver runStarted(Attempt attempt, AttemptOrigin origin);

    /** A call under way. */
    interface CallObserver {

        /** Watches nothing. */
        CallObserver NONE = new CallObserver() {
            @Override
            public AttemptObserver attemptStarted(Node node, Attempt attempt, boolean here) {
                return AttemptObserver.NONE;
            }

            @Override
            public void finished(CallResult ending, @Nullable Throwable error, long tookNanos) {}
        };

        /**
         * An attempt is about to be made on a node. When that does not take it, the same attempt may be made on another: its
         * number tells.
         *
         * @param here whether it is this node
         */
        AttemptObserver attemptStarted(Node node, Attempt attempt, boolean here);

        /**
         * It is over, told once.
         *
         * @param error what its caller gets to see, or null
         * @param tookNanos since it was made
         */
        void finished(CallResult ending, @Nullable Throwable error, long tookNanos);
    }

    /** An attempt under way, seen by its caller's node. */
    interface AttemptObserver {

        /** Watches nothing. */
        AttemptObserver NONE = (outcome, tookNanos) -> {};

        /** What the attempt takes along: it is with {@link Attempt#trace()} where it {@linkplain TaskObserver#runStarted begins}. */
        default Trace trace() {
            return Trace.NONE;
        }

        /**
         * It became this, told once; {@link Outcome.Cancelled} also when nobody waits for it any more.
         *
         * @param tookNanos since it was tried
         */
        void finished(Outcome outcome, long tookNanos);
    }

    /** An attempt under way, seen by the node that executes it. */
    interface RunObserver {

        /** Watches nothing. */
        RunObserver NONE = (outcome, tookNanos) -> {};

        /** The method has returned or thrown. Told on the thread that called it, before the end. */
        default void returned() {}

        /**
         * It became this, told once.
         *
         * @param tookNanos since it began
         */
        void finished(Outcome outcome, long tookNanos);
    }

    /** How a call ended. */
    enum CallResult {
        /** With a result. */
        SUCCEEDED,
        /** With the exception of its last attempt. */
        FAILED,
        /** Nobody executed it. */
        NOT_EXECUTED,
        /** Nobody knows what became of its last attempt. */
        UNKNOWN,
        /** Its caller gave up, or what it passed could not be sent. */
        CANCELLED
    }

    /** Whose attempt it is. */
    enum AttemptOrigin {
        /** A call of this node. */
        LOCAL,
        /** A call of another node. */
        REMOTE,
        /** A durable task. */
        DURABLE
    }
}
