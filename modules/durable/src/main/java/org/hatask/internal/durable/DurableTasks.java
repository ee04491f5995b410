package org.hatask.internal.durable;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.BatchStatus;
import org.hatask.DurableTask;
import org.hatask.HaException;
import org.hatask.HaTaskRejectedException;
import org.hatask.HaTaskTimeoutException;
import org.hatask.HaTasks;
import org.hatask.RemovalResult;
import org.hatask.TaskArgumentException;
import org.hatask.TaskContext;
import org.hatask.TaskException;
import org.hatask.TaskOutcome;
import org.hatask.TaskOutcomeUnknownException;
import org.hatask.TaskResultException;
import org.hatask.TaskState;
import org.hatask.TaskSubmission;
import org.hatask.internal.attempt.CodecException;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.dispatch.FutureFailures;
import org.hatask.internal.durable.batch.BatchStaging;
import org.hatask.internal.durable.batch.StoredBatchResult;
import org.hatask.internal.durable.claim.ClaimLoop;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskFlow;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.submit.ArgumentWidening;
import org.hatask.internal.durable.submit.CheckedCall;
import org.hatask.internal.durable.submit.OnFailure;
import org.hatask.internal.durable.transaction.Transaction;
import org.hatask.internal.durable.transaction.TransactionResult;
import org.hatask.internal.durable.transaction.TransactionScope;
import org.hatask.internal.durable.worker.AttemptJournal;
import org.hatask.internal.execute.StoredContext;
import org.hatask.internal.intercept.CallCapture;
import org.hatask.internal.intercept.DurableCalls;
import org.hatask.internal.intercept.SubmissionCheck;
import org.hatask.internal.node.Engine;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link HaTasks} and the calls of durable task methods. Submits durable tasks, and reads their states and results.
 * Stateless.
 *
 * <p>A durable task is a call that is kept in the task store until a node has executed it. This class is the side of the caller;
 * {@link ClaimLoop} executes the tasks.
 */
public final class DurableTasks implements HaTasks, DurableCalls {

    private static final int MAX_IDEMPOTENCY_KEY_LENGTH = 200;

    /** The largest number of tasks that an error message lists. */
    private static final int MAX_LISTED_TASKS = 20;

    /** The upper limit for a delay and for a time to live. */
    private static final Duration MAX_TIME = Duration.ofDays(36_500);

    private final Supplier<TaskRegistry> registry;
    private final ClusterState cluster;
    private final TaskCodec codec;
    private final TaskStoreAccess access;
    private final CurrentMode mode;
    private final TaskReads reads;
    private final TaskCommands commands;
    private final UnaryOperator<String> callerContext;
    private final SubmissionCheck submissionCheck;

    DurableTasks(Engine engine, TaskStoreAccess access, CurrentMode mode, TaskReads reads, TaskCommands commands) {
        this.registry = engine::tasks;
        this.cluster = engine.cluster().state();
        this.codec = engine.codec();
        this.access = access;
        this.mode = mode;
        this.reads = reads;
        this.commands = commands;
        this.callerContext = engine.executor()::captureForStore;
        this.submissionCheck = engine.submissionCheck();
    }

    @Override
    public @Nullable Object call(TaskDefinition task, @Nullable Object[] arguments) {
        PreparedSubmission submission = new PreparedSubmission(new CheckedCall(
                task, serializeArguments(task, arguments), task.flow().key(arguments)));
        if (!task.signature().async() || mode.staging() != null) {
            submission.submit();
            return task.signature().async() ? resultOfUnreleasedChild(task.name()) : null;
        }
        String id = access.nextId();
        TransactionResult<@Nullable Object> result = new TransactionResult<>(id);
        TransactionResult.rejectWaitsInTransaction(id);
        CompletableFuture<Void> stored = new CompletableFuture<>();
        TaskRecord record = submit(
                        List.of(submission),
                        () -> id,
                        records -> stored.complete(null),
                        error -> result.completeExceptionally(FutureFailures.wrap(error)))
                .get(0);
        // The task may be stored only after a commit, when the thread can have another context.
        Executor callbacks =
                mode.resultCallbacks(StoredContext.parse(record.context()).values());
        stored.thenRun(() -> completeWhenFinished(id, Function.identity(), result, callbacks));
        return result;
    }

