package org.hatask.internal.execute;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.hatask.internal.context.CallbackContext;
import org.jspecify.annotations.Nullable;

/**
 * The future of a call, and each stage that is derived from it. Runs each callback in the context of the code that attached the callback,
 * because the application may share the future between users, for example in a cache. The callback of code without a context keeps
 * the context of the call. Thread-safe.
 *
 * <p>If a value of that context cannot be set, the callback is treated as if the future had failed. So a callback that takes the
 * exception still runs, and the code that waits for it does not hang.
 */
public class ContextFuture<T extends @Nullable Object> extends CompletableFuture<T> {

    private final @Nullable Callbacks callbacks;

    /** Shared by the waits since the last callback was attached, because a wait that times out cannot remove its handler. */
    private volatile @Nullable CompletableFuture<Boolean> done;

    /** @param callbacks null if all callbacks keep the context of the call */
    public ContextFuture(@Nullable Callbacks callbacks) {
        this.callbacks = callbacks;
    }

    /** Returns the argument of the constructor, for the stages that a subclass derives. */
    protected final @Nullable Callbacks callbacks() {
        return callbacks;
    }

    /**
     * Attaches an action of HA Task, which needs no context, to any future. Avoids {@code whenComplete}, which creates a further exception
     * for each cancelled call of a fan-out.
     */
    public static <T extends @Nullable Object> void whenDone(
            CompletableFuture<T> future, BiConsumer<@Nullable T, @Nullable Throwable> action) {
        BiFunction<T, Throwable, Object> handler = (value, error) -> {
            action.accept(value, error);
            return action;
        };
        if (future instanceof ContextFuture<T> own) {
            own.handleWithoutContext(handler);
        } else {
            future.handle(handler);
        }
    }

    private void handleWithoutContext(BiFunction<T, Throwable, Object> handler) {
        super.handle(handler);
    }

    @Override
    public T join() {
        if (!isDone()) {
            done().join();
        }
        return super.join();
    }

    @Override
    public T get() throws InterruptedException, ExecutionException {
        if (!isDone()) {
            done().get();
        }
        return super.get();
    }

