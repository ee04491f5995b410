package org.hatask.internal.definition;

import java.lang.reflect.ParameterizedType;
import java.util.List;
import org.hatask.NodeLoss;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.interceptor.NoRollbackRuleAttribute;
import org.springframework.transaction.interceptor.RuleBasedTransactionAttribute;
import org.springframework.util.ClassUtils;

/**
 * Refuses a task with {@code bulk} if a run that joins several calls could not keep another part of the declaration. {@code
 * MethodSecurity} checks the security rules, because that needs the application's beans.
 */
record BulkCheck(TaskMethod task) {

    private static final boolean SPRING_TX_PRESENT = ClassUtils.isPresent(
            "org.springframework.transaction.annotation.Transactional", BulkCheck.class.getClassLoader());

    /** @throws InvalidTaskException for the first mistake */
    void check(Signature signature, RetrySettings retry) {
        if (StoredSettings.bulk(task) == 0) {
            return;
        }
        refuseIf(
                task.scheduled(),
                "and @Scheduled, but the runs of a schedule have no lists to join",
                "Move @Scheduled to another task that calls this one");
        refuseIf(
                !task.isDurable(), "but is not durable, and only stored tasks can be joined", "Set delivery = DURABLE");
        refuseIf(
                BalanceSettings.hasKey(task.method()) || task.keyParameter() != BalanceSettings.NO_KEY,
                "and @TaskKey, but a run joins tasks regardless of their keys",
                "Remove @TaskKey");
        refuseIf(
                !takesOnlyList(signature),
                "but not the signature void m(List<T>). A run joins the lists of several calls, and has no result"
                        + " for each call",
                "Let the method return void without suspending, and give it one List parameter with a type argument");
        refuseIf(
                retry.onNodeLoss() == NodeLoss.FAIL,
                "and onNodeLoss = FAIL, but the tasks of a failed run must start again, each alone",
                "Remove onNodeLoss = FAIL from the annotation and from " + properties());
        refuseIf(
                retry.isDefault(),
                "but no retry of its own. If one item fails, the method runs again for the other items of that run",
                "Make the method idempotent or @Transactional, and confirm that with retry = @Retry(maxAttempts = 5)"
                        + " or with " + properties() + ".retry (ha.durable.retry does not count)");
        refuseIf(
                StoredSettings.then(task) != null,
                "and then, but the children of a joined run would have no single parent",
                "Remove then from the annotation and from " + properties());
        refuseIf(
                task.hasLimit(),
                "and a limit, but a limit counts single tasks",
                "Use slots instead of the limit in the annotation or in " + properties());
        refuseIf(
                SPRING_TX_PRESENT && Transactions.commitAfterException(task),
                "and a @Transactional with noRollbackFor or dontRollbackOn. A failed run would commit the changes of"
                        + " some items, and their tasks would then repeat those changes",
                "Catch the exception in the method, and give the method a @Transactional without that attribute");
    }

    private boolean takesOnlyList(Signature signature) {
        return task.method().getReturnType() == void.class
                && signature.parameterTypes().size() == 1
                && signature.parameterTypes().getFirst() instanceof ParameterizedType type
                && type.getRawType() == List.class;
    }

    private void refuseIf(boolean conflicts, String problem, String remedy) {
        if (conflicts) {
            throw task.invalid(
                    "has bulk = " + StoredSettings.bulk(task) + " " + problem + ".", remedy + ", or remove bulk.");
        }
    }

    private String properties() {
        return "ha.tasks.\"[" + task.name() + "]\"";
    }

    /** Is loaded only if the application has spring-tx. */
    private static final class Transactions {

        /** Lets Spring find the annotation, which can be Jakarta's, composed, inherited or on the type. */
        static boolean commitAfterException(TaskMethod task) {
            return new AnnotationTransactionAttributeSource(/* publicMethodsOnly= */ false)
                                    .getTransactionAttribute(task.method(), task.beanClass())
                            instanceof RuleBasedTransactionAttribute declared
                    && declared.getRollbackRules().stream().anyMatch(NoRollbackRuleAttribute.class::isInstance);
        }
    }
}