    @Override
    public TaskSubmission prepare(Call call) {
        requireArgument(call, "call of the task");
        CallCapture.Captured captured = CallCapture.capture(call);
        return new PreparedSubmission(checkArguments(captured.task(), captured.arguments()));
    }

    @Override
    public TaskSubmission prepare(String task, @Nullable Object... arguments) {
        return new PreparedSubmission(checkCall(task, arguments));
    }

    /**
     * Validates and authorizes a call by task name, and serializes its arguments.
     *
     * @throws IllegalArgumentException if this node has no such durable task, or the arguments do not match its parameters
     */
    CheckedCall checkCall(String task, @Nullable Object[] arguments) {
        TaskDefinition definition = requireDurable(task);
        requireArgument(arguments, "array of arguments (to pass a single null argument, write (Object) null)");
        int expected = definition.signature().parameterTypes().size();
        if (arguments.length != expected) {
            throw new IllegalArgumentException("Task '" + task + "' takes " + expected
                    + (expected == 1 ? " argument" : " arguments") + ", not " + arguments.length + ".");
        }
        return checkArguments(definition, ArgumentWidening.widen(definition, arguments));
    }

    private TaskDefinition requireDurable(String task) {
        requireArgument(task, "name of the task");
        TaskDefinition definition = registry.get()
                .find(task)
                .orElseThrow(() -> new IllegalArgumentException(
                        "There is no task '" + task + "' on this node; durable tasks are " + durableNames() + "."));
        if (!definition.isDurable()) {
            throw new IllegalArgumentException("Task '" + task
                    + "' is not durable: annotate it with @HaTask(delivery = DURABLE). Durable tasks are "
                    + durableNames() + ".");
        }
        return definition;
    }

    private CheckedCall checkArguments(TaskDefinition definition, @Nullable Object[] arguments) {
        String serialized;
        try {
            serialized = serializeArguments(definition, arguments);
        } catch (TaskArgumentException e) {
            throw new IllegalArgumentException(
                    ArgumentWidening.describeMismatch(definition, arguments)
                            .orElseGet(() -> String.valueOf(e.getMessage())),
                    e);
        }
        submissionCheck.requirePassed(definition, arguments);
        return new CheckedCall(definition, serialized, definition.flow().key(arguments));
    }

    /** Works like {@link #checkCall}, for a call that a schedule will make. */
    public CheckedCall checkScheduledCall(String task, @Nullable Object[] arguments) {
        requireArgument(task, "name of the task");
        registry.get().find(task).ifPresent(submissionCheck::requireSchedulable);
        return checkCall(task, arguments);
    }

    /** Rejects null. The application may be compiled without a null checker. */
    @SuppressWarnings("ConstantValue")
    public static void requireArgument(Object value, String description) {
        if (value == null) {
            throw new IllegalArgumentException("The " + description + " must not be null.");
        }
    }

    /** Formats a rejected duration, which may be negative or too large for a number of milliseconds. */
    private static String describe(Duration duration) {
        return duration.compareTo(MAX_TIME) > 0 || duration.compareTo(MAX_TIME.negated()) < 0
                ? duration.toDays() + " days"
                : Durations.format(duration);
    }

    private List<String> durableNames() {
        return registry.get().all().stream()
                .filter(TaskDefinition::isDurable)
                .map(TaskDefinition::name)
                .toList();
    }

    /** Serializes the arguments and deserializes them as a test, so that arguments that no node could read are never stored. */
    private String serializeArguments(TaskDefinition task, @Nullable Object[] arguments) {
        String json = new String(codec.writeArguments(task, arguments), StandardCharsets.UTF_8);
        try {
            codec.readStoredArguments(task, json);
        } catch (CodecException e) {
            throw new TaskArgumentException(String.valueOf(e.getMessage()), task.name(), e);
        }
        return json;
    }

