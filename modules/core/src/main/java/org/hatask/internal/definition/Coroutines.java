package org.hatask.internal.definition;

import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.Objects;
import kotlin.Unit;
import kotlin.coroutines.Continuation;
import kotlin.coroutines.CoroutineContext;
import kotlin.coroutines.EmptyCoroutineContext;
import kotlin.coroutines.intrinsics.IntrinsicsKt;
import kotlin.reflect.KFunction;
import kotlin.reflect.jvm.ReflectJvmMapping;
import kotlinx.coroutines.BuildersKt;
import kotlinx.coroutines.Dispatchers;
import kotlinx.coroutines.Job;
import kotlinx.coroutines.ThreadContextElementKt;
import kotlinx.coroutines.reactor.MonoKt;
import kotlinx.coroutines.reactor.ReactorContext;
import org.hatask.TaskContext;
import org.jspecify.annotations.Nullable;
import org.springframework.core.KotlinDetector;
import org.springframework.core.ResolvableType;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.Context;

/**
 * Connects Kotlin's {@code suspend} functions to the engine. This is the only class that needs Kotlin's libraries, so
 * use it only for a method that {@link KotlinFunctions#isSuspending} accepts. Thread-safe.
 */
public final class Coroutines {

    private static final ThreadLocal<@Nullable Object> TASK_CONTEXT = taskContextHolder();

    /** A continuation that is never cancelled or resumed. */
    private static final Continuation<Object> DETACHED = new Continuation<>() {
        @Override
        public CoroutineContext getContext() {
            return EmptyCoroutineContext.INSTANCE;
        }

        @Override
        public void resumeWith(Object result) {}
    };

    private Coroutines() {}

    /** Uses reflection, so that the holder does not become public API. */
    @SuppressWarnings("unchecked")
    private static ThreadLocal<@Nullable Object> taskContextHolder() {
        Class<?> holder =
                ClassUtils.resolveClassName(TaskContext.class.getName() + "Holder", TaskContext.class.getClassLoader());
        Field field = Objects.requireNonNull(ReflectionUtils.findField(holder, "CURRENT"));
        ReflectionUtils.makeAccessible(field);
        return (ThreadLocal<@Nullable Object>) Objects.requireNonNull(ReflectionUtils.getField(field, null));
    }

    private static boolean returnsNullable(Method method) {
        KFunction<?> function = ReflectJvmMapping.getKotlinFunction(method);
        return function == null || function.getReturnType().isMarkedNullable();
    }

    /**
     * Suspends the caller of a task until the call has finished. Cancelling the caller cancels the call.
     *
     * @param arguments the array that the proxy has passed to its advice, with the continuation as the last element
     * @param dispatch starts the call when it is subscribed to
     * @return the value that the advice must return to Spring's proxy
     */
    @SuppressWarnings("unchecked")
    public static Object suspendCaller(TaskDefinition task, @Nullable Object[] arguments, Mono<?> dispatch) {
        int last = arguments.length - 1;
        Continuation<Object> caller = (Continuation<Object>) Objects.requireNonNull(arguments[last]);
        Mono<Object> call = (Mono<Object>) dispatch;
        if (task.isDurable() && Schedulers.isInNonBlockingThread()) {
            call = onIoThread(call, caller);
        }
        if (task.signature().resultType() == void.class) {
            return call.thenReturn(Unit.INSTANCE);
        }
        if (!KotlinDetector.isInlineClass(resultClass(task))) {
            return call;
        }
        // Compiled code expects a boxed value class after a suspension, but often an unboxed one from a call that
        // returns at once. So always suspend, and keep the proxy from resuming the caller a second time.
        Object result = MonoKt.awaitSingleOrNull(call, caller);
        if (result != IntrinsicsKt.getCOROUTINE_SUSPENDED()) {
            IntrinsicsKt.intercepted(caller).resumeWith(result);
        }
        arguments[last] = DETACHED;
        return IntrinsicsKt.getCOROUTINE_SUSPENDED();
    }

    /** Moves the blocking write to the task store off an event loop, and keeps the context of the coroutine. */
    private static Mono<Object> onIoThread(Mono<Object> call, Continuation<Object> caller) {
        return MonoKt.mono(
                caller.getContext().minusKey(Job.Key).plus(Dispatchers.getIO()),
                (scope, continuation) -> MonoKt.awaitSingleOrNull(call, continuation));
    }

    private static Class<?> resultClass(TaskDefinition task) {
        return ResolvableType.forType(task.signature().resultType()).toClass();
    }

    /** Runs a task's function like {@link #run}, and returns the result in the form that the codec expects. */
    public static @Nullable Object runTask(
            TaskDefinition task, Method method, Object bean, @Nullable Object[] arguments, Context reactorContext)
            throws InterruptedException, InvocationTargetException {
        Object result = run(method, bean, arguments, new ReactorContext(reactorContext));
        if (task.signature().resultType() == void.class) {
            return null;
        }
        Class<?> type = resultClass(task);
        if (!KotlinDetector.isInlineClass(type)
                || type.isInstance(result)
                || (result == null && returnsNullable(task.signature().method()))) {
            return result;
        }
        Method box = ClassUtils.getMethod(type, "box-impl", (Class<?>[]) null);
        ReflectionUtils.makeAccessible(box);
        return ReflectionUtils.invokeMethod(box, null, new Object[] {result});
    }

    /**
     * Runs a suspending function to its end. The function resumes on the current thread, so the thread's values, such
     * as the caller's context and the MDC, survive a suspension. The {@link TaskContext} also follows the function to
     * other dispatchers.
     *
     * @throws InterruptedException if the thread was interrupted, which cancels the coroutine
     * @throws InvocationTargetException if the function threw
     */
    public static @Nullable Object run(Method method, Object bean, @Nullable Object[] arguments)
            throws InterruptedException, InvocationTargetException {
        return run(method, bean, arguments, EmptyCoroutineContext.INSTANCE);
    }

    private static @Nullable Object run(
            Method method, Object bean, @Nullable Object[] arguments, CoroutineContext context)
            throws InterruptedException, InvocationTargetException {
        try {
            return BuildersKt.runBlocking(
                    context.plus(ThreadContextElementKt.asContextElement(TASK_CONTEXT, TASK_CONTEXT.get())),
                    (scope, continuation) -> start(method, bean, arguments, continuation));
        } catch (InterruptedException e) {
            throw e;
        } catch (Throwable e) {
            throw new InvocationTargetException(e);
        }
    }

    private static @Nullable Object start(
            Method method, Object bean, @Nullable Object[] arguments, Continuation<?> continuation) {
        @Nullable Object[] withContinuation = Arrays.copyOf(arguments, arguments.length + 1);
        withContinuation[arguments.length] = continuation;
        try {
            return method.invoke(bean, withContinuation);
        } catch (InvocationTargetException e) {
            throw Coroutines.<RuntimeException>unchecked(e.getTargetException());
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Throws any exception, as Kotlin code may. */
    @SuppressWarnings("unchecked")
    private static <T extends Throwable> RuntimeException unchecked(Throwable error) throws T {
        throw (T) error;
    }
}
