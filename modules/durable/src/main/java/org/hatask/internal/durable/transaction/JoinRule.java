package org.hatask.internal.durable.transaction;

import static org.springframework.transaction.TransactionDefinition.PROPAGATION_MANDATORY;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NESTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_SUPPORTS;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.ResourceTransactionManager;
import reactor.util.context.ContextView;

/**
 * Decides whether the writable {@code @Transactional} of a task would have joined the caller's transaction, if the method were no task.
 * Needs spring-tx. Thread-safe.
 */
final class JoinRule {

    private static final Set<Integer> JOINING =
            Set.of(PROPAGATION_REQUIRED, PROPAGATION_SUPPORTS, PROPAGATION_MANDATORY, PROPAGATION_NESTED);

    /** Asks a manager whether it has a transaction to join. This propagation never starts one. */
    private static final TransactionDefinition ONLY_JOIN = new DefaultTransactionDefinition(PROPAGATION_MANDATORY);

    private final ListableBeanFactory beans;
    private final Map<String, Optional<TransactionManager>> managersByTask = new ConcurrentHashMap<>();

    JoinRule(ListableBeanFactory beans) {
        this.beans = beans;
    }

    /** Examines the transaction of the calling thread, which must be writable. */
    boolean wouldJoin(TaskDefinition task) {
        if (!(joiningManager(task) instanceof PlatformTransactionManager manager)
                || TransactionScope.isAfterUnobservedCommit()) {
            return false;
        }
        try {
            // Only the owner of a transaction commits it, so this has the effect of an empty method.
            manager.commit(manager.getTransaction(ONLY_JOIN));
            return true;
        } catch (TransactionException e) {
            return false;
        }
    }

    /** Examines the reactive transaction of a subscriber, which must be writable. */
    boolean wouldJoin(TaskDefinition task, ContextView context) {
        // Spring removes the synchronizations before it calls the listeners of a completed transaction.
        return context.get(TransactionContext.class).getSynchronizations() != null
                && joiningManager(task) instanceof ReactiveTransactionManager manager
                && manager.getReactiveTransaction(ONLY_JOIN)
                        .hasElement()
                        .onErrorReturn(false)
                        .contextWrite(context)
                        .toFuture()
                        .getNow(false);
    }

    /** Examines the innermost transactional method of the calling thread, because production lacks the test's own transaction. */
    boolean wouldJoinWithoutTest(TaskDefinition task) {
        RunningMethod caller = Advice.innermostMethod();
        return caller != null
                && !caller.attribute().isReadOnly()
                && caller.attribute().getPropagationBehavior() != PROPAGATION_SUPPORTS
                && resourceOf(caller.manager()).equals(resourceOf(joiningManager(task)));
    }

    static Optional<Object> resourceOf(@Nullable TransactionManager manager) {
        return Optional.ofNullable(
                manager instanceof ResourceTransactionManager resources ? resources.getResourceFactory() : manager);
    }

    /** Returns the manager of the task's annotation, or null unless that annotation is writable and joins a transaction. */
    private @Nullable TransactionManager joiningManager(TaskDefinition task) {
        Optional<TransactionManager> manager = managersByTask.get(task.name());
        if (manager == null) {
            // Another source, such as a pattern of method names, does not show which beans its pointcut matches.
            manager = DeclaredTransaction.of(task, beans).stream()
                    .filter(declared -> declared.source() instanceof AnnotationTransactionAttributeSource
                            && !declared.attribute().isReadOnly()
                            && JOINING.contains(declared.attribute().getPropagationBehavior()))
                    .map(DeclaredTransaction::manager)
                    .findFirst();
            managersByTask.put(task.name(), manager);
        }
        return manager.orElse(null);
    }

    private record RunningMethod(TransactionAttribute attribute, TransactionManager manager) {}

    /** Reads the state of Spring's advice, which Spring exposes only to subclasses. */
    private static final class Advice extends TransactionAspectSupport {

        static @Nullable RunningMethod innermostMethod() {
            TransactionInfo method = currentTransactionInfo();
            TransactionAttribute attribute = method == null ? null : method.getTransactionAttribute();
            return method == null || attribute == null
                    ? null
                    : new RunningMethod(attribute, method.getTransactionManager());
        }
    }
}