    private final class PreparedSubmission implements TaskSubmission {

        private final TaskDefinition task;
        private final String arguments;
        private @Nullable String idempotencyKey;
        private Duration delay = Duration.ZERO;
        private @Nullable Instant startTime;
        private @Nullable Duration timeToLive;
        private TaskFlow flow;
        private boolean replaces;

        /** The context of a copied task; null to capture the context of the caller. */
        private @Nullable String context;

        PreparedSubmission(CheckedCall call) {
            this.task = call.task();
            this.arguments = call.arguments();
            this.flow = new TaskFlow(
                    call.taskKey(), task.flow().priority(), call.taskKey() != null && mode.isOrdered(task), null);
        }

        @Override
        public TaskSubmission idempotencyKey(String newIdempotencyKey) {
            requireArgument(newIdempotencyKey, "idempotency key");
            if (newIdempotencyKey.isEmpty() || newIdempotencyKey.length() > MAX_IDEMPOTENCY_KEY_LENGTH) {
                throw new IllegalArgumentException("An idempotency key must have 1 to " + MAX_IDEMPOTENCY_KEY_LENGTH
                        + " characters, not " + newIdempotencyKey.length() + ".");
            }
            idempotencyKey = newIdempotencyKey;
            return this;
        }

        @Override
        public TaskSubmission startAfter(Duration newDelay) {
            requireArgument(newDelay, "delay of a task");
            delay = checkDelay(newDelay);
            startTime = null;
            return this;
        }

        private static Duration checkDelay(Duration delay) {
            if (delay.isNegative() || delay.compareTo(MAX_TIME) > 0) {
                throw new IllegalArgumentException("The delay of a task must be between 0 and " + MAX_TIME.toDays()
                        + " days, not " + describe(delay) + ".");
            }
            return delay;
        }

        @Override
        public TaskSubmission startAt(Instant time) {
            requireArgument(time, "start time of a task");
            startTime = time;
            return this;
        }

        @Override
        public TaskSubmission timeToLive(Duration time) {
            requireArgument(time, "time to live");
            if (time.isNegative() || time.isZero() || time.compareTo(MAX_TIME) > 0) {
                throw new IllegalArgumentException("The time to live must be positive and at most " + MAX_TIME.toDays()
                        + " days, not " + describe(time) + ".");
            }
            timeToLive = time;
            return this;
        }

        @Override
        public TaskSubmission priority(int priority) {
            flow = new TaskFlow(flow.key(), priority, flow.ordered(), null);
            return this;
        }

        @Override
        public TaskSubmission replaceWaiting() {
            replaces = true;
            return this;
        }

        @Override
        public DurableTask submit() {
            return submitAll(List.of(this)).get(0);
        }

        /** Checks the options together. This check runs at submission, because the options can be set in any order. */
        private void checkOptions() {
            if (replaces && idempotencyKey == null) {
                throw new IllegalArgumentException(
                        "Task '" + task + "' is not submitted, because replaceWaiting() needs"
                                + " an idempotency key to identify the task to replace. Also call idempotencyKey(…).");
            }
            if (timeToLive != null && timeToLive.compareTo(delay) <= 0) {
                throw new IllegalArgumentException("Task '" + task + "' would expire before its start: the delay is "
                        + Durations.format(delay) + " and the time to live is " + Durations.format(timeToLive)
                        + ", both counted from the submission. Make the time to live longer than the delay.");
            }
        }

        private TaskRecord toRecord(String id, Instant now) {
            if (startTime != null) {
                delay = startTime.isAfter(now) ? checkDelay(Duration.between(now, startTime)) : Duration.ZERO;
            }
            checkOptions();
            return TaskRecord.submitted(
                            id,
                            task.name(),
                            arguments,
                            now,
                            cluster.view().self().id(),
                            idempotencyKey,
                            delay,
                            timeToLive,
                            task.retry().maxAttempts())
                    .edit(draft -> {
                        draft.context = context != null ? context : callerContext.apply(task.name());
                        draft.flow = flow;
                        draft.onFailure =
                                OnFailure.describe(registry.get(), task, AttemptJournal.currentTaskSkipsDefault());
                    });
        }
    }

