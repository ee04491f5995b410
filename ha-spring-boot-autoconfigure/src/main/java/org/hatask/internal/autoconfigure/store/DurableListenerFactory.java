package org.hatask.internal.autoconfigure.store;

import java.lang.reflect.Method;
import java.util.Map;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.internal.definition.InvalidTaskException;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.DurableEventListener;
import org.hatask.internal.intercept.HaTaskBeanPostProcessor;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.EventListenerFactory;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationAwareOrderComparator;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.util.function.SingletonSupplier;

/** Creates a {@link DurableEventListener} for each event listener that is a durable task. Needs spring-tx. */
public final class DurableListenerFactory implements EventListenerFactory, Ordered {

    private final ListableBeanFactory beans;

    public DurableListenerFactory(ListableBeanFactory beans) {
        this.beans = beans;
    }

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    /** Accepts every task. The delivery can be configured by task name, which depends on the name of the bean. */
    @Override
    public boolean supportsMethod(Method method) {
        return AnnotatedElementUtils.hasAnnotation(method, HaTask.class);
    }

    @Override
    public ApplicationListener<?> createApplicationListener(String beanName, Class<?> type, Method method) {
        Method declared = AopUtils.getMostSpecificMethod(method, type);
        Map<Method, TaskDefinition> tasks =
                beans.getBean(HaTaskBeanPostProcessor.class).definitions(beanName, type);
        // The tasks of an import or a repository are the methods of its interface, not those of its proxy class.
        TaskDefinition task = tasks.containsKey(declared) ? tasks.get(declared) : tasks.get(method);
        TransactionalEventListener annotation =
                AnnotatedElementUtils.findMergedAnnotation(declared, TransactionalEventListener.class);
        TransactionPhase phase = annotation == null ? null : annotation.phase();
        // A task for a rollback cannot be stored in the transaction, so Spring's listener is right for that phase.
        if (task == null || !task.isDurable() || phase == TransactionPhase.AFTER_ROLLBACK) {
            return nextFactory(declared).createApplicationListener(beanName, type, method);
        }
        if (phase == TransactionPhase.BEFORE_COMMIT) {
            throw new InvalidTaskException(
                    "Task '" + task
                            + "' is a durable listener with the phase BEFORE_COMMIT. A durable task starts after"
                            + " the commit, so it can neither write in the transaction nor prevent the commit.",
                    "Remove @HaTask to run the listener in the transaction, or remove the phase to run it after the commit.");
        }
        return new DurableEventListener(
                task, type, method, phase, SingletonSupplier.of(() -> beans.getBean(HaTasks.class)));
    }

    private EventListenerFactory nextFactory(Method method) {
        return beans.getBeansOfType(EventListenerFactory.class, false, false).values().stream()
                .filter(factory -> factory != this && factory.supportsMethod(method))
                .min(AnnotationAwareOrderComparator.INSTANCE)
                .orElseThrow();
    }
}
