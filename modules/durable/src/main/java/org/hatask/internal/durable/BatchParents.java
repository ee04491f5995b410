package org.hatask.internal.durable;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountedCompleter;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.BatchState;
import org.hatask.HaTasks;
import org.hatask.TaskContext;
import org.hatask.internal.durable.model.BatchRecord;
import org.hatask.internal.durable.model.JournalStore;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.execute.Children;
import org.hatask.internal.execute.Journal;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskRegistry;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks the parents that stage children on this node, and reports submissions that escape their batch. Thread-safe. */
final class BatchParents implements Children.Factory {

    private static final Logger log = LoggerFactory.getLogger(BatchParents.class);
    private static final StackWalker STACK = StackWalker.getInstance(
            Set.of(StackWalker.Option.RETAIN_CLASS_REFERENCE, StackWalker.Option.SHOW_HIDDEN_FRAMES));
    private static final String REMEDY =
            "Let the threads call HaTasks.prepare, and pass the results to HaTasks.submitAll on the thread of the batch."
                    + " In a task, the threads can also submit inside TaskContext.current().wrap(…)";

    private final TaskStore store;
    private final TaskManager.DurableDependencies dependencies;
    private final Consumer<String> wake;
    private final Set<BatchStaging> active = ConcurrentHashMap.newKeySet();
    private final Set<String> warned = ConcurrentHashMap.newKeySet();

    /** The staging of the call of {@link HaTasks#batch} on the current thread. */
    private final ThreadLocal<@Nullable BatchStaging> block = new ThreadLocal<>();

    /** The calls of {@link HaTasks#batch} that are running their submissions. */
    private final Set<Block> blocks = ConcurrentHashMap.newKeySet();

    /**
     * @param host the top-level class that contains the submissions
     * @param attempt the context of the task that has made the call, or null
     */
    private record Block(
            BatchStaging staging, Class<?> host, @Nullable TaskContext attempt) {}

    /** @param wake requests a check of the batch with this id */
    BatchParents(TaskStore store, TaskManager.DurableDependencies dependencies, Consumer<String> wake) {
        this.store = store;
        this.dependencies = dependencies;
        this.wake = wake;
    }

    @Override
    public @Nullable Children open(TaskDefinition task, TaskContext attempt, @Nullable Journal journal) {
        TaskRecord record = journal instanceof AttemptJournal stored ? stored.record() : null;
        // A version without `then` still continues the batch of an earlier attempt, whose children would otherwise be
        // lost.
        Optional<BatchStaging.Position> resumed = BatchStaging.Position.of(
                journal instanceof AttemptJournal stored
                        ? stored.latestCheckpoint()
                                .map(JournalStore.Entry::text)
                                .orElse(null)
                        : null);
        if (task.then() == null && resumed.isEmpty()) {
            return null;
        }
        Instant scheduledTime = attempt.scheduledTime().orElse(null);
        Batch.Parent parent = new Batch.Parent(
                task.name(),
                record == null ? null : record.id(),
                record == null ? attempt.attempt() : record.attempt(),
                incarnation(),
                record == null || record.schedule() == null ? null : Batch.scheduleOf(task.name(), record.schedule()),
                scheduledTime);
        String id = Batch.idFor(attempt.taskId());
        BatchStaging staging = start(resumed.orElse(emptyPosition(id)), parent, task.then(), attempt::isCancelled);
        if (journal instanceof AttemptJournal stored) {
            stored.stageWith(staging);
        }
        return staging;
    }

    private String incarnation() {
        return dependencies.cluster().view().self().incarnation();
    }

    private static BatchStaging.Position emptyPosition(String id) {
        return new BatchStaging.Position(id, new Batch.Size(0, 0, 0));
    }

    private BatchStaging start(
            BatchStaging.Position position, Batch.Parent parent, @Nullable String then, BooleanSupplier isStopped) {
        TaskRegistry registry = dependencies.registry().get();
        StagedTask staged = then == null
                ? null
                : StagedTask.then(
                        registry.find(then).orElseThrow(),
                        dependencies.executor().callerContext().captureForStore(then),
                        registry,
                        dependencies.cluster().view(),
                        OnFailure.currentTaskSkipsDefault());
        BatchStaging staging = new BatchStaging(store, position, parent, staged, isStopped, closed -> {
            active.remove(closed);
            if (parent.taskId() == null) {
                wake.accept(closed.id());
            }
        });
        active.add(staging);
        return staging;
    }

    /** Implements {@link HaTasks#batch}. Only the commit marker joins the transaction, so a batch of any size adds one insert to it. */
    String submit(String newId, String then, Runnable submissions) {
        BatchStaging enclosing = bound();
        if (enclosing != null) {
            throw new IllegalStateException(
                    "HaTasks.batch(…) was called while batch " + enclosing.id() + " collects its children, and"
                            + " nothing is submitted. For a nested batch, submit a child that has @HaTask(then = …).");
        }
        String id = Batch.idFor(newId);
        BatchStaging staging =
                start(emptyPosition(id), new Batch.Parent(null, null, 1, incarnation(), null, null), then, () -> true);
        // The context of a @MasterOnly bean is shared by unrelated threads.
        TaskContext attempt =
                TaskContext.find().filter(context -> !context.isMasterOnly()).orElse(null);
        Block running = new Block(staging, submissions.getClass().getNestHost(), attempt);
        blocks.add(running);
        block.set(staging);
        try {
            submissions.run();
            staging.seal();
            Instant now = store.now();
            BatchRecord marker = new BatchRecord(id + Batch.MARKER, 0, BatchState.STAGING, null, now, now, "");
            if (Transaction.isOpen() && !store.joinsTransaction()) {
                Transaction.writeAfterCommit(
                        "the submission of batch " + id, () -> store.submitBatch(marker), reason -> {});
            } else {
                store.submitBatch(marker);
            }
            Transaction.onCompletion(completion -> staging.close());
            return id;
        } catch (Throwable e) {
            staging.close();
            throw e;
        } finally {
            block.remove();
            blocks.remove(running);
        }
    }

