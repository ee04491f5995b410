package org.hatask.internal.dispatch;

import java.time.Duration;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.pool.KeyQueues;
import org.jspecify.annotations.Nullable;

/**
 * Makes a call of an ordered task wait until this node's earlier calls of its key have finished; see {@link KeyQueues}. The call keeps its
 * turn during retries. Not thread-safe.
 */
final class KeyTurn {

    private enum State {
        WAITING,
        GRANTED
    }

    private final Call call;
    private final CallEnvironment environment;
    private final long startedNanos;
    private State state = State.WAITING;

    /** The position among this node's calls of the key; null before the first action. */
    private KeyQueues.@Nullable Entry entry;

    KeyTurn(Call call, CallEnvironment environment, long startedNanos) {
        this.call = call;
        this.environment = environment;
        this.startedNanos = startedNanos;
    }

    boolean isGranted() {
        return state == State.GRANTED;
    }

    /**
     * Returns a wait or a rejection, or null if the call has got its turn.
     *
     * @param deadline the deadline of the first attempt
     */
    @Nullable
    Action next(long deadline, long now) {
        TaskDefinition task = call.task();
        if (call.keys().waitsForEnclosingCall(task)) {
            return reject(
                    "the task is ordered, and an enclosing call has the same key, so the two calls could deadlock."
                            + " Call the code directly instead of through a task");
        }
        boolean hasWaited = entry != null;
        if (!hasWaited) {
            entry = environment.keyQueues().enter(call.keys().queue(task), call.id());
        }
        if (entry == null) {
            return reject("the task is ordered, and too many calls of this node wait for the same key."
                    + " Make fewer concurrent calls, or raise ha.executor.queue-capacity");
        }
        if (entry.turn().isDone()) {
            if (hasWaited && environment.keyWaitLimit().isReached(task.name(), startedNanos, deadline, now)) {
                return reject("the task is ordered, and the earlier calls with the same key have left too little time."
                        + " Raise the timeout, or make fewer calls for one key");
            }
            state = State.GRANTED;
            return null;
        }
        Duration left =
                KeyQueues.longestWait(Duration.ofNanos(deadline - startedNanos)).minusNanos(now - startedNanos);
        return left.isNegative() || left.isZero()
                ? reject(entry.describeWait())
                : new Action.Wait(entry.turn(), left, null);
    }

    private Action reject(String reason) {
        return call.rejected(call.label() + " was not executed: " + reason + ".");
    }

    /** Records the duration of an attempt, from which later calls estimate whether they have enough time left. */
    void recordAttempt(Outcome outcome, long tookNanos, long now) {
        if (outcome.showsDuration()) {
            environment.keyWaitLimit().recordRun(call.task().name(), tookNanos, now);
        }
    }

    /** Lets the next call of the key continue. May be called repeatedly. */
    void leave() {
        if (entry != null) {
            entry.leave();
        }
    }
}
