package org.hatask.internal.durable.batch;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.hatask.HaTaskRejectedException;
import org.hatask.TaskContext;
import org.hatask.TaskState;
import org.hatask.internal.definition.OwnLambdas;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.model.Checkpoint;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.transaction.Transaction;
import org.hatask.internal.durable.worker.AttemptJournal;
import org.hatask.internal.execute.Children;
import org.hatask.internal.execute.Journal;
import org.hatask.internal.execute.LostChildrenException;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Tracks the parents that stage children on this node. Thread-safe. */
public final class BatchParents implements Children.Factory {

    private final TaskStore tasks;
    private final BatchStore store;
    private final ThenTasks thenTasks;
    private final UnaryOperator<String> callerContext;
    private final Consumer<String> wake;
    private final Set<BatchStaging> active = ConcurrentHashMap.newKeySet();

    /** The staging of the call of {@link org.hatask.HaTasks#batch} on the current thread. A forked thread must not inherit it. */
    private final ThreadLocal<@Nullable BatchStaging> block = new ThreadLocal<>();

    /**
     * The {@link BatchStaging#hasStrayTask} of the parent that has started the current thread, directly or through other threads. A pool
     * may keep that thread for unrelated work, so its tasks never become children. The parent's own thread holds no flag, because that
     * thread goes on to other tasks.
     */
    private final ThreadLocal<@Nullable AtomicBoolean> startedBy = new InheritableThreadLocal<>() {
        @Override
        protected @Nullable AtomicBoolean childValue(@Nullable AtomicBoolean ofStarter) {
            BatchStaging starter = bound();
            return starter == null ? ofStarter : starter.hasStrayTask;
        }
    };

    /** The attempts in which calls of {@link org.hatask.HaTasks#batch} are running. */
    private final Map<BatchStaging, TaskContext> attemptsOfBlocks = new ConcurrentHashMap<>();

    /** The tasks of the running parents. A call of {@link org.hatask.HaTasks#batch} has none. */
    private final Map<BatchStaging, TaskDefinition> parentTasks = new ConcurrentHashMap<>();

    private final Map<Method, OwnLambdas> lambdas = new ConcurrentHashMap<>();

    /**
     * @param callerContext captures the context to store with a task of the given name
     * @param wake requests a check of the batch with this id
     */
    BatchParents(
            TaskStore tasks,
            BatchStore store,
            ThenTasks thenTasks,
            UnaryOperator<String> callerContext,
            Consumer<String> wake) {
        this.tasks = tasks;
        this.store = store;
        this.thenTasks = thenTasks;
        this.callerContext = callerContext;
        this.wake = wake;
    }

    @Override
    public Children open(TaskDefinition task, TaskContext attempt, @Nullable Journal journal) {
        BatchStaging staging = startAttempt(task, attempt, journal);
        parentTasks.put(staging, task);
        return staging;
    }

    private BatchStaging startAttempt(TaskDefinition task, TaskContext attempt, @Nullable Journal journal) {
        if (!(journal instanceof AttemptJournal stored)) {
            Batch.Parent parent = new Batch.Parent(task.name(), attempt.attempt(), incarnation(), null, null, null);
            return start(attempt.taskId(), parent, task.stored().then(), null, attempt::isCancelled);
        }
        TaskRecord record = stored.record();
        String scheduleId = record.schedule() == null ? null : record.schedule().scheduleId();
        Batch.Parent parent = new Batch.Parent(
                task.name(),
                record.attempt(),
                null,
                record.batch(),
                scheduleId,
                attempt.scheduledTime().orElse(null));
        BatchStaging staging = start(record.id(), parent, task.stored().then(), stored, attempt::isCancelled);
        stored.stageWith(staging);
        return staging;
    }

    private String incarnation() {
        return thenTasks.cluster().view().self().incarnation();
    }

    private BatchStaging start(
            String id,
            Batch.Parent parent,
            @Nullable String then,
            @Nullable AttemptJournal journal,
            BooleanSupplier isStopped) {
        TaskRecord staged = then == null ? null : thenTasks.staged(id, then, callerContext.apply(then), tasks.now());
        Runnable guard = journal == null ? () -> {} : journal.transactions()::guard;
        BatchStaging staging = new BatchStaging(tasks, store, id, parent, staged, guard, isStopped, closed -> {
            active.remove(closed);
            parentTasks.remove(closed);
            if (!parent.isStored()) {
                wake.accept(id);
            }
        });
        active.add(staging);
        // The JDK calls childValue only if the starting thread has an entry.
        startedBy.set(startedBy.get());
        try {
            staging.open(
                    journal == null || journal.checkpointChildren() == 0
                            ? new Checkpoint()
                            : journal.transactions().latestCheckpoint());
            return staging;
        } catch (RuntimeException e) {
            staging.close();
            throw e;
        }
    }

