package org.hatask.internal.intercept;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.hatask.HaTasks;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;

/** Records the call of a task in the lambda of {@link HaTasks#prepare(HaTasks.Call)}. The calling thread owns the state. */
public final class CallCapture {

    /** Handles a call that has reached the proxy of its bean, and is neither stored nor executed. */
    public interface Recorder<T> {
        T record(TaskDefinition task, @Nullable Object[] arguments);
    }

    private static final ScopedValue<Optional<Recording<?>>> RECORDING = ScopedValue.newInstance();

    private CallCapture() {}

    /**
     * Runs the lambda, and returns the recorder's result for its only call of a task. The recorder runs during that call, so it sees the
     * user and the values that the lambda has set. Its exception is thrown after the lambda, which therefore cannot hide it.
     */
    public static <T> T capture(HaTasks.Call lambda, Recorder<T> recorder) {
        Recording<T> recording = new Recording<>(recorder);
        try {
            ScopedValue.where(RECORDING, Optional.of(recording)).call(() -> {
                lambda.run();
                return recording;
            });
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            throw new IllegalArgumentException("The lambda of prepare(…) threw " + e + ", so no task is prepared.", e);
        }
        List<TaskDefinition> calls = recording.tasks;
        if (calls.isEmpty()) {
            throw new IllegalArgumentException(
                    "The lambda of prepare(…) called no task through a Spring proxy."
                            + " A method that it called on 'this', on a mock or without @HaTask has run as an ordinary method."
                            + " Call one durable task on an injected bean, on the same thread. A bean can inject itself with @Lazy.");
        }
        if (calls.size() > 1) {
            throw new IllegalArgumentException("The lambda of prepare(…) called " + calls.size() + " tasks: "
                    + calls.stream().distinct().toList()
                    + ". None is submitted. Prepare each call separately, and pass the results to submitAll(…).");
        }
        if (recording.failure != null) {
            throw recording.failure;
        }
        return Objects.requireNonNull(recording.result);
    }

    /** Records the call and returns true if the current thread is inside {@link #capture}. */
    static boolean offer(TaskDefinition task, @Nullable Object[] arguments) {
        Recording<?> recording = RECORDING.orElse(Optional.empty()).orElse(null);
        // A thread that the lambda forks in a StructuredTaskScope inherits the binding, but does not own it.
        if (recording == null || recording.owner != Thread.currentThread()) {
            return false;
        }
        if (!task.isDurable()) {
            throw new IllegalArgumentException(
                    "The lambda of prepare(…) called task '" + task + "', which is not durable."
                            + " Annotate it with @HaTask(delivery = DURABLE), or call it outside the lambda.");
        }
        recording.add(task, arguments);
        return true;
    }

    private static final class Recording<T> {

        private final Thread owner = Thread.currentThread();
        private final Recorder<T> recorder;
        private final List<TaskDefinition> tasks = new ArrayList<>();
        private @Nullable T result;
        private @Nullable RuntimeException failure;

        Recording(Recorder<T> recorder) {
            this.recorder = recorder;
        }

        void add(TaskDefinition task, @Nullable Object[] arguments) {
            tasks.add(task);
            try {
                // The recorder runs method security and validators, which may call tasks of their own.
                result = ScopedValue.where(RECORDING, Optional.empty()).call(() -> recorder.record(task, arguments));
            } catch (RuntimeException e) {
                failure = e;
            }
        }
    }
}
