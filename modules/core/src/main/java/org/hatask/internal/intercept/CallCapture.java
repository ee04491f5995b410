package org.hatask.internal.intercept;

import java.util.ArrayList;
import java.util.List;
import org.hatask.HaTasks;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;

/** Records the call of a task in the lambda of {@link HaTasks#prepare(HaTasks.Call)}. The calling thread owns the state. */
public final class CallCapture {

    /** A call that has reached the proxy of its bean, and was neither stored nor executed. */
    public record Captured(TaskDefinition task, @Nullable Object[] arguments) {}

    private static final ThreadLocal<@Nullable List<Captured>> CALLS = new ThreadLocal<>();

    private CallCapture() {}

    /** Runs the lambda, and returns its only call of a task. */
    public static Captured capture(HaTasks.Call lambda) {
        List<Captured> outer = CALLS.get();
        List<Captured> calls = new ArrayList<>();
        CALLS.set(calls);
        try {
            lambda.run();
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            throw new IllegalArgumentException("The lambda of prepare(…) threw " + e + ", so no task is prepared.", e);
        } finally {
            CALLS.set(outer);
        }
        if (calls.isEmpty()) {
            throw new IllegalArgumentException(
                    "The lambda of prepare(…) called no task through a Spring proxy."
                            + " A method that it called on 'this', on a mock or without @HaTask has run as an ordinary method."
                            + " Call one durable task on an injected bean, on the same thread. A bean can inject itself with @Lazy.");
        }
        if (calls.size() > 1) {
            throw new IllegalArgumentException("The lambda of prepare(…) called " + calls.size() + " tasks: "
                    + calls.stream().map(Captured::task).distinct().toList()
                    + ". None is submitted. Prepare each call separately, and pass the results to submitAll(…).");
        }
        return calls.get(0);
    }

    /** Records the call and returns true if the current thread is inside {@link #capture}. */
    static boolean offer(TaskDefinition task, @Nullable Object[] arguments) {
        List<Captured> calls = CALLS.get();
        if (calls == null) {
            return false;
        }
        if (!task.isDurable()) {
            throw new IllegalArgumentException(
                    "The lambda of prepare(…) called task '" + task + "', which is not durable."
                            + " Annotate it with @HaTask(delivery = DURABLE), or call it outside the lambda.");
        }
        calls.add(new Captured(task, arguments));
        return true;
    }
}