    /** Implements {@link org.hatask.HaTasks#batch}. */
    public String submit(String then, Runnable submissions) {
        BatchStaging enclosing = bound();
        if (enclosing != null) {
            throw new IllegalStateException(
                    "HaTasks.batch(…) was called while batch " + enclosing.id() + " collects its children, and"
                            + " nothing is submitted. For a nested batch, submit a child that has @HaTask(then = …).");
        }
        if (Transaction.isWritingAndUncommitted() && !tasks.joinsTransaction()) {
            throw new HaTaskRejectedException(
                    "HaTasks.batch(…) submits nothing, because the task store cannot join the open transaction, and a"
                            + " crash after the commit would lose the batch. In this transaction, submit a durable task that"
                            + " has @HaTask(then = \"" + then + "\"), and let that task submit the children.",
                    then,
                    null);
        }
        reportStrayTask();
        Batch.Parent parent = new Batch.Parent(null, 1, incarnation(), null, null, null);
        BatchStaging staging = start(thenTasks.ids().get(), parent, then, null, () -> true);
        // The context of a @MasterOnly bean is shared by unrelated threads.
        TaskContext.find()
                .filter(context -> !context.isMasterOnly())
                .ifPresent(attempt -> attemptsOfBlocks.put(staging, attempt));
        block.set(staging);
        try {
            submissions.run();
            staging.seal();
            return staging.id();
        } finally {
            block.remove();
            attemptsOfBlocks.remove(staging);
            staging.close();
        }
    }

    /** Returns the staging that receives the submissions of the current thread, or null. */
    public @Nullable BatchStaging current() {
        BatchStaging bound = bound();
        if (bound != null || attemptsOfBlocks.isEmpty()) {
            return bound;
        }
        TaskContext context = TaskContext.find().orElse(null);
        List<BatchStaging> ofAttempt = attemptsOfBlocks.entrySet().stream()
                .filter(each -> each.getValue().equals(context))
                .map(Map.Entry::getKey)
                .toList();
        return ofAttempt.size() == 1 ? ofAttempt.get(0) : null;
    }

    /**
     * Reports a submission outside any batch to the parent that has started the current thread, if there is one.
     *
     * <p>Refuses the submission if a parallel stream makes it through a lambda of a running parent's method, because the parent has not
     * started the threads of the common pool. The parent's own thread may get no element of the stream. The stream passes the exception
     * to the parent, so the attempt need not be identified.
     */
    public void refuseLostChild() {
        reportStrayTask();
        if (parentTasks.isEmpty() || !ForkJoinTask.inForkJoinPool() || !ParallelStreams.isInside()) {
            return;
        }
        List<StackWalker.StackFrame> frames = ParallelStreams.framesInside();
        parentTasks.forEach((staging, task) -> {
            if (staging.collects()
                    && lambdas.computeIfAbsent(task.signature().method(), OwnLambdas::new)
                            .appearIn(frames)) {
                LostChildrenException refusal = new LostChildrenException(
                        "A task is not submitted, because its parent " + task + " submits it in a parallel stream."
                                + " The tasks of the stream's other threads are no children of the batch, and some of"
                                + " them may have started.",
                        "Submit the tasks in a sequential stream, or with HaTasks.submitAll.");
                // A parent that runs the stream in a pool of its own may never read the exception.
                LoggerFactory.getLogger(BatchParents.class).error("{}", refusal.getMessage());
                throw refusal;
            }
        });
    }

    private void reportStrayTask() {
        AtomicBoolean hasStrayTask = active.isEmpty() ? null : startedBy.get();
        if (hasStrayTask != null) {
            hasStrayTask.set(true);
        }
    }

    private @Nullable BatchStaging bound() {
        return Children.current() instanceof BatchStaging inTask && inTask.collects() && block.get() == null
                ? inTask
                : block.get();
    }

    /** Returns whether the parent of a batch, which is not a stored task, may still be running. */
    boolean mayBeRunning(Batch batch) {
        if (incarnation().equals(batch.parent.incarnation())) {
            return active.stream().anyMatch(staging -> staging.id().equals(batch.id));
        }
        return tasks.now().isBefore(batch.changedAt.plusSeconds(10))
                || thenTasks.cluster().view().members().stream()
                        .anyMatch(node -> node.incarnation().equals(batch.parent.incarnation()));
    }

    /** Returns the reason why a command cannot apply to this task, if the task is staged. */
    public Optional<String> explainUnreleased(String taskId) {
        // The store does not see the children that the transaction of the current thread has inserted.
        boolean isStaged = active.stream().anyMatch(staging -> staging.isBuffered(taskId))
                || store.member(taskId)
                        .map(task -> task.state() == TaskState.STAGED)
                        .orElseGet(() -> current() != null && tasks.joinsTransaction());
        return isStaged
                ? Optional.of(
                        "Task " + taskId
                                + " is not changed, because its batch has not released the task yet. Try again after the release, or cancel the batch or its parent.")
                : Optional.empty();
    }
}
