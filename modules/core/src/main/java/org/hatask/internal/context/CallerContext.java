package org.hatask.internal.context;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.hatask.FailedTask;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Propagates thread-bound values, such as a tenant or a locale, from a caller to its task. The values are serialized as
 * text, which is sent with direct calls and stored with durable tasks.
 */
public interface CallerContext {

    /** The maximum length of the serialized values without the user, in characters. */
    int MAX_LENGTH = 8000;

    /**
     * Returns the current thread's values as one line of text, or an empty string if there are none.
     *
     * @throws org.hatask.HaTaskRejectedException if a value of the application cannot be copied, or the values are longer than
     *     {@link #MAX_LENGTH}
     */
    String capture(String taskName);

    /** Works like {@link #capture}, but returns only the values that may be written to the task store. */
    default String captureForStore(String taskName) {
        return capture(taskName);
    }

    /**
     * Works like {@link #captureForStore}, but omits the user and the MDC. Equal values give an equal text, except that the order of a
     * hash set inside a value can differ between processes.
     */
    default String captureValues(String taskName) {
        return "";
    }

    /**
     * Returns the result of {@link #captureForStore} without the user and the MDC, in the form of {@link #captureValues}. Returns
     * unreadable text unchanged, and throws nothing.
     */
    default String registeredValues(String captured) {
        return captured;
    }

    /**
     * Adds the submitter's user and values to a prepared context that lacks them. Both texts are results of {@link #captureForStore}.
     * An anonymous user and an empty MDC count as missing.
     *
     * @throws org.hatask.HaTaskRejectedException if the values are together longer than {@link #MAX_LENGTH}
     */
    default String merge(String taskName, String prepared, String submitter) {
        return prepared.isEmpty() ? submitter : prepared;
    }

    /**
     * Names the user or a value that two results of {@link #captureForStore} both have, and in which they differ. The MDC, a
     * framework's value and an anonymous user are no conflict.
     *
     * @return a phrase such as {@code the context value 'tenant'}, which never contains the value
     */
    default Optional<String> findConflict(String prepared, String submitter) {
        return Optional.empty();
    }

    /** Works like {@link #findConflict}, but ignores the users. */
    default Optional<String> findValueConflict(String first, String second) {
        return findConflict(first, second);
    }

    /**
     * Deserializes the captured values that the task must not run without, and sets none of them. A value that this node has not
     * registered is unreadable. Throws nothing.
     *
     * @return a phrase without a final period that names the first unreadable value and the reason
     */
    default Optional<String> findUnreadable(TaskDefinition task, String captured) {
        return Optional.empty();
    }

    /**
     * Sets the captured values on the current thread, before an attempt. The attempt's TaskContext is current.
     *
     * @throws org.hatask.HaException if a value of the application cannot be set
     */
    void restore(String captured);

    /** Works like {@link #restore}, for the result of {@link #captureForStore}. A failure handler gets the values that can be set. */
    default void restoreFromStore(TaskDefinition task, String captured) {
        restore(captured);
    }

    /**
     * Returns the scoped values of a captured text. {@link #restore} cannot set them, so the attempt must run within these bindings.
     *
     * @param required whether to throw a {@link org.hatask.HaException} instead of leaving an unreadable value unbound
     */
    default Bindings readBindings(String captured, boolean required) {
        return Bindings.NONE;
    }

    /** Returns copies of the current thread's scoped values, which {@link #captureForCompletion} and {@link #captureForCallback} omit. */
    default Bindings captureBindings() {
        return Bindings.NONE;
    }

    /** Returns the name of the user in the result of {@link #captureForStore}, for display. */
    default Optional<String> userName(String captured) {
        return Optional.empty();
    }

    /** Returns the name of the user in the result of {@link #captureForStore}, if that user has logged in and declares a name. */
    default Optional<String> namedUser(String captured) {
        return Optional.empty();
    }

    /** Returns whether the task is a failure handler, which runs even without its context. Otherwise that failure could not be handled. */
    static boolean isFailureHandler(TaskDefinition task) {
        return task.signature().parameterTypes().equals(List.of(FailedTask.class));
    }

    /** Removes all values from the current thread, after every attempt and callback. */
    void clear();

    /**
     * Returns a Mono that makes the call for each subscriber. During the call, {@link #capture} sees the subscriber's user and values. A
     * subscriber that has none gets those of the current thread.
     */
    default Mono<?> deferCall(Function<ContextView, Mono<?>> call) {
        return Mono.deferContextual(call);
    }

    /**
     * Returns an action that gives its thread the current thread's user and a copy of its values. A call's future completes after it.
     *
     * @param captured the result of {@link #capture} or {@link #captureForStore} on this thread; null to serialize the values now
     */
    default Runnable captureForCompletion(@Nullable String captured) {
        return () -> {};
    }

    /**
     * Captures the current thread's user and a copy of its values, for a callback that the thread is attaching.
     *
     * @param hasUser whether an enclosing context has found a user, so that the absence of values must be passed on too
     * @return null if the thread has neither a user nor a value other than the MDC
     */
    default @Nullable CallbackContext captureForCallback(boolean hasUser) {
        return null;
    }

    /** Returns the current thread's values that reactive code expects in the Reactor context. */
    default Context reactorContext() {
        return Context.empty();
    }
}
