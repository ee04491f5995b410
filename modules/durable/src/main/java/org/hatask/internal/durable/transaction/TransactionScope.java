package org.hatask.internal.durable.transaction;

import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.transaction.Transaction.Completion;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;
import reactor.util.context.ContextView;

/**
 * Tracks whether one transaction of the application has committed, and which actions wait for its completion. This is a
 * transaction synchronization, not a Spring bean scope. The thread of the transaction owns the instance. Needs
 * spring-tx.
 *
 * <p>After a commit, Spring runs the after-commit and after-completion callbacks. During these callbacks, Spring still
 * reports an active transaction and keeps the connection bound to the thread. A {@code @Transactional} method that is
 * called there even participates in the completed transaction. A row that is written on that connection is never
 * committed. This class detects the situation in one of two ways:
 *
 * <ol>
 * <li>If {@link TransactionObserver} saw the transaction start, the scope exists from the start and records the commit.
 * <li>Otherwise the scope is created at its first use and may have missed the commit. {@link #isWritable} then searches
 *     the call stack for the Spring methods that run those callbacks.
 * </ol>
 *
 * <p>Each action runs once: when the transaction completes, or when a rollback to a savepoint undoes the work that
 * added the action.
 */
public final class TransactionScope implements TransactionSynchronization {

    /** The methods in which Spring runs the callbacks of a completed transaction. */
    private static final Set<String> AFTER_COMPLETION_METHODS = Set.of("invokeAfterCommit", "invokeAfterCompletion");

    /** The methods in which Spring runs the callbacks of a transaction that is about to complete. */
    private static final Set<String> BEFORE_COMPLETION_METHODS =
            Set.of("triggerBeforeCommit", "triggerBeforeCompletion");

    /** The methods in which Spring only logs the exception of a callback. */
    private static final Set<String> SWALLOWING_METHODS = Set.of("triggerBeforeCompletion", "invokeAfterCompletion");

    /** The scopes of the enclosing transactions of this thread, the innermost first. Not set if there are none. */
    private static final ThreadLocal<Deque<TransactionScope>> SUSPENDED = new ThreadLocal<>();

    /** See {@link Transaction#ignoreOutermostWhile}. Set only in tests. */
    static final ThreadLocal<BooleanSupplier> IGNORES_OUTERMOST = new ThreadLocal<>();

    /** The scopes whose commit has failed, until {@link #afterFailedCommit} gets the exception. Spring passes none to a synchronization. */
    private static final Map<TransactionExecution, TransactionScope> FAILED_COMMITS = new ConcurrentHashMap<>();

    /** The SQL states with which a database refuses a commit: a deferred constraint, a serialization failure or a deadlock. */
    private static final Pattern ROLLBACK_STATES = Pattern.compile("23...|40001|40002|40P01");

    /** The keys of the resources that this transaction has bound; null if its start was not observed. */
    private final @Nullable List<Object> resourceKeys;

    /** The resources with these keys. An inner transaction may bind another resource with the same key. */
    private final List<@Nullable Object> resources = new ArrayList<>();

    /** The name of the transaction manager; null if the transaction is read-only, or its start was not observed. */
    private final @Nullable String writingManager;

    private final List<Consumer<Completion>> actions = new ArrayList<>();

    /** @param actions the number of actions that existed at the savepoint */
    private record Savepoint(Object handle, int actions) {}

    /** The latest savepoint is the first. A savepoint that was set before the first action has no entry. */
    private final Deque<Savepoint> savepoints = new ArrayDeque<>(2);

    /** The tasks that wait for the commit, by name and idempotency key. */
    private final Map<List<String>, TaskRecord> tasksByIdempotencyKey = new HashMap<>();

    private final IdentityHashMap<Object, Object> valuesSinceSavepoint = new IdentityHashMap<>(2);

    private final List<Consumer<TransactionStatus>> lastWrites = new ArrayList<>();

    private final List<DeferredWrite> deferredWrites = new ArrayList<>();

    /** Whether the commit has begun, so that a further deferred write must be prepared at once. */
    private boolean preparesAtOnce;

    /** The transaction, while Spring is about to report the result of its commit to {@link TransactionObserver}. */
    private @Nullable TransactionExecution committing;

    private boolean committed;

