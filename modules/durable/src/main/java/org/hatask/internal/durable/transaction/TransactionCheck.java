package org.hatask.internal.durable.transaction;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hatask.HaTaskRejectedException;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.CallerTransactions;
import org.hatask.internal.intercept.CallerCheck;
import org.hatask.internal.proxy.TestSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.SingletonSupplier;
import reactor.util.context.ContextView;

/**
 * Refuses a direct call whose {@code @Transactional} {@linkplain JoinRule would have joined} the caller's writing transaction. Other
 * direct calls carry the names of their enclosing transactions, for {@link TransactionObserver}. Warns once per task of a call in a reactive
 * transaction, and of a caller that holds a database connection. Thread-safe.
 */
public final class TransactionCheck implements CallerCheck {

    private static final Logger log = LoggerFactory.getLogger(TransactionCheck.class);

    private final TestSupport tests;
    private final Map<String, Boolean> suspendingTasks = new ConcurrentHashMap<>();
    private final Set<String> checkedTasks = ConcurrentHashMap.newKeySet();
    private final Set<String> tasksCalledWithConnection = ConcurrentHashMap.newKeySet();

    /** Used only in a transaction, because spring-tx is optional. */
    private final Supplier<JoinRule> rule;

    public TransactionCheck(TestSupport tests, ListableBeanFactory beans) {
        this.tests = tests;
        this.rule = SingletonSupplier.of(() -> new JoinRule(beans));
    }

    @Override
    public void beforeCall(TaskDefinition task) {
        if (task.isDurable()) {
            return;
        }
        if (tests.isInTestTransaction()) {
            refuseIf(rule.get().wouldJoinWithoutTest(task), task);
            return;
        }
        if (Transaction.isWriting()) {
            refuseIf(rule.get().wouldJoin(task), task);
        }
        try {
            checkConnection(task);
        } catch (RuntimeException e) {
            // A closed entity manager throws, for example. A warning must not fail the call.
            log.debug("Could not check whether the caller of task {} holds a connection", task, e);
        }
    }

    @Override
    public Set<String> callerTransactions(TaskDefinition task) {
        Set<String> inherited = CallerTransactions.ofCurrentTask();
        Set<String> own = Transaction.writingManagers();
        // In the transaction of a test, the task runs on this thread and joins that transaction.
        if ((inherited.isEmpty() && own.isEmpty()) || tests.isInTestTransaction() || commitsSeparately(task)) {
            return Set.of();
        }
        return Stream.concat(inherited.stream(), own.stream()).collect(Collectors.toUnmodifiableSet());
    }

    @Override
    public void beforeSubscription(TaskDefinition task, ContextView context) {
        if (!task.isDurable() && Transaction.isWriting(context)) {
            refuseIf(rule.get().wouldJoin(task, context), task);
            reportReactiveTransaction(task);
        }
    }

    private static void refuseIf(boolean wouldJoin, TaskDefinition task) {
        if (wouldJoin) {
            throw new HaTaskRejectedException(
                    "Task " + task + " was not started: it is @Transactional and is called inside a writable"
                            + " transaction, which a task cannot join. Its changes would stay if the caller rolls"
                            + " back. To commit both together, move @HaTask to the method that starts the transaction."
                            + " To run the task only after the commit, set delivery = DURABLE. If a separate commit is"
                            + " meant, give the task @Transactional(propagation = REQUIRES_NEW), or NOT_SUPPORTED if"
                            + " it writes nothing.",
                    task.name(),
                    null);
        }
    }

    private boolean commitsSeparately(TaskDefinition task) {
        return suspendingTasks.computeIfAbsent(
                task.name(), _ -> suspendsTransaction(task.signature().method()));
    }

    /** The begin of a reactive transaction cannot be refused, because it runs on any thread, without the context of the task. */
    private void reportReactiveTransaction(TaskDefinition task) {
        if (!commitsSeparately(task) && checkedTasks.add(task.name())) {
            log.warn(
                    "Task {} is called inside a writable reactive transaction, which a task cannot join. Its changes stay if the"
                            + " caller rolls back. Call the task outside the transaction, move @HaTask to the method that"
                            + " starts the transaction, or use delivery = DURABLE",
                    task);
        }
    }

    private void checkConnection(TaskDefinition task) {
        DataSource pool = Transaction.poolOfHeldConnection();
        if (pool != null && tasksCalledWithConnection.add(task.name())) {
            // The pool's toString() may contain a URL with a password.
            Method name = ClassUtils.getMethodIfAvailable(pool.getClass(), "getPoolName");
            log.warn(
                    "Task {} is called while its caller holds a connection of the connection pool {}. If the task needs a"
                            + " connection too, waiting callers can exhaust the pool, and their tasks then fail with the pool's"
                            + " timeout. {}",
                    task,
                    name == null ? pool.getClass().getName() : ReflectionUtils.invokeMethod(name, pool),
                    HeldConnections.isBoundByTransaction()
                            ? "Call the task outside of transactions, also read-only ones"
                            : "Set spring.jpa.open-in-view=false. Otherwise the request also keeps its entities, and saving one of"
                                    + " them after the call silently undoes the task's changes to that entity");
        }
    }

    /** Reads the annotation by name, because spring-tx is optional. */
    private static boolean suspendsTransaction(Method method) {
        for (AnnotatedElement element : List.of(method, method.getDeclaringClass())) {
            MergedAnnotations annotations = MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY);
            MergedAnnotation<?> spring = annotations.get("org.springframework.transaction.annotation.Transactional");
            MergedAnnotation<?> jakarta = annotations.get("jakarta.transaction.Transactional");
            if (spring.isPresent() || jakarta.isPresent()) {
                return (spring.isPresent() ? spring.getValue("propagation") : jakarta.getValue("value"))
                        .map(Object::toString)
                        .filter(Set.of("REQUIRES_NEW", "NOT_SUPPORTED")::contains)
                        .isPresent();
            }
        }
        return false;
    }
}
