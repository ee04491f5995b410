package org.hatask.internal.durable.claim;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.hatask.HaException;
import org.hatask.TaskState;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.worker.AttemptRunner;
import org.hatask.internal.durable.worker.AwaitedTasks;
import org.hatask.internal.durable.worker.ClaimedTask;
import org.hatask.internal.durable.worker.ClaimedTasks;
import org.hatask.internal.supervision.Timeouts;
import org.jspecify.annotations.Nullable;

/** Claims the tasks of one run at a time when a test asks for it, and waits for the attempt. The thread of the test owns the instance. */
public final class ManualClaimLoop {

    private static final long CHECK_MILLIS = 10;

    /**
     * Describes a finished attempt.
     *
     * @param error null unless the attempt has failed
     */
    public record Result(TaskRecord task, @Nullable Throwable error) {}

    private final TaskStore store;
    private final TaskPoller poller;
    private final ClaimedTasks claimedTasks;
    private final AttemptRunner runner;
    private final AwaitedTasks awaited;

    /** The announced names that this loop has not removed yet. Any thread may add a name. */
    private final Set<TaskDefinition> announced;

    /** The tasks whose results the test has not taken yet. */
    private final List<ClaimedTask> started = new ArrayList<>();

    ManualClaimLoop(
            TaskStore store,
            TaskPoller poller,
            ClaimedTasks claimedTasks,
            AttemptRunner runner,
            AwaitedTasks awaited,
            Set<TaskDefinition> announced) {
        this.store = store;
        this.poller = poller;
        this.claimedTasks = claimedTasks;
        this.runner = runner;
        this.awaited = awaited;
        this.announced = announced;
    }

    /**
     * Runs one task after the other until none is due.
     *
     * @param advance does the background work that can make further tasks due. Runs first, and after each task
     */
    public void runDue(Runnable advance) {
        advance.run();
        announced.clear();
        DueNames due = new DueNames(store, poller);
        due.readAll();
        // Only the store can show that no task is left, because a task can become due without an announcement.
        while (runNext(due.next(), due) || runNext(due.readAll(), due)) {
            advance.run();
            for (TaskDefinition task : List.copyOf(announced)) {
                announced.remove(task);
                due.onChanged(task.name());
            }
        }
    }

    /** Runs the next due task of these names, and returns false if there is none. */
    private boolean runNext(Set<String> names, DueNames due) {
        ClaimRequest request = poller.requestForOne(names);
        List<TaskRecord> records = store.claim(request);
        for (ClaimedTask first : poller.toClaimed(records, request)) {
            BulkClaims.groups(withFurtherTasks(first, request)).forEach(this::run);
            due.onChanged(first.task().name());
        }
        return !records.isEmpty();
    }

    /** Adds the due tasks that fill the run of a method with {@code bulk}. Those that cannot join get runs of their own. */
    private List<ClaimedTask> withFurtherTasks(ClaimedTask first, ClaimRequest request) {
        List<ClaimedTask> claimed = new ArrayList<>(List.of(first));
        int further = first.task().stored().bulk() - 1;
        if (first.joinKey() != null && further > 0) {
            ClaimRequest ofName = request.narrowedTo(Set.of(first.task().name()), further);
            claimed.addAll(poller.toClaimed(store.claim(ofName), ofName));
        }
        return claimed;
    }

    /** Returns whether this node may now start the tasks of this name. */
    public boolean mayRun(String task) {
        return poller.requestForOne(Set.of(task)).tasks().containsKey(task);
    }

    /** Runs a due task regardless of its limits, after {@link #mayRun}. Returns false if its method was not called. */
    public boolean run(TaskRecord due) {
        ClaimRequest request = poller.requestForOne(Set.of(due.task()));
        TaskRecord record = store.change(due.id(), task -> request.claim(task, store.now()))
                .orElseThrow()
                .after();
        ClaimedTask claimed = poller.toClaimed(List.of(record), request).getFirst();
        run(List.of(claimed));
        return claimed.attempt() != null;
    }

    private void run(List<ClaimedTask> members) {
        started.addAll(members);
        ClaimedTask next;
        // No other thread may start the task, which would then miss the transaction of the test.
        synchronized (claimedTasks) {
            claimedTasks.add(members).forEach(runner::release);
            next = claimedTasks.assignSlot();
        }
        if (next != null) {
            runner.start(next);
        }
        // The latest task comes first, because its end lets the tasks continue that wait for it.
        for (int i = started.size() - 1; i >= 0; i--) {
            ClaimedTask task = started.get(i);
            while (!task.ended().isDone()
                    && !awaited.isWaiting(task.joined().getFirst().record().id())) {
                awaitBriefly(task);
            }
        }
    }

    private static void awaitBriefly(ClaimedTask task) {
        if (Thread.currentThread().isInterrupted()) {
            throw new IllegalStateException("The test was interrupted while it waited for task " + task + ".");
        }
        Timeouts.completeAfter(task.ended().copy(), null, TimeUnit.MILLISECONDS.toNanos(CHECK_MILLIS))
                .join();
    }

    /** Returns the attempts that have finished since the last call, in the order of their starts. */
    public List<Result> takeResults() {
        List<ClaimedTask> ended =
                started.stream().filter(task -> task.ended().isDone()).toList();
        started.removeAll(ended);
        return ended.stream()
                .filter(task -> task.attempt() != null)
                .map(task -> new Result(task.record(), errorOf(task)))
                .toList();
    }

    private static @Nullable Throwable errorOf(ClaimedTask task) {
        Throwable thrown = task.ended().join();
        TaskFailure failure = task.record().failure();
        // The failure of a joined task is that of an earlier attempt.
        if (failure == null
                || task.record().state() == TaskState.SUCCEEDED
                || task.joined().size() > 1) {
            return null;
        }
        return thrown != null ? thrown : new HaException("Task " + task + " has failed: " + failure.message());
    }

    /** Interrupts the tasks that still wait for the results of other tasks. */
    public void abandon() {
        started.forEach(task -> runner.interrupt(task, "its test has ended"));
        started.clear();
    }

    /** Deserializes the arguments as an attempt would. */
    public @Nullable Object[] arguments(TaskDefinition task, TaskRecord record) {
        return runner.inputs().arguments(task, record);
    }
}