    /**
     * Whether a write used the connection of an enclosing transaction of another transaction manager. That write can
     * still be committed after this transaction rolls back, so the actions then receive UNKNOWN instead of ROLLED_BACK.
     */
    private boolean wroteInEnclosingTransaction;

    /** The exception with which the commit must fail; null if the transaction may commit. */
    private @Nullable RuntimeException veto;

    /** The first exception that an action has thrown. {@link FailureReport} throws it to the caller of the commit. */
    private @Nullable RuntimeException failureAfterCommit;

    private TransactionScope(@Nullable List<Object> resourceKeys, @Nullable String writingManager) {
        this.writingManager = writingManager;
        this.resourceKeys = resourceKeys;
        if (resourceKeys != null) {
            resourceKeys.forEach(key -> resources.add(TransactionSynchronizationManager.getResource(key)));
        }
    }

    /** Creates the scope of a transaction that has just started and has bound the resources with these keys. */
    static void begin(List<Object> resources, @Nullable String writingManager) {
        if (TransactionSynchronizationManager.isSynchronizationActive() && current() == null) {
            TransactionSynchronizationManager.registerSynchronization(new TransactionScope(resources, writingManager));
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
            scope = new TransactionScope(null, null);
            TransactionSynchronizationManager.registerSynchronization(scope);
        }
        return scope;
    }

    /** Returns whether the calling thread is in a transaction that is not known to have committed. */
    static boolean isOpen() {
        if (!TransactionSynchronizationManager.isActualTransactionActive()
                || !TransactionSynchronizationManager.isSynchronizationActive()) {
            return false;
        }
        TransactionScope scope = current();
        return (scope == null || !scope.committed) && !isIgnored();
    }

    static @Nullable Throwable reasonOfFailedRollback(Throwable error) {
        return error instanceof TransactionSystemException rollback ? rollback.getApplicationException() : null;
    }

    static boolean isIgnored() {
        BooleanSupplier condition = IGNORES_OUTERMOST.get();
        return condition != null && SUSPENDED.get() == null && condition.getAsBoolean();
    }

    static boolean isWriting() {
        return isOpen() && !TransactionSynchronizationManager.isCurrentTransactionReadOnly();
    }

    /** Implements {@link Transaction#writingManagers}. An inner transaction of another manager suspends a scope, but not its resources. */
    static Set<String> writingManagers() {
        if (!TransactionSynchronizationManager.isSynchronizationActive() || isIgnored()) {
            return Set.of();
        }
        Collection<Object> bound =
                TransactionSynchronizationManager.getResourceMap().values();
        Stream<TransactionScope> enclosing = Stream.ofNullable(SUSPENDED.get())
                .flatMap(Deque::stream)
                .filter(scope -> !Collections.disjoint(scope.resources, bound));
        return Stream.concat(Stream.ofNullable(current()), enclosing)
                .filter(scope -> !scope.committed)
                .flatMap(scope -> Stream.ofNullable(scope.writingManager))
                .collect(Collectors.toSet());
    }

    /** Returns whether the calling thread runs the callbacks after the commit of a transaction whose start was not observed. */
    static boolean isAfterUnobservedCommit() {
        TransactionScope scope = current();
        return (scope == null || scope.resourceKeys == null) && isCalledFrom(AFTER_COMPLETION_METHODS);
    }

    static boolean isWriting(ContextView context) {
        TransactionContext transaction = context.getOrDefault(TransactionContext.class, null);
        return transaction != null
                && transaction.isActualTransactionActive()
                && !transaction.isCurrentTransactionReadOnly();
    }

    /**
     * Returns whether a write to a resource will be committed or rolled back by the transaction that has bound the resource.
     *
     * @param resourceKey the key of the resource in {@link TransactionSynchronizationManager}, such as a data source
     */
    public static boolean isWritable(Object resourceKey) {
        if (isIgnored()) {
            return false;
        }
        TransactionScope scope = current();
        if (scope != null && scope.resourceKeys != null) {
            // A resource that this transaction has not bound belongs to an enclosing transaction. The commit and the
            // read-only flag of this transaction say nothing about such a resource.
            return scope.resourceKeys.contains(resourceKey)
                    ? !scope.committed && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()
                    : !isCalledFrom(AFTER_COMPLETION_METHODS);
        }
        return !TransactionSynchronizationManager.isCurrentTransactionReadOnly()
                && !isCalledFrom(AFTER_COMPLETION_METHODS);
    }

