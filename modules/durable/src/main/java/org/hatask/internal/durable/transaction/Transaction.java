package org.hatask.internal.durable.transaction;

import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.hatask.HaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.util.ClassUtils;
import reactor.util.context.ContextView;

/**
 * Ties writes to the application's transaction on the calling thread. This class works without spring-tx, which is optional. That is why
 * it is separate from {@link TransactionScope}, which cannot be loaded without spring-tx.
 *
 * <p>A task that is submitted in a transaction must run only if that transaction commits. A task store that cannot join the transaction
 * is therefore written after the commit.
 */
public final class Transaction {

    private static final Logger log = LoggerFactory.getLogger(Transaction.class);

    private static final boolean SPRING_TX_PRESENT = ClassUtils.isPresent(
            "org.springframework.transaction.support.TransactionSynchronizationManager",
            Transaction.class.getClassLoader());

    static final boolean HIBERNATE_PRESENT =
            ClassUtils.isPresent("org.hibernate.Session", Transaction.class.getClassLoader())
                    && ClassUtils.isPresent(
                            "org.springframework.orm.jpa.EntityManagerHolder", Transaction.class.getClassLoader());

    /** How a transaction ended. A rollback to a savepoint is a rollback for everything after the savepoint. */
    public enum Completion {
        COMMITTED,
        ROLLED_BACK,
        UNKNOWN
    }

    private Transaction() {}

    /** Returns the post-processor that adds a {@link TransactionObserver} to the application's transaction managers. */
    public static BeanPostProcessor postProcessor() {
        return SPRING_TX_PRESENT ? TransactionObserver.postProcessor() : new BeanPostProcessor() {};
    }

    /** Returns whether the calling thread is in a transaction that has not completed yet. */
    public static boolean isOpen() {
        return SPRING_TX_PRESENT && TransactionScope.isOpen();
    }

    /** Returns whether the Reactor context has a reactive transaction that has not completed yet. */
    public static boolean isOpen(ContextView context) {
        return SPRING_TX_PRESENT && ReactiveWrite.isOpen(context);
    }

    /** Treats the outermost transaction of the calling thread as absent while the condition holds. A test never commits its transaction. */
    public static void ignoreOutermostWhile(BooleanSupplier condition) {
        if (SPRING_TX_PRESENT) {
            TransactionScope.IGNORES_OUTERMOST.set(condition);
        }
    }

    /** Returns whether the calling thread is in a transaction that is {@linkplain #ignoreOutermostWhile ignored}. */
    public static boolean isIgnored() {
        return SPRING_TX_PRESENT && TransactionScope.isIgnored();
    }

    /** Returns whether the calling thread is in an open transaction that is not read-only. */
    public static boolean isWriting() {
        return SPRING_TX_PRESENT && TransactionScope.isWriting();
    }

    /**
     * Like {@link #isWriting()}, but also false in the callbacks after a commit that was not observed. While this is true, a crash could
     * separate the application's changes from a write that cannot join the transaction.
     */
    public static boolean isWritingAndUncommitted() {
        return isWriting() && !TransactionScope.isAfterUnobservedCommit();
    }

    /** Returns whether the Reactor context has a reactive transaction that is not read-only. */
    public static boolean isWriting(ContextView context) {
        return SPRING_TX_PRESENT && TransactionScope.isWriting(context);
    }

    /** Returns the names of the transaction managers whose writable transactions a method on the calling thread would join. */
    static Set<String> writingManagers() {
        return SPRING_TX_PRESENT ? TransactionScope.writingManagers() : Set.of();
    }

    /** Returns a data source of which the calling thread holds a connection, or null. */
    static @Nullable DataSource poolOfHeldConnection() {
        return SPRING_TX_PRESENT ? HeldConnections.findPool() : null;
    }

    /** Returns the exception that started a rollback, if the given error reports that this rollback failed. */
    static @Nullable Throwable reasonOfFailedRollback(Throwable error) {
        return SPRING_TX_PRESENT ? TransactionScope.reasonOfFailedRollback(error) : null;
    }

    /** Runs the action when the open transaction completes, or now with {@code COMMITTED} if none is open. */
    public static void onCompletion(Consumer<Completion> action) {
        if (isOpen()) {
            TransactionScope.onCompletion(action);
        } else {
            action.accept(Completion.COMMITTED);
        }
    }

    /**
     * Writes to the task store after the open transaction has committed, and never otherwise. A failure is logged and thrown to the
     * caller of the commit.
     *
     * @param change describes the write, such as "the submission of task mail d4k7q0x2m9c1a5t"
     * @param notWritten receives the reason if the write is not made, or fails
     */
    public static void writeAfterCommit(String change, Runnable write, Consumer<RuntimeException> notWritten) {
        onCompletion(completion -> writeIfCommitted(completion, change, write, notWritten));
    }

    /** Does what {@link #writeAfterCommit} does at the completion. */
    public static void writeIfCommitted(
            Completion completion, String change, Runnable write, Consumer<RuntimeException> notWritten) {
        switch (completion) {
            case COMMITTED -> {
                try {
                    write.run();
                } catch (RuntimeException e) {
                    log.error(
                            "Could not store {} after its transaction committed. The application's own changes are "
                                    + "committed, but this change of the task store may be lost and is not retried. When the "
                                    + "cause is fixed, repeat only this change of the task store, not the transaction.",
                            change,
                            e);
                    notWritten.accept(e);
                    throw e;
                }
            }
            case ROLLED_BACK -> notWritten.accept(rollbackException(change));
            case UNKNOWN -> {
                String message = "Discarded " + change + ", because the outcome of its transaction is unknown."
                        + " Check whether the transaction committed, and if so repeat the operation.";
                log.error(message);
                notWritten.accept(new HaException(message));
            }
        }
    }

    /** Ties the write to the open transaction of the calling thread. */
    public static void defer(DeferredWrite write) {
        if (isWriting()) {
            TransactionScope.prepareBeforeCommit(write);
        }
        onCompletion(write::complete);
    }

    /**
     * Ties a write to the {@linkplain #isOpen(ContextView) open reactive transaction}. Does not block.
     *
     * @param write is called at the commit, on a thread that may block
     */
    public static void defer(ContextView context, Supplier<DeferredWrite> write) {
        ReactiveWrite.register(context, write);
    }

    /**
     * Reports the fate of a write that the task store has made in the open transaction. Without a transaction, reports it as stored now.
     *
     * @param change describes the write, as for {@link #writeAfterCommit}
     */
    public static void afterJoinedWrite(
            Supplier<String> change, Runnable stored, Consumer<RuntimeException> notStored) {
        onCompletion(completion -> {
            if (completion == Completion.ROLLED_BACK) {
                notStored.accept(rollbackException(change.get()));
            } else {
                // An unknown outcome is handled like a commit,
                // because the rows exist if and only if the transaction committed.
                stored.run();
            }
        });
    }

    /** Returns the reason for a write that was dropped with its transaction. */
    public static RuntimeException rollbackException(String change) {
        return new HaException("Discarded " + change + ", because its transaction was rolled back.");
    }

    /** Logs a failed write if the calling thread is in a transaction callback whose exceptions do not reach the application. */
    public static void logIfSwallowed(String change, RuntimeException failure) {
        if (SPRING_TX_PRESENT && TransactionScope.swallowsExceptions()) {
            log.error(
                    "Could not store {} in a transaction callback, where Spring hides the exception from the "
                            + "application. The write is not retried; the application must repeat the call when the cause "
                            + "is fixed.",
                    change,
                    failure);
        }
    }
}
