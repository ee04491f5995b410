/**
 * Commits the state of a task together with the application's data: the success of a {@code @Transactional} task, a checkpoint, and a
 * submission. The package {@code worker} uses this package, and provides the {@code Claim} and the {@code AttemptRecorder}. The package
 * {@code jdbc.transaction} finds the connection of a transaction, and runs the statements of {@link
 * org.hatask.internal.durable.model.JournalStore.TaskTransaction}.
 *
 * <h2>Terms</h2>
 *
 * <ul>
 *   <li>A <em>transaction</em> is one of the application. Spring begins and completes it, and HA Task only adds writes.
 *   <li>The task store <em>joins</em> a writing transaction on its own data source: it writes on the connection of that transaction.
 *   <li>A <em>guarded</em> transaction commits only while its attempt holds the claim and no cancellation is requested.
 *   <li>A <em>change</em> is a new value of a checkpoint, or the result of a step.
 *   <li>A transaction <em>completes</em> as committed, rolled back or unknown. The outcome is unknown if the commit gets no response.
 * </ul>
 *
 * <h2>A {@code @Transactional} task</h2>
 *
 * <p>The work and the success are in one commit, so the store has both or neither. The row of the task is locked only just before that
 * commit, so a frozen node cannot delay the recovery for long.
 *
 * <ol>
 *   <li>Spring begins the transaction. {@code TransactionObserver} gives it a {@code TransactionScope}, which runs actions before the commit
 *       and at the completion. {@code TransactionTimeout} gives it the timeout of the task.
 *   <li>Directly inside Spring's advice, the core calls its {@link org.hatask.internal.execute.TransactionHook}, which is {@code
 *       AttemptTransactions.invoke}. That method guards the transaction with an {@code AttemptCommit}, and calls the task's method.
 *   <li>If the method throws, or if the attempt was stopped, {@code RollbackRule} makes the transaction roll back. Only an exception that
 *       {@code noRollbackFor} names still commits, without a success.
 *   <li>If the method succeeds, the children of its batch are stored, and the {@code AttemptCommit} keeps the result.
 *   <li>After the last write of the application, {@code AttemptCommit.write} checks again that the attempt was not stopped, and writes the
 *       success. The statement requires the attempt's claim. Recovery and cancellation change the same row, so the database decides which
 *       of them wins. If the claim has ended, the write throws, and the transaction rolls back.
 *   <li>{@code AttemptCommit.onCompletion} records a committed success. That success is the outcome of the attempt, and the worker writes
 *       nothing more. A later exception goes only to the log and to {@code FailuresAfterCommit}.
 * </ol>
 *
 * <p>Without a committed success, the worker stores the outcome itself, as for a task without a transaction. It also does so after a
 * transaction that the store cannot join, and after a reactive one. A crash between the two commits can then repeat the work.
 *
 * <p>If the returned future is pending, a transaction that has written makes its attempt the last one. The {@code Claim} records that for
 * the worker, and the transaction stores {@code onNodeLoss = FAIL} in the running attempt for the other nodes.
 * A scheduled run without a task store gets only the rollback, from {@code RunWithoutStore}.
 *
 * <h2>A checkpoint</h2>
 *
 * <p>{@code AttemptTransactions.save} stores a change in one of three ways:
 *
 * <ul>
 *   <li>The store joins the transaction, which becomes guarded. Its {@code AttemptCommit} collects the changes, and writes them just before
 *       the commit. A rollback to a savepoint drops the changes since that savepoint. A success makes the changes unnecessary.
 *   <li>The store cannot join the writing transaction. The change is written after the commit, and is dropped otherwise.
 *   <li>There is no writing transaction. The change is written at once.
 * </ul>
 *
 * <h2>A submission</h2>
 *
 * <p>A task is stored only if the transaction that submits it commits. {@code Submitter} asks whether the store joins that transaction:
 *
 * <ul>
 *   <li>If so, the row is inserted at once. {@code Transaction.afterJoinedWrite} announces the task at the completion, unless that is a
 *       rollback. After a failed insert, {@code TransactionScope.preventCommit} fails the commit, even if the application catches the
 *       exception.
 *   <li>If not, {@code DeferredSubmission} stores a placeholder before the commit, and the task after it. After a crash in between,
 *       the placeholder is parked. A reactive transaction takes the same path, through {@code ReactiveWrite}.
 * </ul>
 *
 * <p>{@code TransactionResult} refuses to wait for the result before the completion. A direct call never joins the caller's transaction,
 * so {@code TransactionCheck} refuses a transactional task, and {@code TransactionObserver} the transaction of its service.
 *
 * <p>A cancellation joins the same transactions as a submission. See {@code TaskCancellation} in the JDBC module.
 *
 * <h2>Failures</h2>
 *
 * <ul>
 *   <li>The node dies before the commit: the database rolls back, and another node recovers the task.
 *   <li>The outcome is unknown, and a success was written: the attempt fails with the exception of the commit. The worker stores that failure
 *       only if the claim still exists. A commit has ended the claim, so the task has either succeeded or committed nothing.
 *   <li>The outcome is unknown, and a checkpoint was written: {@code AttemptTransactions.onUnknownCommit} makes the next read wait for the
 *       end of that transaction, and read the checkpoint from the store.
 *   <li>The outcome is unknown after a submission: a joined row exists if and only if the transaction has committed. A write that waits
 *       for the commit is dropped, and an error is logged.
 *   <li>A commit fails on a deferred constraint, a serialization failure or a deadlock: that counts as a rollback if the transaction manager
 *       is a bean, and otherwise as an unknown outcome.
 *   <li>MySQL or MariaDB ends the transaction while the method continues: {@code Markers} in the JDBC module detects that.
 *   <li>The store loses a committed checkpoint in a failover: the next checkpoint gets a number that the attempt has already seen, and its
 *       transaction rolls back.
 *   <li>Spring or Hibernate hides an exception behind that of the commit or the rollback: {@code AttemptTransactions.withRealCause}
 *       restores it for the retry rules.
 * </ul>
 */
@NullMarked
package org.hatask.internal.durable.transaction;

import org.jspecify.annotations.NullMarked;
