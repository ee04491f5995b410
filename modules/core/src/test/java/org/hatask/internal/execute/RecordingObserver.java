package org.hatask.internal.execute;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;

/** Records all notifications of a {@link TaskObserver} as text. Thread-safe. */
public final class RecordingObserver implements TaskObserver {

    public final List<String> events = new CopyOnWriteArrayList<>();

    /** The reported durations, in the order in which the calls, attempts and runs finished. */
    public final List<Long> tookNanos = new CopyOnWriteArrayList<>();

    @Override
    public CallObserver callStarted(TaskDefinition task, String taskId) {
        events.add("called " + taskId);
        return new CallObserver() {
            @Override
            public AttemptObserver attemptStarted(Node node, Attempt attempt, boolean here) {
                String label = node.id() + "#" + attempt.number();
                events.add("try " + label + (here ? " here" : ""));
                return (outcome, nanos) -> {
                    events.add(outcome.kind() + " " + label);
                    tookNanos.add(nanos);
                };
            }

            @Override
            public void finished(CallResult result, @Nullable Throwable error, long nanos) {
                tookNanos.add(nanos);
                events.add("ended " + result
                        + (error == null ? "" : " " + error.getClass().getSimpleName()));
            }
        };
    }

    @Override
    public RunObserver runStarted(Attempt attempt, AttemptOrigin origin) {
        events.add("begun " + origin + " on " + Thread.currentThread().getName().replaceAll("[0-9]+$", ""));
        return (outcome, nanos) -> {
            events.add("ran " + outcome.kind());
            tookNanos.add(nanos);
        };
    }
}
