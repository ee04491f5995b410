package org.hatask.internal.standby;

import java.lang.reflect.Method;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.hatask.StandbyException;
import org.hatask.internal.cluster.DefaultReturnValue;
import org.hatask.internal.execute.TaskInvoker;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.aop.support.AopUtils;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.Lifecycle;
import org.springframework.context.Phased;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.EventListener;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The innermost advice on the proxy of a {@code @MasterOnly} bean. The proxy exists on every node, but the bean only
 * on the master, which is also called the primary. Forwards a call to the bean if the bean exists on this node, and
 * otherwise throws or returns a default. The bean is looked up only here, because outer advice may delay the call, for
 * example until there is a new primary. Thread-safe.
 */
final class PrimaryGate implements MethodInterceptor {

    /** Determines how a call is handled while the bean does not exist. */
    private enum MethodKind {
        /** An ordinary method. The call throws a {@link StandbyException}. */
        BUSINESS,
        /** An event listener. The event is ignored. */
        LISTENER,
        /** A lifecycle method. The proxy behaves like a stopped bean. */
        LIFECYCLE,
        /** A method that the container or a logger calls on any bean, such as {@code toString}. Returns a default. */
        METADATA
    }

    private final PrimaryScope scope;
    private final MarkedBean bean;
    private final Map<Method, MethodKind> kinds = new ConcurrentHashMap<>();

    PrimaryGate(PrimaryScope scope, MarkedBean bean) {
        this.scope = scope;
        this.bean = bean;
    }

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        Method method = invocation.getMethod();
        if (method.getDeclaringClass() == ScopedObject.class) {
            return scopedObject(method);
        }
        MethodKind kind = kinds.computeIfAbsent(method, this::kindOf);
        Object target = createsBean(kind) ? scope.getOrCreate(bean) : scope.existing(bean.name());
        if (target != null) {
            Object result = AopUtils.invokeJoinpointUsingReflection(target, method, invocation.getArguments());
            // A method that returns "this" must not expose the bean, which is destroyed on demotion.
            return result == target && invocation instanceof ProxyMethodInvocation proxyInvocation
                    ? proxyInvocation.getProxy()
                    : result;
        }
        if (kind == MethodKind.BUSINESS && TaskInvoker.executesAllTaskOf(bean.name())) {
            return null; // A bean that does not exist has no state that the task could maintain.
        }
        return switch (kind) {
            case BUSINESS -> throw new StandbyException(standbyMessage());
            case LISTENER -> DefaultReturnValue.of(method.getReturnType());
            case LIFECYCLE -> lifecycleDefault(method, invocation.getArguments());
            case METADATA -> metadataDefault(method);
        };
    }

    /**
     * Returns whether the call may create a missing bean. An ordinary call may. An event creates only a lazy bean,
     * after the promotion has finished.
     */
    private boolean createsBean(MethodKind kind) {
        return kind == MethodKind.BUSINESS
                || kind == MethodKind.LISTENER && scope.phase() == PrimaryScope.ScopePhase.OPEN;
    }

    private MethodKind kindOf(Method method) {
        if (isOnApplicationEvent(method)) {
            return MethodKind.LISTENER;
        }
        // start() counts as an ordinary method, so that it throws on standby instead of appearing to succeed.
        if (!method.getName().equals("start")
                && (is(method, SmartLifecycle.class) || is(method, Lifecycle.class) || is(method, Phased.class))) {
            return MethodKind.LIFECYCLE;
        }
        if (ReflectionUtils.isToStringMethod(method)
                || is(method, Ordered.class)
                || is(method, ApplicationListener.class)) {
            return MethodKind.METADATA;
        }
        Method specific = AopUtils.getMostSpecificMethod(method, bean.type());
        return AnnotatedElementUtils.hasAnnotation(specific, EventListener.class)
                ? MethodKind.LISTENER
                : MethodKind.BUSINESS;
    }

    private boolean is(Method method, Class<?> type) {
        return type.isAssignableFrom(bean.type())
                && ClassUtils.hasMethod(type, method.getName(), method.getParameterTypes());
    }

    /** Matches by name, because the parameter may be any subtype of {@link ApplicationEvent}. */
    private boolean isOnApplicationEvent(Method method) {
        return ApplicationListener.class.isAssignableFrom(bean.type())
                && method.getName().equals("onApplicationEvent")
                && method.getParameterCount() == 1
                && ApplicationEvent.class.isAssignableFrom(method.getParameterTypes()[0]);
    }

    /** Behaves like a stopped bean without automatic startup, because only a promotion starts the bean. */
    private @Nullable Object lifecycleDefault(Method method, @Nullable Object[] arguments) {
        if (arguments.length == 1 && arguments[0] instanceof Runnable stopped) {
            stopped.run();
        }
        return method.getName().equals("getPhase")
                ? SmartLifecycle.DEFAULT_PHASE
                : DefaultReturnValue.of(method.getReturnType());
    }

    private Object metadataDefault(Method method) {
        // The return type identifies the method: supportsAsyncExecution, getOrder or toString.
        if (method.getReturnType() == boolean.class) {
            return true;
        }
        return method.getReturnType() == int.class
                ? Ordered.LOWEST_PRECEDENCE
                : "@MasterOnly bean '" + bean.name() + "' (not active on this node)";
    }

    private Object scopedObject(Method method) {
        if (method.getName().equals("removeFromScope")) {
            // Always throws, because only a demotion removes the bean.
            scope.remove(bean.targetName());
        }
        Object target = scope.getOrCreate(bean);
        if (target == null) {
            throw new StandbyException(standbyMessage());
        }
        return target;
    }

    private String standbyMessage() {
        String why =
                switch (scope.phase()) {
                    case CLOSED -> "this node is on standby";
                    case OPENING -> "this node is still being promoted and has not created the bean yet";
                    case OPEN, CLOSING -> "this node is being demoted";
                };
        return "Bean '" + bean.name() + "' is not available: it is marked with @MasterOnly and " + why
                + ". Call the bean through a @HaTask method, which runs on the primary, or promote this node."
                + " /actuator/ha shows the current primary.";
    }
}
