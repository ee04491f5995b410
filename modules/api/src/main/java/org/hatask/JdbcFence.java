package org.hatask;

import javax.sql.DataSource;

/**
 * Prevents a former master from writing to a database. A master whose process was paused, for example by garbage collection, may
 * continue its work after another node has become the master.
 *
 * <p>An <em>epoch</em> is a number that increases with every new master. A table has one row for each fence name, with the
 * highest epoch that has written. Before a transaction writes, it <em>passes</em> the fence: it stores its epoch in that row, which locks
 * the row until the commit. Writers of one fence therefore queue, and a writer with an older epoch is rejected, however long its process
 * was paused.
 *
 * <pre>{@code
 * @Transactional
 * public void book(Trade trade) {
 *     fence.pass();               // before anything else
 *     trades.insert(trade);
 * }
 * }</pre>
 *
 * <p>Pass the fence before the transaction reads anything. Otherwise MySQL at repeatable read shows the data from before the wait.
 * After any failure of a {@code pass} method, the transaction cannot commit: if the caller catches the exception, the commit throws it
 * again. Only code that runs during the commit, such as a {@code BEFORE_COMMIT} listener, must not catch the exception.
 *
 * <p>Inject the bean of this type, or use the {@link Factory} for another data source. A fence is thread-safe. Fences work with every
 * Spring transaction manager that binds its connection to the {@link DataSource}: JDBC, JPA and JTA.
 *
 * <p>A caller waits for a writer of this node as long as the database and the transaction's timeout allow. The transaction of a
 * former master is ended after the caller has waited for half a second. If any other transaction keeps the lock for a second, callers
 * fail with {@link FenceBlockedException}, so that they do not occupy the connection pool. Durable tasks keep waiting.
 *
 * <p>An old epoch never passes, at any isolation level. But at {@code REPEATABLE READ} and {@code SERIALIZABLE}, a
 * transaction may miss the changes of the previous writer. In PostgreSQL, a transaction that waited for the fence, or
 * read before it, can fail with SQL state 40001. In MySQL and MariaDB, whose default is {@code REPEATABLE READ}, a
 * transaction that read before the fence passes it, but continues to see old data. With {@code innodb_snapshot_isolation}, the
 * default from MariaDB 11.6.2, that transaction then fails if its own statements change a row that is newer.
 *
 * <p>If the database rolls the transaction back during a pass, after a deadlock or with SQL state 40001, the pass throws Spring's
 * {@code ConcurrencyFailureException}. Repeat the transaction. A durable or scheduled task starts again as after an outage of the
 * database, even without {@code retry}.
 */
public interface JdbcFence {

    /** The epoch of a node with {@code ha.standalone=true}. Such a node may write until the master of a real cluster has written. */
    long NO_CLUSTER = 0;

    /**
     * Passes the default fence with the epoch of the task or {@link org.hatask.MasterOnly} bean that runs on this thread, in the
     * current transaction. A task or bean with a group passes the fence of its partition,
     * because each partition has its own master and its own epochs.
     *
     * <p>The default fence is named after {@code ha.cluster}, and the fence of a partition is named like {@code <cluster>/accounts/17}.
     * With {@code ha.standalone=true}, this method uses {@link #NO_CLUSTER} and also works outside of a task. With the topology {@code
     * primary-backup}, every task has an epoch.
     *
     * <p>The first use of a name creates its row. If that transaction rolls back while several writers wait, MariaDB aborts all but one of
     * them with a deadlock error.
     *
     * @return the epoch
     * @throws StaleEpochException if a newer master has written, or this node is no longer the master; the transaction
     *     rolls back
     * @throws FenceBlockedException if another transaction keeps the fence locked and cannot be ended; the transaction
     *     rolls back
     * @throws IllegalStateException outside of a transaction on this data source, outside of a task or such a bean, or in a task
     *     without an epoch
     * @throws SchemaException if the table is missing or has the wrong columns
     */
    long pass();

    /**
     * Passes a named fence, as {@link #pass()} does. Writers of different fences do not wait for each other.
     *
     * @param name 1 to 100 characters, including the partition that is appended in a task with a group. Each name is a permanent
     *     row, so use a few fixed names
     * @return the epoch
     * @throws IllegalArgumentException if the name is blank or too long
     */
    long pass(String name);

    /**
     * Passes a named fence with the given epoch, as {@link #pass()} does. Use this outside of the thread of a task.
     *
     * @param name 1 to 100 characters
     * @param epoch the epoch under which the write was decided, zero or more
     * @throws IllegalArgumentException if the name is blank or too long, or the epoch is negative
     */
    void pass(String name, long epoch);

    /** Creates fences for other data sources. A bean of this type exists if Spring JDBC is on the class path. Thread-safe. */
    interface Factory {

        /**
         * Creates a fence. Return the fence from a {@code @Bean} method, so that the tables are checked at startup, and created if
         * {@code ha.jdbc.initialize-schema} allows that.
         *
         * @param dataSource the data source of the transactions that pass the fence
         * @param defaultName the name of the fence for {@link JdbcFence#pass()}; clusters that share a table need different names
         * @throws IllegalArgumentException if the default name is blank or too long
         */
        JdbcFence create(DataSource dataSource, String defaultName);
    }
}
