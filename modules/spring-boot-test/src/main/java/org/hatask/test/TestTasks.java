package org.hatask.test;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.hatask.TaskState;
import org.hatask.internal.durable.ManualRuntime;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.claim.ManualClaimLoop;
import org.hatask.internal.durable.model.StoredTimes;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.transaction.Transaction;
import org.hatask.internal.jdbc.tasks.JdbcTaskStore;
import org.jspecify.annotations.Nullable;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;

/**
 * Lists and runs the durable and scheduled tasks in a test with {@link AutoConfigureTestTasks}. Each test method starts with an empty
 * task store. Not thread-safe, so the tests of one application context must not run in parallel.
 *
 * <p>In a {@code @Transactional} test, a task is stored without a commit, and runs in the transaction of the test.
 *
 * <p>In a {@linkplain org.hatask.ImportHaTasks client}, {@link #submitted} lists the submissions, and no task runs or expires.
 *
 * <p>A {@code @BeforeEach} method may truncate the tables of HA Task, outside a test transaction. Without {@link AutoConfigureTestTasks},
 * a running node treats that as a loss of data: it logs warnings, and needs a few seconds before it runs tasks again.
 */
@Lazy(false)
public final class TestTasks {

    /** Holds a snapshot of a stored task. */
    public interface Task {

        /** Returns the id of the task. */
        String id();

        /** Returns the name of the task. */
        String task();

        /** Returns the deserialized arguments, as the method receives them. */
        List<@Nullable Object> arguments();

        /** Returns the state at the time of the snapshot. */
        TaskState state();

        /** Returns the earliest start of the next attempt. */
        Instant dueAt();
    }

    private record TaskValue(String id, String task, List<@Nullable Object> arguments, TaskState state, Instant dueAt)
            implements Task {}

    private final ManualRuntime runtime;
    private volatile Instant now = Instant.now();

    TestTasks(TaskManager manager, Environment environment) {
        if (!"true".equalsIgnoreCase(environment.getProperty("ha.standalone"))) {
            throw new IllegalStateException(
                    "@AutoConfigureTestTasks deletes all tasks before each test, so its node must not join a cluster. Set ha.standalone=true in the test.");
        }
        runtime = manager.runManually();
    }

    void reset() {
        setTime(Instant.now());
        if (runtime.store() instanceof JdbcTaskStore store) {
            store.testControls().deleteAll();
            runtime.reset();
        }
    }

    void restore() {
        if (runtime.store() != null) {
            runtime.restore();
        }
    }

    /**
     * Lists the tasks of this test, including the finished ones.
     *
     * @return the tasks in the order of their submission
     */
    public List<Task> submitted() {
        return runtime.list(null).stream().map(this::snapshot).toList();
    }

    /**
     * Lists the tasks of one name, including the finished ones.
     *
     * @param task the name of the task, such as {@code mails.confirm}
     * @return the tasks in the order of their submission
     * @throws IllegalArgumentException if the application has no such task
     */
    public List<Task> submitted(String task) {
        return runtime.list(task).stream().map(this::snapshot).toList();
    }

    /**
     * Runs one task after the other until none is due, including the tasks that are submitted meanwhile. Starts no schedule. If attempts
     * have failed, the first exception is then thrown unchanged, even a checked one, and the others are added as suppressed exceptions.
     * A task that snoozes without a delay is due again at once.
     *
     * <p>Tasks start by priority, then by due time, and then in the order of submission. Keys and limits take turns, as in production.
     *
     * @return the task after each attempt, in the order of the starts
     * @throws IllegalStateException if the thread is in another transaction than that of a {@code @Transactional} test
     */
    public List<Task> runDue() {
        requireNoOtherTransaction();
        List<ManualClaimLoop.Result> results = runtime.runDue();
        List<Throwable> errors = results.stream()
                .flatMap(result -> Stream.ofNullable(result.error()))
                .distinct()
                .toList();
        if (!errors.isEmpty()) {
            errors.stream().skip(1).forEach(errors.get(0)::addSuppressed);
            rethrow(errors.get(0));
        }
        return results.stream().map(result -> snapshot(result.task())).toList();
    }

