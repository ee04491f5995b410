/**
 * Lets the task store write on the connection of the application's transaction. The package {@code durable.transaction} explains what is
 * written, and when. The package {@code tasks} uses this package.
 *
 * <ul>
 *   <li>{@code ApplicationTransaction} finds the transaction of the calling thread, and runs a submission in it.
 *   <li>{@code JdbcTaskTransaction} locks the claims of a run, and writes a checkpoint or the successes.
 *   <li>{@code Markers} detects that MySQL or MariaDB has ended the transaction of a task unseen.
 *   <li>{@code HibernateCommit} delays these last writes until Hibernate has flushed.
 *   <li>{@code CommitOrder} gives ordered tasks their positions just before the commit.
 *   <li>{@code TransactionalTasks} finds, for reports, the tasks whose success commits with their work.
 * </ul>
 */
@NullMarked
package org.hatask.internal.jdbc.transaction;

import org.jspecify.annotations.NullMarked;