    /** Returns the staging that receives the submissions of the current thread, or null. */
    @Nullable
    BatchStaging current() {
        BatchStaging bound = bound();
        if (bound != null || blocks.isEmpty()) {
            return bound;
        }
        TaskContext context = TaskContext.find().orElse(null);
        List<Block> ofAttempt = blocks.stream()
                .filter(each -> context != null && context.equals(each.attempt()))
                .toList();
        return ofAttempt.size() == 1 && lambdaHosts().contains(ofAttempt.get(0).host())
                ? ofAttempt.get(0).staging()
                : null;
    }

    private @Nullable BatchStaging bound() {
        BatchStaging inBlock = block.get();
        return inBlock == null && Children.current() instanceof BatchStaging inTask ? inTask : inBlock;
    }

    /** Returns whether the parent of a batch, which is not a stored task, may still be running. */
    boolean mayBeRunning(Batch batch, Instant now) {
        if (batch.parent.incarnation().equals(incarnation())) {
            return isCollecting(batch.id());
        }
        return now.isBefore(batch.changedAt.plusSeconds(10))
                || dependencies.cluster().view().members().stream()
                        .anyMatch(node -> node.incarnation().equals(batch.parent.incarnation()));
    }

    /** Logs once if a parent calls a direct task, which runs in another context and possibly on another node. */
    void checkDirectCall(TaskDefinition called) {
        BatchStaging staging = active.isEmpty() ? null : current();
        if (staging != null && warned.add(staging.parent().name() + " calls " + called)) {
            log.warn(
                    "The direct task {} is called while batch {} collects its children. If {} submits durable tasks, they are not"
                            + " children and start at once. In that case, submit them in the parent. Otherwise ignore this message",
                    called,
                    staging.id(),
                    called);
        }
    }

    /** Returns whether this node is collecting the children of the batch, which may not be stored yet. */
    boolean isCollecting(String batchId) {
        return active.stream().anyMatch(staging -> staging.id().equals(batchId));
    }

    /**
     * Throws if a child is submitted by a parallel stream that passes no context on. The stream also runs elements on the thread that
     * has started it. Only that thread certainly belongs to the batch, and its exception fails the whole batch.
     */
    static void rejectParallelStream(BatchStaging staging) {
        boolean isParallel = STACK.walk(frames -> frames.map(StackWalker.StackFrame::getDeclaringClass)
                .dropWhile(type -> type == BatchParents.class)
                .takeWhile(type -> type != BatchParents.class && type != TaskContext.class)
                .anyMatch(type -> CountedCompleter.class.isAssignableFrom(type)
                        && type.getPackageName().equals("java.util.stream")));
        if (isParallel) {
            throw new IllegalStateException(
                    "The task is not submitted, because a parallel stream submits the children of batch " + staging.id()
                            + ". The tasks of its other threads are not children, and may have started. " + REMEDY
                            + ".");
        }
    }

    /** Logs once if a task outside of any batch is submitted by a lambda of a class that is collecting children. */
    void checkSubmissionWithoutBatch(TaskDefinition submitted) {
        if (active.isEmpty()) {
            return;
        }
        TaskContext context =
                TaskContext.find().filter(found -> !found.isMasterOnly()).orElse(null);
        Set<Class<?>> hosts = context == null ? lambdaHosts() : Set.of();
        Stream<String> tasks = active.stream()
                .flatMap(staging -> Stream.ofNullable(staging.parent().name()))
                .flatMap(name -> dependencies.registry().get().find(name).stream())
                .filter(parent ->
                        hosts.contains(parent.method().getDeclaringClass().getNestHost()))
                .map(parent -> "the running task " + parent);
        Stream<String> calls = blocks.stream()
                .filter(each -> hosts.contains(each.host()) || context != null && context.equals(each.attempt()))
                .map(each -> "a call of HaTasks.batch in " + each.host().getName());
        Stream.concat(tasks, calls)
                .filter(parent -> warned.add(parent + " submits " + submitted))
                .forEach(parent -> log.warn(
                        "Task {} is submitted on the thread {}, probably by {}. That thread does not belong to the batch, so the task is"
                                + " not a child and starts at once. {}",
                        submitted,
                        Thread.currentThread().getName(),
                        parent,
                        REMEDY));
    }

    /** Returns the top-level classes whose lambdas are on the stack. */
    private static Set<Class<?>> lambdaHosts() {
        return STACK.walk(frames -> frames.map(StackWalker.StackFrame::getDeclaringClass)
                .filter(Class::isHidden)
                .map(Class::getNestHost)
                .collect(Collectors.toSet()));
    }
}