    @Override
    public List<DurableTask> submitAll(Collection<TaskSubmission> submissions) {
        requireArgument(submissions, "collection of submissions");
        List<PreparedSubmission> prepared =
                submissions.stream().map(DurableTasks::asPrepared).toList();
        if (prepared.isEmpty()) {
            return List.of();
        }
        BatchStaging staging = mode.staging();
        return (staging == null
                        ? submit(prepared, access::nextId, stored -> {}, reason -> {})
                        : stage(staging, prepared))
                .stream().map(TaskRecord::view).toList();
    }

    /**
     * Stores the tasks. If a transaction is open, the store joins the transaction if possible, and otherwise writes after the commit.
     * Without a transaction the tasks are stored immediately. Unless this method throws, exactly one of the two callbacks runs.
     */
    private List<TaskRecord> submit(
            List<PreparedSubmission> submissions,
            Supplier<String> newIds,
            Consumer<List<TaskRecord>> stored,
            Consumer<RuntimeException> notStored) {

        List<String> ids = Stream.generate(newIds).limit(submissions.size()).toList();
        try {
            TaskStore store = access.store();
            Instant now = store.now();
            List<TaskRecord> records = IntStream.range(0, ids.size())
                    .mapToObj(i -> submissions.get(i).toRecord(ids.get(i), now))
                    .toList();
            Consumer<List<TaskRecord>> onStored = storedRecords -> {
                mode.onSubmitted(records);
                stored.accept(storedRecords);
            };
            if (Transaction.isOpen() && !store.joinsTransaction()) {
                records.forEach(store::requireStorable);
                List<TaskRecord> expected = IntStream.range(0, ids.size())
                        .mapToObj(i -> expectedRecord(records.get(i), submissions.get(i).replaces))
                        .toList();
                Transaction.writeAfterCommit(
                        describe(submissions, ids),
                        () -> onStored.accept(write(store, submissions, records)),
                        notStored);
                return expected;
            }
            List<TaskRecord> storedRecords = write(store, submissions, records);
            Transaction.afterJoinedWrite(
                    () -> describe(submissions, ids), () -> onStored.accept(storedRecords), notStored);
            return storedRecords;
        } catch (RuntimeException e) {
            Transaction.logIfSwallowed(describe(submissions, ids), e);
            throw e;
        }
    }

    private static String describe(List<PreparedSubmission> submissions, List<String> ids) {
        return IntStream.range(0, Math.min(ids.size(), MAX_LISTED_TASKS))
                .mapToObj(i -> submissions.get(i).task.name() + " " + ids.get(i))
                .collect(Collectors.joining(
                        ", ",
                        "the submission of task ",
                        ids.size() > MAX_LISTED_TASKS ? " and " + (ids.size() - MAX_LISTED_TASKS) + " more" : ""));
    }

    /** Stores the records in their order, with one call for each series of submissions that replace nothing. */
    private static List<TaskRecord> write(
            TaskStore store, List<PreparedSubmission> submissions, List<TaskRecord> records) {
        if (submissions.stream().noneMatch(submission -> submission.replaces)) {
            return store.submit(records);
        }
        records.forEach(store::requireStorable);
        List<TaskRecord> stored = new ArrayList<>();
        for (int i = 0; i <= records.size(); i++) {
            boolean replaces = i < records.size() && submissions.get(i).replaces;
            if ((replaces || i == records.size()) && stored.size() < i) {
                stored.addAll(store.submit(records.subList(stored.size(), i)));
            }
            if (replaces) {
                stored.add(store.replaceWaiting(records.get(i)));
            }
        }
        return stored;
    }