    /**
     * Must be called for each write to a resource. Records whether the resource belongs to an enclosing transaction.
     */
    public static void recordWrite(Object resourceKey) {
        TransactionScope scope = current();
        if (scope != null && scope.resourceKeys != null && !scope.resourceKeys.contains(resourceKey)) {
            scope.wroteInEnclosingTransaction = true;
        }
    }

    /** Makes the commit of the current transaction fail, unless the transaction is first rolled back to an earlier savepoint. */
    public static void preventCommit(RuntimeException failure) {
        if (isOpen()) {
            TransactionScope scope = currentOrNew();
            if (scope.veto == null) {
                scope.veto = failure;
                // A rollback to an earlier savepoint runs this action, which allows the commit again.
                scope.actions.add(completion -> scope.veto = null);
            }
        }
    }

    /**
     * Runs the action when the transaction that has bound the resource commits, after all its synchronizations. An exception of the action
     * rolls the transaction back.
     *
     * @param resource a value in {@link TransactionSynchronizationManager}, such as a connection holder
     * @return false if the action will not run, because {@link TransactionObserver} does not observe that transaction
     */
    public static boolean runBeforeCommit(Object resource, Consumer<TransactionStatus> action) {
        Optional<TransactionScope> owner = ownerOf(resource);
        owner.ifPresent(scope -> scope.lastWrites.add(action));
        return owner.isPresent();
    }

    /** Passes to the action whether the transaction that has bound the resource is known to have committed. */
    public static void runAtCompletion(Object resource, Consumer<Boolean> action) {
        ownerOf(resource)
                .orElseGet(TransactionScope::currentOrNew)
                .actions
                .add(completion -> action.accept(completion == Completion.COMMITTED));
    }

    private static Optional<TransactionScope> ownerOf(Object resource) {
        TransactionScope innermost = current();
        if (innermost != null && innermost.resources.contains(resource)) {
            return Optional.of(innermost);
        }
        return Stream.ofNullable(SUSPENDED.get())
                .flatMap(Deque::stream)
                .filter(scope -> scope.resources.contains(resource))
                .findFirst();
    }

    /** Throws the exception that was passed to {@link #preventCommit}, or runs the actions of {@link #runBeforeCommit}. */
    static void prepareCommit(TransactionStatus status) {
        TransactionScope scope = current();
        if (scope != null) {
            scope.beforeCommit(false);
            List.copyOf(scope.lastWrites).forEach(action -> action.accept(status));
            scope.committing = status;
        }
    }

    /** Completes a transaction whose outcome Spring has called unknown. A heuristic outcome of JTA stays unknown, whatever its cause. */
    static void afterFailedCommit(TransactionExecution transaction, Throwable failure) {
        TransactionScope scope = FAILED_COMMITS.remove(transaction);
        if (scope != null) {
            boolean rolledBack = failure instanceof TransactionSystemException
                    && Outcome.Failed.of(failure)
                            .causes()
                            .anyMatch(cause -> cause instanceof SQLException sql
                                    && ROLLBACK_STATES
                                            .matcher(String.valueOf(sql.getSQLState()))
                                            .matches());
            // This method is one of the AFTER_COMPLETION_METHODS, so no action writes on the bound connection.
            TransactionSynchronizationUtils.invokeAfterCompletion(
                    List.of(scope), rolledBack ? STATUS_ROLLED_BACK : STATUS_UNKNOWN);
        }
    }

    /** Prepares the write when the commit begins, or now if it has begun, as in the flush of JPA. */
    static void prepareBeforeCommit(DeferredWrite write) {
        TransactionScope scope = currentOrNew();
        if (scope.preparesAtOnce || (scope.resourceKeys == null && isCalledFrom(BEFORE_COMPLETION_METHODS))) {
            write.prepare(scope.actions.size());
        } else {
            scope.deferredWrites.add(write);
        }
    }

    static void onCompletion(Consumer<Completion> action) {
        TransactionScope scope = currentOrNew();
        scope.actions.add(action);
        // Repeated registration is harmless, because Spring keeps synchronizations in a set, and all FailureReport
        // records of one scope are equal.
        TransactionSynchronizationManager.registerSynchronization(new FailureReport(scope));
    }

