package org.hatask.internal.masteronly;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import org.hatask.internal.definition.Coroutines;
import org.hatask.internal.definition.KotlinFunctions;
import org.hatask.internal.definition.TaskDefinitionFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.support.ScheduledMethodRunnable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Replaces Spring's {@code @Scheduled} processor. Leaves out the tasks, because the cluster runs their schedules, and runs the methods of a
 * {@code @MasterOnly} bean in the context of that bean.
 */
public final class ScheduledMethodProcessor extends ScheduledAnnotationBeanPostProcessor {

    /** The suspending function that {@link #processScheduled} is registering on this thread. */
    private static final ScopedValue<Method> SUSPENDING = ScopedValue.newInstance();

    /** Replaces the definition of Spring's processor. The bean is found by type, because its name differs between Spring versions. */
    static void install(ConfigurableListableBeanFactory beans) {
        BeanDefinitionRegistry registry = (BeanDefinitionRegistry) beans;
        for (String name : beans.getBeanNamesForType(ScheduledAnnotationBeanPostProcessor.class, true, false)) {
            BeanDefinition original = registry.getBeanDefinition(name);
            if (original.getRole() == BeanDefinition.ROLE_INFRASTRUCTURE
                    && !ScheduledMethodProcessor.class.getName().equals(original.getBeanClassName())) {
                RootBeanDefinition replacement = new RootBeanDefinition(ScheduledMethodProcessor.class);
                replacement.setRole(BeanDefinition.ROLE_INFRASTRUCTURE);
                replacement.getPropertyValues().addPropertyValues(original.getPropertyValues());
                registry.removeBeanDefinition(name);
                registry.registerBeanDefinition(name, replacement);
            }
        }
    }

    @Override
    protected void processScheduled(Scheduled scheduled, Method method, Object bean) {
        boolean isSuspending = KotlinFunctions.isSuspending(method);
        // Spring rejects a method with parameters.
        boolean isValid = method.getParameterCount() == (isSuspending ? 1 : 0);
        if (isValid
                && TaskDefinitionFactory.taskMethods(AopProxyUtils.ultimateTargetClass(bean))
                        .contains(method)) {
            return;
        }
        if (isValid && isSuspending && ComponentRun.scheduling(bean) != null) {
            processSuspending(scheduled, method, bean);
        } else {
            super.processScheduled(scheduled, method, bean);
        }
    }

    /** Lets a plain method stand in for a Kotlin {@code suspend} function, which Spring would schedule without {@link #createRunnable}. */
    private void processSuspending(Scheduled scheduled, Method method, Object bean) {
        ScopedValue.where(SUSPENDING, method)
                .run(() -> super.processScheduled(scheduled, ClassUtils.getMethod(Object.class, "toString"), bean));
    }

    @Override
    protected Runnable createRunnable(Object target, Method method, @Nullable String qualifier) {
        Runnable plain = super.createRunnable(target, method, qualifier);
        ComponentRun component = ComponentRun.scheduling(target);
        if (component == null) {
            return plain;
        }
        Method invocable = AopUtils.selectInvocableMethod(SUSPENDING.orElse(method), target.getClass());
        Runnable call = SUSPENDING.isBound() ? () -> callSuspending(target, invocable) : plain;
        // Code that lists scheduled methods checks for this type.
        return new ScheduledMethodRunnable(target, invocable) {
            @Override
            public @Nullable String getQualifier() {
                return qualifier;
            }

            @Override
            public void run() {
                component.invokeScheduled(invocable, call);
            }
        };
    }

    /** Calls a {@code suspend} function and waits for its end. */
    private static void callSuspending(Object target, Method method) {
        ReflectionUtils.makeAccessible(method);
        try {
            Coroutines.run(method, target, new Object[0]);
        } catch (InvocationTargetException e) {
            ReflectionUtils.rethrowRuntimeException(e.getTargetException());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