    /**
     * Returns the record that the store will hold after the commit. This is an earlier task with the same idempotency key, or else the
     * given record. A submission can replace the earlier task only while that task waits.
     */
    private TaskRecord expectedRecord(TaskRecord record, boolean replaces) {
        String idempotencyKey = record.idempotencyKey();
        return idempotencyKey == null
                ? record
                : reads.find(record.task(), idempotencyKey)
                        .filter(earlier -> !replaces || earlier.isWaiting())
                        .orElseGet(() -> TransactionScope.registerUnlessDuplicate(record));
    }

    private static PreparedSubmission asPrepared(TaskSubmission submission) {
        if (submission instanceof PreparedSubmission prepared) {
            return prepared;
        }
        requireArgument(submission, "submission");
        throw new IllegalArgumentException("A submission must be created by HaTasks.prepare(…), but this one is a "
                + submission.getClass().getName() + ".");
    }

    @Override
    public String batch(String then, Runnable submissions) {
        requireArgument(then, "name of the then task");
        requireArgument(submissions, "submissions of a batch");
        if (registry.get().find(then).filter(StoredBatchResult::canReceive).isEmpty()) {
            throw new IllegalArgumentException("The batch is not submitted, because '" + then
                    + "' is not a durable task of this node"
                    + " with one parameter of type BatchResult or none. Durable tasks are " + durableNames() + ".");
        }
        return mode.runtime().batches.parents().submit(then, submissions);
    }

    private List<TaskRecord> stage(BatchStaging staging, List<PreparedSubmission> submissions) {

        TaskStore store = access.store();
        Instant now = store.now();
        return staging.add(submissions.stream()
                .map(submission -> {
                    if (submission.idempotencyKey != null) {
                        throw new IllegalArgumentException(
                                "Task '" + submission.task + "' is not submitted, because a child of a batch"
                                        + " cannot have an idempotency key. The batch already releases its children only once. Remove the key,"
                                        + " or let a child submit this task.");
                    }
                    TaskRecord child = submission.toRecord(access.nextId(), now);
                    store.requireStorable(child);
                    return child;
                })
                .toList());
    }

    private static <T> CompletableFuture<T> resultOfUnreleasedChild(String child) {
        String message = "The result of task " + child + " is not available here, because the children of a batch"
                + " start only after their parent has finished. Read the result from the BatchResult.";
        return CompletableFuture.failedFuture(FutureFailures.wrap(new IllegalStateException(message)));
    }

    @Override
    public Optional<BatchStatus> findBatch(String id) {
        requireArgument(id, "id of the batch");
        return mode.runtime().batches.find(id);
    }

    @Override
    public Optional<DurableTask> find(String taskId) {
        requireArgument(taskId, "id of the task");
        return reads.find(taskId).map(this::viewWithProgress);
    }

    @Override
    public Optional<DurableTask> find(String task, String idempotencyKey) {
        requireArgument(task, "name of the task");
        requireArgument(idempotencyKey, "idempotency key");
        return reads.find(task, idempotencyKey).map(this::viewWithProgress);
    }

    private DurableTask viewWithProgress(TaskRecord task) {
        return reads.journal().withProgress(List.of(task)).get(0).view();
    }

    @Override
    public List<DurableTask> list(
            @Nullable String task, Set<TaskState> states, @Nullable DurableTask after, int atMost) {
        return page(task, null, states, after, atMost);
    }

    @Override
    public List<DurableTask> listByKey(
            String task, Object key, Set<TaskState> states, @Nullable DurableTask after, int atMost) {
        return page(task, checkKey(task, key), states, after, atMost);
    }

    private List<DurableTask> page(
            @Nullable String task,
            TaskQuery.@Nullable Key key,
            Set<TaskState> states,
            @Nullable DurableTask after,
            int atMost) {
        requireArgument(states, "set of states");
        TaskQuery.Position position = after == null ? null : TaskQuery.Position.of(after);
        TaskQuery query = new TaskQuery(task, states, key, null, position, atMost);
        return reads.journal().withProgress(reads.list(query)).stream()
                .map(TaskRecord::view)
                .toList();
    }