    /**
     * Returns the task with the same name and idempotency key that already waits for the commit of the open transaction. If there is none,
     * registers and returns the given task.
     */
    public static TaskRecord registerUnlessDuplicate(TaskRecord task) {
        TransactionScope scope = currentOrNew();
        return scope.tasksByIdempotencyKey.computeIfAbsent(
                List.of(task.task(), String.valueOf(task.idempotencyKey())), identity -> {
                    scope.actions.add(completion -> scope.tasksByIdempotencyKey.remove(identity));
                    return task;
                });
    }

    /** Returns the task that {@link #registerUnlessDuplicate} has registered in the open transaction. */
    public static Optional<TaskRecord> findRegistered(String task, String idempotencyKey) {
        return Optional.ofNullable(current())
                .map(scope -> scope.tasksByIdempotencyKey.get(List.of(task, idempotencyKey)));
    }

    /** Returns the value for this key in the open transaction. A savepoint, or a rollback to one, starts with no values. */
    public static <T> T sinceLastSavepoint(Object key, Class<T> type, Supplier<T> newValue) {
        return type.cast(currentOrNew().valuesSinceSavepoint.computeIfAbsent(key, any -> newValue.get()));
    }

    /** Returns whether the calling thread is in a transaction callback whose exceptions Spring only logs. */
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
    public void suspend() {
        if (SUSPENDED.get() == null) {
            SUSPENDED.set(new ArrayDeque<>());
        }
        SUSPENDED.get().push(this);
    }

    @Override
    public void resume() {
        Deque<TransactionScope> suspended = SUSPENDED.get();
        if (suspended == null || (suspended.remove(this) && suspended.isEmpty())) {
            SUSPENDED.remove();
        }
    }

    @Override
    public void savepoint(Object savepoint) {
        valuesSinceSavepoint.clear();
        if (!actions.isEmpty()) {
            savepoints.push(new Savepoint(savepoint, actions.size()));
        }
    }

    @Override
    public void savepointRollback(Object savepoint) {
        valuesSinceSavepoint.clear();
        while (!savepoints.isEmpty() && savepoints.getFirst().handle() != savepoint) {
            savepoints.pop();
        }
        runActions(savepoints.isEmpty() ? 0 : savepoints.getFirst().actions(), Completion.ROLLED_BACK);
    }

    @Override
    public void beforeCommit(boolean readOnly) {
        if (veto != null) {
            throw veto;
        }
        preparesAtOnce = true;
        deferredWrites.forEach(write -> write.prepare(deferredWrites.size()));
        deferredWrites.clear();
    }

    @Override
    public void afterCommit() {
        committed = true;
        runActions(0, Completion.COMMITTED);
    }

    /**
     * Runs the actions that have not run yet. After a commit there are usually none. The exception is a scope that was
     * created inside an after-commit callback, because Spring does not call {@link #afterCommit} on that scope.
     */
    @Override
    public void afterCompletion(int status) {
        if (status == STATUS_UNKNOWN && committing != null) {
            FAILED_COMMITS.put(committing, this);
            committing = null;
            return;
        }
        runActions(
                0,
                switch (status) {
                    case STATUS_COMMITTED -> Completion.COMMITTED;
                    // With JPA, Spring reports a rollback after every failed commit, also if only the response was
                    // lost.
                    case STATUS_ROLLED_BACK ->
                        committing != null && resources.stream().anyMatch(HeldConnections::isBrokenSession)
                                ? Completion.UNKNOWN
                                : Completion.ROLLED_BACK;
                    default -> Completion.UNKNOWN;
                });
    }

    /** Runs and removes the actions from this index on. Index 0 selects all actions. */
    private void runActions(int fromIndex, Completion completion) {
        List<Consumer<Completion>> waiting = actions.subList(fromIndex, actions.size());
        List<Consumer<Completion>> due = List.copyOf(waiting);
        waiting.clear();
        for (Consumer<Completion> action : due) {
            try {
                action.accept(
                        wroteInEnclosingTransaction && completion == Completion.ROLLED_BACK
                                ? Completion.UNKNOWN
                                : completion);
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