    /**
     * Runs a {@code @Scheduled} task once for the time of the {@link #clock}, and throws its exception unchanged. Also runs a task whose
     * cron expression is {@code "-"}.
     *
     * @param task the name of the task
     * @see #runSchedule(String, String, Instant)
     */
    public void runSchedule(String task) {
        runSchedule(task, "", now);
    }

    /**
     * Runs a schedule once, and throws its exception unchanged. Retries, and the tasks that the run submits, wait for {@link #runDue}.
     *
     * @param task the name of the task
     * @param id the id of the schedule; empty for {@code @Scheduled}
     * @param scheduledTime the value of {@link org.hatask.TaskContext#scheduledTime}, in the past or in the future
     * @throws IllegalArgumentException if there is no such schedule
     * @throws IllegalStateException if the previous run or its batch has not finished, or if this node may not start the task
     */
    public void runSchedule(String task, String id, Instant scheduledTime) {
        requireNoOtherTransaction();
        runtime.runSchedule(task, id, scheduledTime).ifPresent(error -> rethrow(error));
    }

    /**
     * Checks whether this version of the application can read the work that another version has stored. The method reads the same
     * sample of each name's waiting tasks and schedules as a starting node, with this application's migrations. It runs and changes no
     * task. The rows must be committed in the database of the test, for example as a copy of the tables of production.
     *
     * <p>The sample has the oldest tasks, the newest ones and those that are due last, including delayed and paused tasks. It has up to
     * 100 of each kind, and fewer if there are many names or large arguments.
     *
     * @param cluster the cluster that has stored the rows: its {@code ha.cluster}, which defaults to {@code spring.application.name}
     * @return a description of at most one unreadable task and one unreadable schedule for each name; empty if the sample is readable.
     *     A name that this application lacks counts as unreadable
     * @throws IllegalArgumentException if the database has no rows of the cluster
     * @throws IllegalStateException if the application has no durable tasks, or lacks the encryption key of a row
     */
    public List<String> findUnreadable(String cluster) {
        return runtime.findUnreadable(store -> ((JdbcTaskStore) store).samplesOf(cluster));
    }

    /**
     * Returns the clock of the task store. It stands still at the start of the test method, until {@link #moveClock} is called.
     *
     * @return a thread-safe clock in UTC
     */
    public Clock clock() {
        InstantSource source = () -> now;
        return source.withZone(ZoneOffset.UTC);
    }

    /**
     * Moves the {@link #clock} forward, so that delays, retry pauses and times to live pass. Runs no task.
     *
     * @param amount the time that passes
     * @throws IllegalArgumentException if the amount is negative
     */
    public void moveClock(Duration amount) {
        if (amount.isNegative()) {
            throw new IllegalArgumentException("The clock can only move forward. Pass a positive amount.");
        }
        setTime(now.plus(amount));
    }

    private void setTime(Instant time) {
        now = StoredTimes.normalize(time);
        if (runtime.store() instanceof JdbcTaskStore store) {
            store.testControls().stopClockAt(now);
        }
    }

    private Task snapshot(TaskRecord task) {
        return new TaskValue(
                task.id(),
                task.task(),
                Arrays.asList(runtime.arguments(task)),
                task.state(),
                task.view().dueAt());
    }

    private static void requireNoOtherTransaction() {
        if (Transaction.isOpen()) {
            throw new IllegalStateException(
                    "No task was run, because the thread is in a transaction. Run the tasks after its commit, or annotate the test with @Transactional.");
        }
    }

    @SuppressWarnings("unchecked")
    private static <E extends Throwable> void rethrow(Throwable error) throws E {
        throw (E) error;
    }
}