    /** Refuses a wrong name or type, because the result would otherwise say that the key has no tasks. */
    private TaskQuery.Key checkKey(String task, Object key) {
        requireArgument(key, "key");
        String text = ArgumentWidening.keyOf(requireDurable(task), key);
        if (text.isEmpty()) {
            throw new IllegalArgumentException(
                    "The key must not be empty, because it would select all tasks whose @TaskKey argument is null.");
        }
        return TaskQuery.Key.taskKey(text);
    }

    @Override
    public <T> CompletableFuture<@Nullable T> result(String taskId, Class<T> type) {
        requireArgument(taskId, "id of the task");
        requireArgument(type, "type of the result");
        if (mode.staging() != null && commands.explainUnreleased(taskId).isPresent()) {
            return resultOfUnreleasedChild(taskId);
        }
        CompletableFuture<@Nullable T> result = new TransactionResult<>(taskId);
        completeWhenFinished(taskId, type::cast, result, mode.resultCallbacks(null));
        return result;
    }

    /** Completes the future with the result or the failure of the task. Polling for the task stops if the caller cancels the future. */
    private <T> void completeWhenFinished(
            String taskId,
            Function<@Nullable Object, @Nullable T> cast,
            CompletableFuture<@Nullable T> result,
            Executor callbacks) {
        CompletableFuture<TaskRecord> finished = mode.resultFuture(taskId);
        finished.whenCompleteAsync(
                (record, error) -> {
                    if (record == null) {
                        result.completeExceptionally(FutureFailures.wrap(error));
                    } else {
                        complete(result, record, cast);
                    }
                },
                callbacks);
        result.whenComplete((value, error) -> finished.cancel(false));
    }

    private <T> void complete(
            CompletableFuture<@Nullable T> result, TaskRecord record, Function<@Nullable Object, @Nullable T> cast) {
        try {
            switch (record.state()) {
                case SUCCEEDED -> result.complete(cast.apply(readResult(record)));
                case CANCELLED ->
                    result.completeExceptionally(new CancellationException("Task " + record + " was cancelled"));
                default -> result.completeExceptionally(FutureFailures.wrap(toException(record)));
            }
        } catch (RuntimeException | Error e) {
            result.completeExceptionally(FutureFailures.wrap(e));
        }
    }

    private @Nullable Object readResult(TaskRecord record) {
        String json = record.result();
        try {
            return json == null ? null : codec.readStoredResult(definition(record), json);
        } catch (TaskResultException e) {
            // The codec has neither the id of the task nor the node.
            throw new TaskResultException(
                    String.valueOf(e.getMessage()), record.task(), record.id(), record.lastNode(), e.getCause());
        }
    }

    private TaskDefinition definition(TaskRecord record) {
        return registry.get()
                .find(record.task())
                .orElseThrow(() -> new HaException(
                        "Cannot deserialize the result of " + record + ", because this node has no task '"
                                + record.task() + "'. Read the result on a node that has the task."));
    }

    private Throwable toException(TaskRecord record) {
        TaskFailure failure = record.failure();
        if (failure == null) {
            return new HaException("Task " + record + " finished without a result");
        }
        String node = String.valueOf(record.lastNode());
        String message = "Task " + record + ": " + failure.message();
        return switch (failure.kind()) {
            case THREW, READ_ONLY -> readThrownException(record, failure, message, node);
            case TIMED_OUT -> new HaTaskTimeoutException(message, record.task(), record.id(), node, null);
            case OUTCOME_UNKNOWN -> new TaskOutcomeUnknownException(message, record.task(), record.id(), node, null);
            case EXPIRED, PARKED, UNREADABLE ->
                new HaTaskRejectedException(
                        message,
                        record.task(),
                        record.id(),
                        record.lastNode(),
                        record.attempts().isEmpty() ? TaskOutcome.NOT_RUN : TaskOutcome.MAY_HAVE_RUN);
        };
    }