    @Override
    public T get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
        try {
            if (!isDone()) {
                done().get(timeout, unit);
            }
        } catch (TimeoutException e) {
            // A slow callback can delay the signal.
            if (!isDone()) {
                throw e;
            }
        }
        return super.get(timeout, unit);
    }

    /** A thread that waits for a future also runs its callbacks, which would see that thread's tenant. So it waits for this one instead. */
    private CompletableFuture<Boolean> done() {
        CompletableFuture<Boolean> shared = done;
        if (shared != null) {
            return shared;
        }
        CompletableFuture<Boolean> created = new CompletableFuture<>();
        // The executor is the signal, and drops the handler. A handler that ran here would run the pending callbacks
        // too.
        super.handleAsync((_, _) -> true, _ -> created.complete(true));
        done = created;
        return created;
    }

    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        return new ContextFuture<>(callbacks);
    }

    /** The stage of the JDK would derive plain stages. */
    @Override
    public CompletionStage<T> minimalCompletionStage() {
        ContextFuture<T> stage = new ContextFuture<>(callbacks) {
            @Override
            public CompletableFuture<T> toCompletableFuture() {
                return copy();
            }
        };
        handleWithoutContext((value, error) -> error == null
                ? stage.complete(value)
                : stage.completeExceptionally(
                        error instanceof CompletionException ? error : new CompletionException(error)));
        return stage;
    }

    @Override
    public <U> CompletableFuture<U> thenApply(Function<? super T, ? extends U> action) {
        return super.thenApply(function(attacherUnlessDone(), action));
    }

    @Override
    public <U> CompletableFuture<U> thenApplyAsync(Function<? super T, ? extends U> action) {
        return super.thenApplyAsync(function(attacher(), action));
    }

    @Override
    public <U> CompletableFuture<U> thenApplyAsync(Function<? super T, ? extends U> action, Executor executor) {
        return super.thenApplyAsync(function(attacher(), action), executor);
    }

    @Override
    public CompletableFuture<Void> thenAccept(Consumer<? super T> action) {
        return super.thenAccept(consumer(attacherUnlessDone(), action));
    }

    @Override
    public CompletableFuture<Void> thenAcceptAsync(Consumer<? super T> action) {
        return super.thenAcceptAsync(consumer(attacher(), action));
    }

    @Override
    public CompletableFuture<Void> thenAcceptAsync(Consumer<? super T> action, Executor executor) {
        return super.thenAcceptAsync(consumer(attacher(), action), executor);
    }

    @Override
    public CompletableFuture<Void> thenRun(Runnable action) {
        return super.thenRun(runnable(attacherUnlessDone(), action));
    }

    @Override
    public CompletableFuture<Void> thenRunAsync(Runnable action) {
        return super.thenRunAsync(runnable(attacher(), action));
    }

    @Override
    public CompletableFuture<Void> thenRunAsync(Runnable action, Executor executor) {
        return super.thenRunAsync(runnable(attacher(), action), executor);
    }

    @Override
    public <U> CompletableFuture<U> thenCompose(Function<? super T, ? extends CompletionStage<U>> action) {
        return super.thenCompose(function(attacherUnlessDone(), action));
    }

    @Override
    public <U> CompletableFuture<U> thenComposeAsync(Function<? super T, ? extends CompletionStage<U>> action) {
        return super.thenComposeAsync(function(attacher(), action));
    }

    @Override
    public <U> CompletableFuture<U> thenComposeAsync(
            Function<? super T, ? extends CompletionStage<U>> action, Executor executor) {
        return super.thenComposeAsync(function(attacher(), action), executor);
    }

    @Override
    public <U, V> CompletableFuture<V> thenCombine(
            CompletionStage<? extends U> other, BiFunction<? super T, ? super U, ? extends V> action) {
        return super.thenCombine(other, biFunction(attacherUnlessDone(other), action));
    }

    @Override
    public <U, V> CompletableFuture<V> thenCombineAsync(
            CompletionStage<? extends U> other, BiFunction<? super T, ? super U, ? extends V> action) {
        return super.thenCombineAsync(other, biFunction(attacher(), action));
    }

    @Override
    public <U, V> CompletableFuture<V> thenCombineAsync(
            CompletionStage<? extends U> other,
            BiFunction<? super T, ? super U, ? extends V> action,
            Executor executor) {
        return super.thenCombineAsync(other, biFunction(attacher(), action), executor);
    }

    @Override
    public <U> CompletableFuture<Void> thenAcceptBoth(
            CompletionStage<? extends U> other, BiConsumer<? super T, ? super U> action) {
        return super.thenAcceptBoth(other, biConsumer(attacherUnlessDone(other), action));
    }

    @Override
    public <U> CompletableFuture<Void> thenAcceptBothAsync(
            CompletionStage<? extends U> other, BiConsumer<? super T, ? super U> action) {
        return super.thenAcceptBothAsync(other, biConsumer(attacher(), action));
    }

    @Override
    public <U> CompletableFuture<Void> thenAcceptBothAsync(
            CompletionStage<? extends U> other, BiConsumer<? super T, ? super U> action, Executor executor) {
        return super.thenAcceptBothAsync(other, biConsumer(attacher(), action), executor);
    }

    @Override
    public CompletableFuture<Void> runAfterBoth(CompletionStage<?> other, Runnable action) {
        return super.runAfterBoth(other, runnable(attacherUnlessDone(other), action));
    }

    @Override
    public CompletableFuture<Void> runAfterBothAsync(CompletionStage<?> other, Runnable action) {
        return super.runAfterBothAsync(other, runnable(attacher(), action));
    }

    @Override
    public CompletableFuture<Void> runAfterBothAsync(CompletionStage<?> other, Runnable action, Executor executor) {
        return super.runAfterBothAsync(other, runnable(attacher(), action), executor);
    }

    @Override
    public <U> CompletableFuture<U> applyToEither(CompletionStage<? extends T> other, Function<? super T, U> action) {
        return super.applyToEither(other, function(attacherUnlessDone(), action));
    }

    @Override
    public <U> CompletableFuture<U> applyToEitherAsync(
            CompletionStage<? extends T> other, Function<? super T, U> action) {
        return super.applyToEitherAsync(other, function(attacher(), action));
    }

    @Override
    public <U> CompletableFuture<U> applyToEitherAsync(
            CompletionStage<? extends T> other, Function<? super T, U> action, Executor executor) {
        return super.applyToEitherAsync(other, function(attacher(), action), executor);
    }

    @Override
    public CompletableFuture<Void> acceptEither(CompletionStage<? extends T> other, Consumer<? super T> action) {
        return super.acceptEither(other, consumer(attacherUnlessDone(), action));
    }

    @Override
    public CompletableFuture<Void> acceptEitherAsync(CompletionStage<? extends T> other, Consumer<? super T> action) {
        return super.acceptEitherAsync(other, consumer(attacher(), action));
    }

    @Override
    public CompletableFuture<Void> acceptEitherAsync(
            CompletionStage<? extends T> other, Consumer<? super T> action, Executor executor) {
        return super.acceptEitherAsync(other, consumer(attacher(), action), executor);
    }

    @Override
    public CompletableFuture<Void> runAfterEither(CompletionStage<?> other, Runnable action) {
        return super.runAfterEither(other, runnable(attacherUnlessDone(), action));
    }

    @Override
    public CompletableFuture<Void> runAfterEitherAsync(CompletionStage<?> other, Runnable action) {
        return super.runAfterEitherAsync(other, runnable(attacher(), action));
    }

    @Override
    public CompletableFuture<Void> runAfterEitherAsync(CompletionStage<?> other, Runnable action, Executor executor) {
        return super.runAfterEitherAsync(other, runnable(attacher(), action), executor);
    }

    @Override
    public <U> CompletableFuture<U> handle(BiFunction<? super T, Throwable, ? extends U> action) {
        return super.handle(handler(attacherUnlessDone(), action));
    }

    @Override
    public <U> CompletableFuture<U> handleAsync(BiFunction<? super T, Throwable, ? extends U> action) {
        return super.handleAsync(handler(attacher(), action));
    }

    @Override
    public <U> CompletableFuture<U> handleAsync(
            BiFunction<? super T, Throwable, ? extends U> action, Executor executor) {
        return super.handleAsync(handler(attacher(), action), executor);
    }

    @Override
    public CompletableFuture<T> whenComplete(BiConsumer<? super T, ? super Throwable> action) {
        return super.whenComplete(listener(attacherUnlessDone(), action));
    }

    @Override
    public CompletableFuture<T> whenCompleteAsync(BiConsumer<? super T, ? super Throwable> action) {
        return super.whenCompleteAsync(listener(attacher(), action));
    }

    @Override
    public CompletableFuture<T> whenCompleteAsync(BiConsumer<? super T, ? super Throwable> action, Executor executor) {
        return super.whenCompleteAsync(listener(attacher(), action), executor);
    }

    @Override
    public CompletableFuture<T> exceptionally(Function<Throwable, ? extends T> action) {
        return super.exceptionally(fallback(attacherUnlessDone(), action));
    }

    @Override
    public CompletableFuture<T> exceptionallyAsync(Function<Throwable, ? extends T> action) {
        return super.exceptionallyAsync(fallback(attacher(), action));
    }

    @Override
    public CompletableFuture<T> exceptionallyAsync(Function<Throwable, ? extends T> action, Executor executor) {
        return super.exceptionallyAsync(fallback(attacher(), action), executor);
    }

    @Override
    public CompletableFuture<T> exceptionallyCompose(Function<Throwable, ? extends CompletionStage<T>> action) {
        return super.exceptionallyCompose(fallback(attacherUnlessDone(), action));
    }

    @Override
    public CompletableFuture<T> exceptionallyComposeAsync(Function<Throwable, ? extends CompletionStage<T>> action) {
        return super.exceptionallyComposeAsync(fallback(attacher(), action));
    }

    @Override
    public CompletableFuture<T> exceptionallyComposeAsync(
            Function<Throwable, ? extends CompletionStage<T>> action, Executor executor) {
        return super.exceptionallyComposeAsync(fallback(attacher(), action), executor);
    }

    private @Nullable CallbackContext attacher() {
        // The JDK runs the latest callback first, and a later wait must not wait for this one.
        done = null;
        return callbacks == null ? null : callbacks.captureForCallback();
    }

    /** A callback on a complete future runs at once, on the attaching thread. */
    private @Nullable CallbackContext attacherUnlessDone() {
        return isDone() ? null : attacher();
    }

    private @Nullable CallbackContext attacherUnlessDone(CompletionStage<?> other) {
        return other instanceof ContextFuture<?> own && own.isDone() ? attacherUnlessDone() : attacher();
    }

    private static <A, R> Function<A, R> function(@Nullable CallbackContext context, Function<A, R> action) {
        Objects.requireNonNull(action);
        return context == null ? action : value -> call(context, failure -> action.apply(unless(failure, value)));
    }

    private static <A> Consumer<A> consumer(@Nullable CallbackContext context, Consumer<A> action) {
        Objects.requireNonNull(action);
        return context == null ? action : value -> context.run(failure -> action.accept(unless(failure, value)));
    }

    private static Runnable runnable(@Nullable CallbackContext context, Runnable action) {
        Objects.requireNonNull(action);
        return context == null
                ? action
                : () -> context.run(failure -> unless(failure, action).run());
    }

    private static <A, B, R> BiFunction<A, B, R> biFunction(
            @Nullable CallbackContext context, BiFunction<A, B, R> action) {
        Objects.requireNonNull(action);
        return context == null ? action : (a, b) -> call(context, failure -> action.apply(unless(failure, a), b));
    }

    private static <A, B> BiConsumer<A, B> biConsumer(@Nullable CallbackContext context, BiConsumer<A, B> action) {
        Objects.requireNonNull(action);
        return context == null ? action : (a, b) -> context.run(failure -> action.accept(unless(failure, a), b));
    }

    private static <A, R> BiFunction<A, Throwable, R> handler(
            @Nullable CallbackContext context, BiFunction<A, Throwable, R> action) {
        Objects.requireNonNull(action);
        return context == null
                ? action
                : (value, error) -> call(
                        context,
                        failure -> failure == null || error != null
                                ? action.apply(value, error)
                                : action.apply(null, new CompletionException(failure)));
    }

    private BiConsumer<? super T, ? super Throwable> listener(
            @Nullable CallbackContext context, BiConsumer<? super T, ? super Throwable> action) {
        Objects.requireNonNull(action);
        return context == null
                ? action
                : (value, error) -> context.run(failure -> {
                    if (failure != null && error == null) {
                        action.accept(null, new CompletionException(failure));
                        throw failure;
                    }
                    action.accept(value, error);
                });
    }

    private static <R> Function<Throwable, R> fallback(
            @Nullable CallbackContext context, Function<Throwable, R> action) {
        Objects.requireNonNull(action);
        return context == null ? action : error -> call(context, failure -> action.apply(error));
    }

    /** Returns the value, unless there is a failure to throw. */
    private static <A> A unless(@Nullable RuntimeException failure, A value) {
        if (failure != null) {
            throw failure;
        }
        return value;
    }

    @SuppressWarnings("NullAway") // The result is null only if the action has returned null.
    private static <R> R call(CallbackContext context, Function<@Nullable RuntimeException, R> action) {
        AtomicReference<R> result = new AtomicReference<>();
        context.run(failure -> result.set(action.apply(failure)));
        return result.get();
    }
}
