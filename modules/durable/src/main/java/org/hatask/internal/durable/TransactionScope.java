package org.hatask.internal.durable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.hatask.internal.durable.Transaction.Completion;
import org.hatask.spi.TaskRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/**
 * Tracks whether one transaction of the application has committed, and which actions wait for its completion. The thread of the transaction
 * owns the instance. Needs spring-tx.
 *
 * <p>While Spring runs the callbacks of a completed transaction, Spring still reports an active transaction and keeps the connection bound
 * to the thread. A {@code @Transactional} method that is called there even participates in the completed transaction. A row that is written
 * on that connection is never committed.
 *
 * <p>A scope that {@link TransactionObserver} started tracks the commit exactly. For other transactions, the call stack shows whether such
 * a callback is running, and if so their connection is not used.
 */
public final class TransactionScope implements TransactionSynchronization {

    /** The methods in which Spring runs the callbacks of a completed transaction. */
    private static final Set<String> AFTER_METHODS = Set.of("invokeAfterCommit", "invokeAfterCompletion");

    /** The methods in which Spring only logs the exception of a callback. */
    private static final Set<String> SWALLOWING_METHODS = Set.of("triggerBeforeCompletion", "invokeAfterCompletion");

    /** The keys of the resources that this transaction has bound; null if its start was not observed. */
    private final @Nullable Set<Object> resources;

    private final List<Consumer<Completion>> actions = new ArrayList<>();

    /** The number of actions at each savepoint. A savepoint that is missing here is older than all actions. */
    private final Map<Object, Integer> savepoints = new IdentityHashMap<>(2);

    /** The tasks that wait for the commit, by name and idempotency key. */
    private final Map<List<String>, TaskRecord> keys = new HashMap<>();

    private boolean committed;

    /** Whether an action belongs to an enclosing transaction of another manager, which can commit although this one does not. */
    private boolean joinedEnclosing;

    private @Nullable RuntimeException veto;
    private @Nullable RuntimeException failureAfterCommit;

    private TransactionScope(@Nullable Set<Object> resources) {
        this.resources = resources;
    }

    static void begin(Set<Object> resources) {
        if (TransactionSynchronizationManager.isSynchronizationActive() && current() == null) {
            TransactionSynchronizationManager.registerSynchronization(new TransactionScope(resources));
        }
    }

    private static @Nullable TransactionScope current() {
        if (TransactionSynchronizationManager.isSynchronizationActive()) {
            for (TransactionSynchronization each : TransactionSynchronizationManager.getSynchronizations()) {
                if (each instanceof TransactionScope scope) {
                    return scope;
                }
            }
        }
        return null;
    }

    private static TransactionScope currentOrNew() {
        TransactionScope scope = current();
        if (scope == null) {
            scope = new TransactionScope(null);
            TransactionSynchronizationManager.registerSynchronization(scope);
        }
        return scope;
    }

    static boolean isOpen() {
        if (!TransactionSynchronizationManager.isActualTransactionActive()
                || !TransactionSynchronizationManager.isSynchronizationActive()) {
            return false;
        }
        TransactionScope scope = current();
        return scope == null || !scope.committed;
    }

    /**
     * Returns whether a write to a resource will be committed or rolled back by the transaction that has bound the resource.
     *
     * @param key under which a transaction manager has bound the resource to the calling thread
     */
    public static boolean isWritable(Object key) {
        TransactionScope scope = current();
        if (scope != null && scope.resources != null) {
            return scope.resources.contains(key)
                    ? !scope.committed && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()
                    : !isCalledFrom(AFTER_METHODS);
        }
        return !TransactionSynchronizationManager.isCurrentTransactionReadOnly() && !isCalledFrom(AFTER_METHODS);
    }

    /** Records a write to the resource that is bound under this key. */
    public static void recordWrite(Object key) {
        TransactionScope scope = current();
        if (scope != null && scope.resources != null && !scope.resources.contains(key)) {
            scope.joinedEnclosing = true;
        }
    }

    /** Makes the commit of the current transaction fail, unless the transaction is first rolled back to an earlier savepoint. */
    public static void preventCommit(RuntimeException failure) {
        if (isOpen()) {
            TransactionScope scope = currentOrNew();
            if (scope.veto == null) {
                scope.veto = failure;
                scope.actions.add(completion -> scope.veto = null);
            }
        }
    }

    static void requireCommittable() {
        TransactionScope scope = current();
        if (scope != null) {
            scope.beforeCommit(false);
        }
    }

    static void onCompletion(Consumer<Completion> action) {
        TransactionScope scope = currentOrNew();
        scope.actions.add(action);
        // Repeated registration is harmless, because Spring keeps synchronizations in a set and reports of one scope
        // are equal.
        TransactionSynchronizationManager.registerSynchronization(new FailureReport(scope));
    }

    static TaskRecord firstWithKey(TaskRecord task) {
        TransactionScope scope = currentOrNew();
        return scope.keys.computeIfAbsent(List.of(task.task(), String.valueOf(task.key())), key -> {
            scope.actions.add(completion -> scope.keys.remove(key));
            return task;
        });
    }

    static boolean swallowsExceptions() {
        return isCalledFrom(SWALLOWING_METHODS);
    }

    private static boolean isCalledFrom(Set<String> methods) {
        String caller = TransactionSynchronizationUtils.class.getName();
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(
                        frame -> frame.getClassName().equals(caller) && methods.contains(frame.getMethodName())));
    }

    /** Runs first, so that the commit is recorded before a callback of the application can submit a task. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public void savepoint(Object savepoint) {
        if (!actions.isEmpty()) {
            savepoints.put(savepoint, actions.size());
        }
    }

    @Override
    public void savepointRollback(Object savepoint) {
        int retained = savepoints.getOrDefault(savepoint, 0);
        savepoints.values().removeIf(size -> size > retained);
        complete(retained, Completion.ROLLED_BACK);
    }

    @Override
    public void beforeCommit(boolean readOnly) {
        if (veto != null) {
            throw veto;
        }
    }

    @Override
    public void afterCommit() {
        committed = true;
        complete(0, Completion.COMMITTED);
    }

    /** Runs the remaining actions. Actions remain after a commit if this scope was created during the {@code afterCommit} callbacks. */
    @Override
    public void afterCompletion(int status) {
        complete(
                0,
                switch (status) {
                    case STATUS_COMMITTED -> Completion.COMMITTED;
                    case STATUS_ROLLED_BACK -> Completion.ROLLED_BACK;
                    default -> Completion.UNKNOWN;
                });
    }

    private void complete(int from, Completion completion) {
        List<Consumer<Completion>> waiting = actions.subList(from, actions.size());
        List<Consumer<Completion>> due = List.copyOf(waiting);
        waiting.clear();
        for (Consumer<Completion> action : due) {
            try {
                action.accept(
                        joinedEnclosing && completion == Completion.ROLLED_BACK ? Completion.UNKNOWN : completion);
            } catch (RuntimeException e) {
                // The action has logged the failure. The remaining actions must still run.
                if (failureAfterCommit == null) {
                    failureAfterCommit = e;
                }
            }
        }
    }

    /** Throws an action's failure to the caller of the commit. Runs late, because Spring skips all later callbacks after an exception. */
    private record FailureReport(TransactionScope scope) implements TransactionSynchronization {

        @Override
        public void afterCommit() {
            if (scope.failureAfterCommit != null) {
                throw scope.failureAfterCommit;
            }
        }
    }
}
