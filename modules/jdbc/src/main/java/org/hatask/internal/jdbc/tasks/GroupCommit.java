package org.hatask.internal.jdbc.tasks;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.hatask.TaskStoreException;
import org.hatask.internal.execute.DaemonThreads;
import org.hatask.internal.jdbc.SqlSession;
import org.hatask.spi.StoreUnavailableException;
import org.hatask.spi.TaskRecord;

/**
 * Writes the tasks that many threads submit at the same time with one statement and one commit. Nobody waits for company, and nobody
 * returns before the commit: what dies with the node in here was promised to no one.
 *
 * <p>Thread-safe. A submission belongs to the thread that takes it from the queue. That is one of this class as long as one can be
 * had, so that the interrupt of one submitter does not fail the others.
 */
final class GroupCommit {

    /**
     * The number of submitters that write directly, and also the number of writer threads.
     * The pool for requests has one connection for each of them.
     */
    static final int WRITERS = 2;

    /** Characters of arguments above which a commit is not what a task costs. */
    private static final int SMALL = 8192;

    private final UnaryOperator<List<TaskRecord>> insert;
    private final AtomicInteger submitters = new AtomicInteger();
    private final BlockingQueue<Submission> waiting = new LinkedBlockingQueue<>();
    private final Executor writers;

    private record Submission(TaskRecord task, CompletableFuture<TaskRecord> kept) {}

    /** @param insert writes all or none, in bounded time, and returns them as they are kept */
    GroupCommit(UnaryOperator<List<TaskRecord>> insert) {
        this(insert, DaemonThreads.newElasticPool(WRITERS, "ha-durable-submit-"));
    }

    GroupCommit(UnaryOperator<List<TaskRecord>> insert, Executor writers) {
        this.insert = insert;
        this.writers = writers;
    }

    /** Returns the task as it is kept, or throws what it would have met alone. An interrupt does not end the wait, as in JDBC. */
    TaskRecord submit(TaskRecord task) {
        try {
            if (submitters.incrementAndGet() <= WRITERS || task.arguments().length() > SMALL) {
                return insert.apply(List.of(task)).get(0);
            }
            Submission submission = new Submission(task, new CompletableFuture<>());
            waiting.add(submission);
            startWriting();
            return submission.kept().join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof TaskStoreException refusal && !(refusal instanceof StoreUnavailableException)) {
                // Nothing was written, perhaps for the fault of another.
                return insert.apply(List.of(task)).get(0);
            }
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        } finally {
            submitters.decrementAndGet();
        }
    }

    private void startWriting() {
        try {
            writers.execute(this::writeWaiting);
        } catch (RuntimeException | Error noThread) {
            // To throw would tell the submitter of a failure, and the next writer would write its task all the same.
            writeWaiting();
        }
    }

    private void writeWaiting() {
        List<Submission> group = new ArrayList<>();
        if (waiting.drainTo(group, SqlSession.MAX_LIST) == 0) {
            return;
        }
        try {
            List<TaskRecord> kept =
                    insert.apply(group.stream().map(Submission::task).toList());
            for (int i = 0; i < group.size(); i++) {
                group.get(i).kept().complete(kept.get(i));
            }
        } catch (RuntimeException | Error e) {
            group.forEach(submission -> submission.kept().completeExceptionally(e));
        }
    }
}
