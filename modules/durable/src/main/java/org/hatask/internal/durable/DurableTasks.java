package org.hatask.internal.durable;

import static org.hatask.internal.durable.submit.CallChecker.requireArgument;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.hatask.BatchStatus;
import org.hatask.DurableTask;
import org.hatask.HaTaskRejectedException;
import org.hatask.HaTasks;
import org.hatask.RemovalResult;
import org.hatask.TaskState;
import org.hatask.TaskSubmission;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.batch.StoredBatchResult;
import org.hatask.internal.durable.claim.ClaimLoop;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.submit.CallChecker;
import org.hatask.internal.durable.submit.ResultDecoder;
import org.hatask.internal.durable.submit.Submission;
import org.hatask.internal.durable.submit.SubmitOptions;
import org.hatask.internal.durable.transaction.BaomidouTransaction;
import org.hatask.internal.durable.transaction.Transaction;
import org.hatask.internal.intercept.CallCapture;
import org.hatask.internal.intercept.DurableCalls;
import org.hatask.internal.node.Engine;
import org.jspecify.annotations.Nullable;
import reactor.util.context.ContextView;

/**
 * Implements {@link HaTasks} and the calls of durable task methods. Passes each request to the class for that job. Stateless.
 *
 * <p>A durable task is a call that is kept in the task store until a node has executed it. This class is the side of the caller;
 * {@link ClaimLoop} executes the tasks.
 */
public final class DurableTasks implements HaTasks, DurableCalls {

    final CallChecker calls;
    private final Submitter submitter;
    private final TaskFutures futures;
    private final CurrentMode mode;
    private final TaskReads reads;
    private final TaskCommands commands;
    private final ApplicationCommands inTransaction;

    DurableTasks(Engine engine, TaskStoreAccess access, CurrentMode mode, TaskReads reads, TaskCommands commands) {
        this.calls = new CallChecker(engine::tasks, engine.codec(), engine.submissionCheck());
        this.submitter = new Submitter(engine, access, mode);
        this.futures = new TaskFutures(
                submitter, new ResultDecoder(engine::tasks, engine.codec()), mode, commands, engine.callbacks());
        this.mode = mode;
        this.reads = reads;
        this.commands = commands;
        this.inTransaction = new ApplicationCommands(access, mode, reads, commands);
    }

    @Override
    public @Nullable Object call(TaskDefinition task, @Nullable Object[] arguments) {
        Submission submission = toSubmission(task, arguments);
        if (task.signature().async()) {
            return futures.submit(submission);
        }
        submitter.submitOrStage(List.of(submission));
        return null;
    }

    @Override
    public boolean callAtCommit(TaskDefinition task, @Nullable Object[] arguments, ContextView context) {
        if (!Transaction.isOpen(context)) {
            return false;
        }
        if (!task.signature().async()) {
            return submitter.submitAtCommit(toSubmission(task, arguments), context);
        }
        if (Transaction.isWriting(context)) {
            throw new HaTaskRejectedException(
                    "Task " + task
                            + " was not submitted: its caller would wait for the result in a reactive transaction,"
                            + " but the task may start only after the commit. Call the task after the transaction.",
                    task.name(),
                    null);
        }
        return false;
    }

    private Submission toSubmission(TaskDefinition task, @Nullable Object[] arguments) {
        return submitter.fromCurrentThread(
                calls.checkInterceptedCall(task, arguments),
                SubmitOptions.of(null, task.flow().priority()));
    }

    @Override
    public TaskSubmission prepare(Call call) {
        requireArgument(call, "call of the task");
        return CallCapture.capture(
                call, (task, arguments) -> new PreparedSubmission(submitter, calls.checkArguments(task, arguments)));
    }

    @Override
    public TaskSubmission prepare(String task, @Nullable Object... arguments) {
        return new PreparedSubmission(submitter, calls.checkCall(task, arguments));
    }

    @Override
    public List<DurableTask> submitAll(Collection<TaskSubmission> submissions) {
        requireArgument(submissions, "collection of submissions");
        List<Submission> all = submissions.stream()
                .map(each -> PreparedSubmission.of(each).toSubmissionOfMany())
                .toList();
        return all.isEmpty()
                ? List.of()
                : submitter.submitOrStage(all).stream().map(TaskRecord::view).toList();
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
        SubmitOptions options =
                SubmitOptions.of("rerun-of-" + original.id(), original.flow().priority());
        return submitter
                .submit(List.of(new Submission(calls.checkStoredCall(original), options, original.context())))
                .get(0);
    }

    @Override
    public String batch(String then, Runnable submissions) {
        requireArgument(then, "name of the then task");
        requireArgument(submissions, "submissions of a batch");
        if (calls.registry()
                .get()
                .find(then)
                .filter(StoredBatchResult::canReceive)
                .isEmpty()) {
            throw new IllegalArgumentException("The batch is not submitted, because '" + then
                    + "' is not a durable task of this node"
                    + " with one parameter of type BatchResult or none. Durable tasks are " + calls.durableNames()
                    + ".");
        }
        BaomidouTransaction.refuseSubmission(then);
        return mode.runtime().batches.parents().submit(then, submissions);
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
        return page(task, calls.checkKey(task, key), states, after, atMost);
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

    @Override
    public Map<TaskState, Long> count(String task, Set<TaskState> states) {
        requireArgument(task, "name of the task");
        requireArgument(states, "set of states");
        return reads.count(task, states);
    }

    @Override
    public <T> CompletableFuture<@Nullable T> result(String taskId, Class<T> type) {
        return futures.result(taskId, type);
    }

    @Override
    public boolean cancel(String taskId) {
        return inTransaction.cancel(taskId);
    }

    @Override
    public boolean retry(String taskId) {
        return inTransaction.retry(taskId);
    }

    @Override
    public boolean runNow(String taskId) {
        return inTransaction.runNow(taskId);
    }

    @Override
    public RemovalResult cancelByKey(String task, Object key) {
        ApplicationCommands.requireNoTransaction("cancelByKey", task);
        return commands.cancelByKey(task, calls.checkKey(task, key));
    }

    @Override
    public RemovalResult deleteByKey(String task, Object key) {
        ApplicationCommands.requireNoTransaction("deleteByKey", task);
        return commands.deleteByKey(task, calls.checkKey(task, key));
    }
}