    private Throwable readThrownException(TaskRecord record, TaskFailure failure, String message, String node) {
        String error = failure.error();
        return error == null
                ? new TaskException(message, record.task(), record.id(), node, TaskOutcome.RAN, null)
                : codec.readError(definition(record), error.getBytes(StandardCharsets.UTF_8), node)
                        .error();
    }

    @Override
    public boolean cancel(String taskId) {
        requireArgument(taskId, "id of the task");
        commands.explainUnreleased(taskId).ifPresent(reason -> {
            throw new IllegalStateException(reason);
        });
        // The transaction of a cancelled task cannot commit, so it could never store its own cancellation.
        String ownId = TaskContext.find().map(TaskContext::taskId).orElse(null);
        if (taskId.equals(ownId) || !Transaction.isOpen() || !access.store().joinsTransaction()) {
            return commands.cancel(taskId).isPresent();
        }
        boolean cancelled = access.store().cancelInTransaction(taskId, mode::onChanged);
        if (cancelled) {
            TransactionResult.rejectWaitsInTransaction(taskId);
        }
        return cancelled;
    }

    @Override
    public RemovalResult cancelByKey(String task, Object key) {
        requireNoTransaction("cancelByKey", task);
        return commands.cancelByKey(task, checkKey(task, key));
    }

    @Override
    public RemovalResult deleteByKey(String task, Object key) {
        requireNoTransaction("deleteByKey", task);
        return commands.deleteByKey(task, checkKey(task, key));
    }

    private static void requireNoTransaction(String method, String task) {
        if (Transaction.isOpen()) {
            throw new IllegalStateException("HaTasks." + method + "(…) was called for task '" + task
                    + "' in an open transaction. No task is changed, because a rollback could not undo the change."
                    + " Call the method after the commit, for example in a durable task that is not @Transactional.");
        }
    }

    @Override
    public boolean retry(String taskId) {
        requireArgument(taskId, "id of the task");
        if (!Transaction.isOpen()) {
            return commands.retry(taskId).isPresent();
        }
        boolean allowed = reads.summary(taskId).filter(TaskRecord::allowsRetry).isPresent();
        if (allowed) {
            Transaction.writeAfterCommit("the retry of task " + taskId, () -> commands.retry(taskId), reason -> {});
        }
        return allowed;
    }

    /**
     * Submits a copy of a succeeded or cancelled task for an operator, and returns the copy. The caller is not authorized like a submitter:
     * the copy has the original user, who is authorized when the copy runs. A repeated call returns the same copy.
     *
     * @param original the whole record, which the store has verified
     * @throws IllegalStateException with the reason if the task cannot run again
     */
    public TaskRecord runAgain(TaskRecord original) {
        reads.explainNotCopyable(original).ifPresent(reason -> {
            throw new IllegalStateException(reason);
        });
        TaskDefinition task = registry.get().find(original.task()).orElseThrow();
        try {
            codec.readStoredArguments(task, original.arguments());
        } catch (CodecException e) {
            throw new IllegalStateException("The task is unreadable on this node. " + e.getMessage(), e);
        }
        PreparedSubmission copy = new PreparedSubmission(
                new CheckedCall(task, original.arguments(), original.flow().key()));
        copy.priority(original.flow().priority());
        copy.idempotencyKey("rerun-of-" + original.id());
        copy.context = original.context();
        return submit(List.of(copy), access::nextId, stored -> {}, reason -> {}).get(0);
    }

    @Override
    public boolean runNow(String taskId) {
        requireArgument(taskId, "id of the task");
        if (!Transaction.isOpen()) {
            return commands.runNow(taskId).isPresent();
        }
        boolean waits = reads.summary(taskId)
                .filter(task -> task.allowsRunNow(reads.now()))
                .isPresent();
        // A task that does not wait now may have snoozed by the time of the commit.
        Transaction.writeAfterCommit("the new due time of task " + taskId, () -> commands.runNow(taskId), reason -> {});
        return waits;
    }
}
