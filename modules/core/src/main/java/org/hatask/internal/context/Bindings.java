package org.hatask.internal.context;

import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * States for each bean of the type {@link ScopedValue} which value some work must see. Unlike a thread-local, a scoped value can only be
 * bound around the work, and a binding cannot be removed.
 *
 * <p>A <em>completion</em> is the job that completes the future of a call. It has the bindings of that call.
 */
public record Bindings(List<Binding> all) {

    /** The bindings of an application without such beans. */
    public static final Bindings NONE = new Bindings(List.of());

    /** The bindings of the current thread's completion. Has none inside a callback, which is the application's code. */
    private static final ScopedValue<Bindings> COMPLETION = ScopedValue.newInstance();

    /** The bindings at the creation of the {@code Mono} whose call the current thread dispatches or completes. */
    private static final ScopedValue<Bindings> MONO = ScopedValue.newInstance();

    /** One scoped value. A value of null means that the work must see none. */
    public record Binding(
            ScopedValue<@Nullable Object> key, @Nullable Object value) {

        /** Returns whether the current thread has a value that the work must not see. */
        private boolean isLeaked() {
            return value == null && key.isBound();
        }

        @SuppressWarnings("ReferenceEquality") // An equal value that the application has bound is another binding.
        private boolean isCurrent() {
            return key.isBound() && key.get() == value;
        }
    }

    /** Returns the bindings of the completion that the current thread runs, or {@link #NONE}. */
    public static Bindings ofCompletion() {
        return COMPLETION.orElse(NONE);
    }

    /** Returns whether the current thread runs a completion, and no callback. */
    public static boolean isInCompletion() {
        return !ofCompletion().all.isEmpty();
    }

    /** Returns whether the current thread has a value that the work must not see. */
    public boolean leaksOnCurrentThread() {
        return all.stream().anyMatch(Binding::isLeaked);
    }

    /** Lets the call of a subscriber have each of these values that the application has not bound on the subscribing thread. */
    public <A, R> Function<A, R> asFallback(Function<A, R> call) {
        return all.isEmpty()
                ? call
                : argument -> unlessRebound().carrier(NONE).where(MONO, this).call(() -> call.apply(argument));
    }

    /**
     * Ignores the bindings of a completion, because {@code concatMap} subscribes in that of the previous call. The exception is a
     * completion of the same {@code Mono}, in which {@code retry} subscribes again.
     */
    @SuppressWarnings("ReferenceEquality") // Each Mono has its own instance.
    private Bindings unlessRebound() {
        List<Binding> completion = MONO.orElse(NONE) == this ? List.of() : ofCompletion().all;
        Predicate<Binding> isRebound = binding -> binding.key.isBound()
                && binding.key.get() != null
                && completion.stream().noneMatch(made -> made.key.equals(binding.key) && made.isCurrent());
        return new Bindings(all.stream()
                .filter(binding -> binding.value != null && !isRebound.test(binding))
                .toList());
    }

    /** Calls the work with the values bound. A value of the current thread that the work must not see is hidden by null. */
    public <T extends @Nullable Object, X extends Throwable> T call(ScopedValue.CallableOp<T, X> work) throws X {
        return all.isEmpty() ? work.call() : carrier(NONE).call(work);
    }

    /** Works like {@link #call}. */
    public void run(Runnable work) {
        this.<@Nullable Void, RuntimeException>call(() -> {
            work.run();
            return null;
        });
    }

    /** Returns an executor that runs the completions of the call that the current thread makes, each on its submitting thread. */
    public Executor completions() {
        return all.isEmpty() ? Runnable::run : carrier(this).where(MONO, MONO.orElse(NONE))::run;
    }

    private ScopedValue.Carrier carrier(Bindings completion) {
        ScopedValue.Carrier carrier = ScopedValue.where(COMPLETION, completion);
        for (Binding binding : all) {
            if (binding.value != null || binding.isLeaked()) {
                carrier = carrier.where(binding.key, binding.value);
            }
        }
        return carrier;
    }
}
