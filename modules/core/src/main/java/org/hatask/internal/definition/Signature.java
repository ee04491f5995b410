package org.hatask.internal.definition;

import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import org.hatask.internal.codec.StateFormat;
import org.reactivestreams.Publisher;
import org.springframework.context.event.EventListener;
import org.springframework.core.GenericTypeResolver;
import org.springframework.core.ReactiveAdapter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.ResolvableType;
import org.springframework.core.annotation.AnnotatedElementUtils;
import reactor.core.publisher.Mono;

/**
 * The method of a task, and the types of the values that travel between nodes.
 *
 * @param beanName the name of the bean that has the method
 * @param method the method, as declared by the bean's class
 * @param parameterTypes the generic types of the parameters
 * @param resultType the generic type of the result; for a future or {@code Mono}, the type of its value
 * @param text the parameter and result types as text, which must be equal on the calling and the executing node
 * @param async whether the method returns a {@code CompletableFuture} or a {@code Mono}, or suspends its
 *     caller until the result arrives, so that the caller does not block
 * @param sharedPackages the packages of the interfaces through which a client can call the task. Their classes are allowed in its values
 */
public record Signature(
        String beanName,
        Method method,
        List<Type> parameterTypes,
        Type resultType,
        String text,
        boolean async,
        Set<String> sharedPackages) {

    public Signature {
        parameterTypes = List.copyOf(parameterTypes);
        sharedPackages = Set.copyOf(sharedPackages);
    }

    /** Returns whether the method returns a {@code Mono}. The subscription then executes the task, not the call. */
    public boolean isReactive() {
        return method.getReturnType() == Mono.class;
    }

    /** Returns whether the method is a Kotlin {@code suspend} function; see {@link Coroutines}. */
    public boolean isSuspending() {
        return KotlinFunctions.isSuspending(method);
    }

    /** Reads the signature, and checks that calls can be intercepted and that their values are serializable. */
    static Signature read(TaskMethod task, StateFormat format, Set<String> sharedPackages) {
        Method method = task.method();
        KotlinFunctions.check(task.where(), task.beanClass(), method);
        checkInterceptable(task);
        checkReactive(task);
        if (task.isDurable()) {
            checkDurableResult(task);
        }
        List<Type> parameters = parameterTypes(task, format);
        boolean async = returnsAsyncFuture(task)
                || CompletableFuture.class == method.getReturnType()
                || Mono.class == method.getReturnType();
        Type result = resultType(task, format, async);
        if (task.isDurable()) {
            parameters.forEach(type -> refuseCredentials(task, format, "parameter", type));
            refuseCredentials(task, format, "result", result);
        }
        // A durable function without a result returns as soon as its task is stored, as a void method does.
        boolean suspends = KotlinFunctions.isSuspending(method) && (!task.isDurable() || result != void.class);
        String text = parameters.stream().map(Type::getTypeName).collect(Collectors.joining(",", "(", ")"))
                + result.getTypeName();
        return new Signature(task.beanName(), method, parameters, result, text, async || suspends, sharedPackages);
    }

    private static void checkInterceptable(TaskMethod task) {
        int modifiers = task.method().getModifiers();
        String kind = Modifier.isPrivate(modifiers)
                ? "private"
                : Modifier.isStatic(modifiers) ? "static" : Modifier.isFinal(modifiers) ? "final" : null;
        if (kind != null) {
            throw task.invalid(
                    "is annotated with @HaTask but is " + kind + ", so calls cannot be intercepted.",
                    "Make the method public, and neither static nor final.");
        }
        if (Modifier.isFinal(task.beanClass().getModifiers())
                && task.beanClass().getInterfaces().length == 0) {
            throw task.invalid(
                    "is annotated with @HaTask but its class is final, so calls cannot be intercepted.",
                    "Remove 'final' from class " + task.beanClass().getName()
                            + " (a record is final, too), or let it implement an interface with the method.");
        }
    }

    /**
     * Rejects a stream such as a {@code Flux}, which would have to stay open between two nodes. Spring subscribes to
     * any reactive result of a scheduled method, but a run subscribes only to a {@code Mono}.
     */
    private static void checkReactive(TaskMethod task) {
        Class<?> result = task.method().getReturnType();
        if (result != Mono.class && Publisher.class.isAssignableFrom(result)) {
            throw task.invalid(
                    "returns " + result.getName() + ", but a stream cannot be sent to another node.",
                    "Return a Mono instead, such as flux.collectList().");
        }
        ReactiveAdapter adapter =
                task.scheduled() ? ReactiveAdapterRegistry.getSharedInstance().getAdapter(result) : null;
        if (result != Mono.class && adapter != null && adapter.getDescriptor().isDeferred()) {
            throw task.invalid(
                    "has @Scheduled and returns " + result.getName() + ", to which a run would not subscribe.",
                    "Convert the result to a Mono.");
        }
    }

    /**
     * Rejects a durable task that returns a plain value. Its caller cannot block for the
     * value, because the task may finish long after the caller has stopped.
     */
    private static void checkDurableResult(TaskMethod task) {
        Class<?> result = task.method().getReturnType();
        if (result != void.class
                && !KotlinFunctions.isSuspending(task.method())
                && AnnotatedElementUtils.hasAnnotation(task.method(), EventListener.class)) {
            throw task.invalid(
                    "is a durable event listener but returns " + result.getName()
                            + ". The returned event would be lost if the publishing node stopped.",
                    "Return void, and publish further events in the method with an ApplicationEventPublisher.");
        }
        if (!returnsAsyncFuture(task)
                && result != void.class
                && result != CompletableFuture.class
                && !KotlinFunctions.isSuspending(task.method())) {
            throw task.invalid(
                    "is a durable task but returns " + result.getName() + ".",
                    "Return void or a CompletableFuture of the value, or remove delivery = DURABLE.");
        }
    }

    /** Returns whether the method returns the plain {@code Future} that {@code @Async} methods often declare. */
    private static boolean returnsAsyncFuture(TaskMethod task) {
        return task.method().getReturnType() == Future.class && task.hasAsync();
    }

    private static List<Type> parameterTypes(TaskMethod task, StateFormat format) {
        List<Type> types = new ArrayList<>();
        Type[] declared = KotlinFunctions.parameterTypes(task.method());
        for (int i = 0; i < declared.length; i++) {
            Type type = GenericTypeResolver.resolveType(declared[i], task.beanClass());
            requireSerializable(task, format, task.method().getParameters()[i].getName(), type);
            types.add(type);
        }
        return types;
    }

    private static Type resultType(TaskMethod task, StateFormat format, boolean async) {
        Type declared = GenericTypeResolver.resolveType(KotlinFunctions.returnType(task.method()), task.beanClass());
        if (!async && Future.class.isAssignableFrom(task.method().getReturnType())) {
            throw task.invalid(
                    "returns " + task.method().getReturnType().getName() + ", which cannot be sent to another node.",
                    "Return the value itself, void, or a CompletableFuture or Mono of the value.");
        }
        Type type = async ? ResolvableType.forType(declared).getGeneric(0).getType() : declared;
        if (type != void.class && type != Void.class) {
            requireSerializable(task, format, "result", type);
        }
        return type;
    }

    private static void requireSerializable(TaskMethod task, StateFormat format, String label, Type type) {
        String problem = format.findProblem(label, type);
        if (problem != null) {
            throw task.invalid(
                    "cannot be called on another node: " + problem + ".",
                    "Pass only the data that the method needs, for example as a record, or declare the field"
                            + " transient to exclude it from serialization.");
        }
    }

    private static void refuseCredentials(TaskMethod task, StateFormat format, String label, Type type) {
        for (Class<?> declared : format.declaredClasses(type)) {
            if (CredentialTypes.includes(declared)) {
                throw task.invalid(
                        "is durable and would store credentials: its " + label + " of type " + type.getTypeName()
                                + " is or contains a " + declared.getName() + ".",
                        "Use the user's name or id instead, or declare the field transient. The task already runs as its caller, and a TaskUserResolver bean can load the principal.");
            }
        }
    }
}
