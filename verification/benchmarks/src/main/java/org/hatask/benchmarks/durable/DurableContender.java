package org.hatask.benchmarks.durable;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A library that stores tasks in a database and executes them. The body of every task is {@link DurableProcess#work}. */
interface DurableContender {

    /** Creates the tables before any node starts, as a migration would. */
    void createTables(DataSource dataSource) throws Exception;

    /** @param name unique among the nodes */
    Node startWorker(String name, DataSource dataSource, int threads) throws Exception;

    /** Starts a node that executes no tasks. */
    Submitter startSubmitter(DataSource dataSource, int threads) throws Exception;

    /** Starts a node that submits and executes tasks, and that starts its own tasks as soon as the library can. */
    default Submitter startSubmittingWorker(String name, DataSource dataSource, int threads) {
        throw new UnsupportedOperationException("The benchmark has no submitting worker for this library.");
    }

    /** A running node. */
    interface Node extends AutoCloseable {

        /** Does the work on finished tasks that the library would do later, so that the cost of a measurement includes this work. */
        default void finishDeferredWork() {}

        /** Stops or continues the claims of this worker for the tasks of a load. */
        default void setPaused(Load load, boolean isPaused) {
            throw new UnsupportedOperationException("The benchmark cannot pause this library.");
        }

        /** Returns the node's role in the cluster. */
        default String role() {
            return "worker";
        }
    }

    /** A node that submits tasks. Thread-safe. */
    abstract class Submitter implements Node {

        final JdbcTemplate jdbc;
        final TransactionTemplate transaction;

        Submitter(DataSource dataSource) {
            jdbc = new JdbcTemplate(dataSource);
            transaction = new TransactionTemplate(new DataSourceTransactionManager(dataSource));
        }

        /** Submits a task. Outside a transaction, waits until the task is stored. */
        abstract void submit(String argument);

        /** Submits a task of a load that the library {@linkplain Product#supports supports}. */
        void submit(Load load, String argument) {
            switch (load) {
                case TRANSACTIONAL, BULK ->
                    transaction.executeWithoutResult(status -> {
                        insertOrder(argument);
                        submitWriting(load, argument);
                    });
                case WRITING -> submitWriting(load, argument);
                case PLAIN -> submit(argument);
                case IN_TRANSACTION -> submitInTransaction(argument);
                default -> throw new UnsupportedOperationException("This library has no load " + load + ".");
            }
        }

        /** Submits the task of a load that {@linkplain Load#writes writes}. */
        void submitWriting(Load load, String argument) {
            throw new UnsupportedOperationException("This library has no load " + load + ".");
        }

        /** Stores many tasks of a load that {@linkplain Load#writes writes} with one call, and without rows of the application. */
        void submitAll(Load load, List<String> arguments) {
            throw new UnsupportedOperationException("The benchmark cannot store a backlog for this library.");
        }

        /** Inserts a row of the application and submits a task in the same transaction. */
        void submitInTransaction(String argument) {
            transaction.executeWithoutResult(status -> {
                insertOrder(argument);
                submit(argument);
            });
        }

        final void insertOrder(String description) {
            jdbc.update("INSERT INTO orders (description) VALUES (?)", description);
        }

        /** Submits a task, and returns a future for its result. Returns null if the benchmark does not wait for this library's results. */
        CompletableFuture<?> submitForResult(String argument) {
            submit(argument);
            return null;
        }

        /** Returns whether the completion of a task is not stored yet. Called only when all tasks have started. */
        abstract boolean hasUnfinished();

        final boolean exists(String query) {
            return jdbc.queryForObject("SELECT EXISTS (" + query + ")", Boolean.class);
        }

        @Override
        public void close() throws Exception {}
    }
}
