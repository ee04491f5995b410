package org.hatask.internal.durable;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.hatask.HaTaskRejectedException;
import org.hatask.internal.context.CallerContext;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.batch.BatchStaging;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.submit.CheckedCall;
import org.hatask.internal.durable.submit.KeyOwnerCheck;
import org.hatask.internal.durable.submit.OnFailure;
import org.hatask.internal.durable.submit.Submission;
import org.hatask.internal.durable.submit.SubmitOptions;
import org.hatask.internal.durable.transaction.BaomidouTransaction;
import org.hatask.internal.durable.transaction.Transaction;
import org.hatask.internal.durable.transaction.TransactionScope;
import org.hatask.internal.durable.worker.AttemptJournal;
import org.hatask.internal.execute.StoredContext;
import org.hatask.internal.node.Engine;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.ContextView;

/** Stores submissions: at once, with the application's transaction, or as the children of a batch. Stateless. */
record Submitter(Engine engine, TaskStoreAccess access, CurrentMode mode) {

    /** The largest number of tasks that an error message lists. */
    private static final int MAX_LISTED_TASKS = 20;

    /** A submission with its id, before the task store has been asked for the time. */
    private record Request(Submission submission, String id) {}

    /**
     * A submission with the record to write.
     *
     * @param expected the earlier task with the same idempotency key, if one was looked up and found; otherwise the record itself
     */
    private record NewTask(Submission submission, TaskRecord record, TaskRecord expected) {

        NewTask expecting(TaskRecord stored) {
            return new NewTask(submission, record, stored);
        }

        boolean replacesWaiting() {
            return submission.options().replacesWaiting();
        }

        boolean isKnownDuplicate() {
            return !replacesWaiting() && !expected.id().equals(record.id());
        }
    }

    /** Returns the user and the registered values of the current thread, for a call that is submitted later. */
    String captureValues(CheckedCall call) {
        return logIfSwallowed(call, () -> contexts().captureForStore(call.task().name()));
    }

    /** Adds the context of the current thread to a call. */
    Submission fromCurrentThread(CheckedCall call, SubmitOptions options) {
        return fromCurrentThread(call, options, "", submitter -> false);
    }

    /**
     * Completes the context of a prepared call with the missing values and the trace of the current thread.
     *
     * @param prepared the result of {@link #captureValues}
     * @param refusesConflict gets the user and the values of this thread, and returns false to prefer the prepared ones if they differ
     */
    Submission fromCurrentThread(
            CheckedCall call, SubmitOptions options, String prepared, Predicate<String> refusesConflict) {
        String context = logIfSwallowed(call, () -> completeContext(call.task().name(), prepared, refusesConflict));
        return new Submission(call, options, StoredContext.stamp(context));
    }

    private String completeContext(String task, String prepared, Predicate<String> refusesConflict) {
        String text = engine.executor().captureForStore(task);
        if (prepared.isEmpty()) {
            return text;
        }
        String own = StoredContext.parse(text).values();
        if (refusesConflict.test(own)) {
            contexts().findConflict(prepared, own).ifPresent(subject -> {
                throw new HaTaskRejectedException(
                        "Task '" + task + "' is not submitted, because " + subject
                                + " was different when the task was prepared."
                                + " Call prepare(…) with the user and the values that the task needs, and submit with the same ones or with none.",
                        task,
                        null);
            });
        }
        return contexts().merge(task, prepared, own) + text.substring(own.length());
    }

    private static <T> T logIfSwallowed(CheckedCall call, Supplier<T> step) {
        try {
            return step.get();
        } catch (RuntimeException e) {
            Transaction.logIfSwallowed("the submission of task " + call.task().name(), e);
            throw e;
        }
    }

    CallerContext contexts() {
        return engine.executor().callerContext();
    }

    /** Stores the tasks as children if the current thread is in a batch, and otherwise as ordinary tasks. */
    List<TaskRecord> submitOrStage(List<Submission> submissions) {
        BatchStaging staging = mode.get().staging();
        if (staging != null) {
            return stage(staging, submissions);
        }
        mode.get().refuseLostChild();
        return submit(submissions);
    }

    List<TaskRecord> submit(List<Submission> submissions) {
        return submit(submissions, access::nextId, () -> {}, reason -> {});
    }

    /**
     * Stores the tasks. If a transaction is open, the store joins the transaction if possible, and otherwise writes after the commit.
     * Without a transaction the tasks are stored immediately. Unless this method throws, exactly one of the two callbacks runs.
     */
    List<TaskRecord> submit(
            List<Submission> submissions,
            Supplier<String> newIds,
            Runnable stored,
            Consumer<RuntimeException> notStored) {

        BaomidouTransaction.refuseSubmission(submissions.get(0).call().task().name());
        List<Request> requests = new ArrayList<>(submissions.size());
        submissions.forEach(submission -> requests.add(new Request(submission, newIds.get())));
        Supplier<String> description = describeLater(requests);
        try {
            TaskStore store = access.store();
            List<NewTask> tasks = newTasks(requests, store.now(), AttemptJournal.currentTaskSkipsDefault());
            Runnable onStored = afterStoring(tasks, stored);
            if (Transaction.isOpen() && !store.joinsTransaction()) {
                List<TaskRecord> records = recordsOf(tasks);
                records.forEach(store::requireStorable);
                ownerCheck(tasks).checkAhead(records, store, TransactionScope::findRegistered);
                tasks.replaceAll(task -> task.expecting(expectedRecord(task)));
                Transaction.defer(deferred(tasks, description.get(), onStored, notStored));
                return tasks.stream().map(NewTask::expected).toList();
            }
            List<TaskRecord> storedRecords = write(store, tasks, false);
            Transaction.afterJoinedWrite(description, onStored, notStored);
            return storedRecords;
        } catch (RuntimeException e) {
            Transaction.logIfSwallowed(description.get(), e);
            throw e;
        }
    }

    /** Implements {@link org.hatask.TaskSubmission#submitReactive} for one subscriber. */
    Mono<Void> submitReactive(Submission submission, ContextView context) {
        if (submitAtCommit(submission, context)) {
            return Mono.empty();
        }
        // A thread that may block can have a transaction or a batch of its own.
        Mono<Void> submit = Mono.fromRunnable(() -> submitOrStage(List.of(submission)));
        return Schedulers.isInNonBlockingThread() ? submit.subscribeOn(Schedulers.boundedElastic()) : submit;
    }

    /** Ties the submission to the reactive transaction, without blocking. Returns false if there is none, or the task belongs to a batch. */
    boolean submitAtCommit(Submission submission, ContextView context) {
        if (!Transaction.isOpen(context) || mode.get().staging() != null) {
            return false;
        }
        List<Request> requests = List.of(new Request(submission, access.nextId()));
        boolean skipsDefaultHandler = AttemptJournal.currentTaskSkipsDefault();
        Transaction.defer(context, () -> {
            TaskStore store = access.store();
            List<NewTask> tasks = newTasks(requests, store.now(), skipsDefaultHandler);
            ownerCheck(tasks).checkAhead(recordsOf(tasks), store);
            tasks.replaceAll(task -> Optional.ofNullable(task.record().idempotencyKey())
                    .flatMap(key -> store.findWithoutValues(task.record().task(), key))
                    .map(task::expecting)
                    .orElse(task));
            return deferred(tasks, describeLater(requests).get(), afterStoring(tasks, () -> {}), _ -> {});
        });
        return true;
    }

    /** Returns the callback that wakes a node. It keeps no record, because a long transaction would otherwise hold all of its arguments. */
    private Runnable afterStoring(List<NewTask> tasks, Runnable stored) {
        List<String> dueTasks = new ArrayList<>(tasks.size());
        for (NewTask task : tasks) {
            TaskRecord record = task.record();
            if (record.isDue(record.submittedAt())) {
                dueTasks.add(record.task());
            }
        }
        return () -> {
            mode.get().onSubmitted(dueTasks);
            stored.run();
        };
    }

    private DeferredSubmission deferred(
            List<NewTask> tasks, String description, Runnable onStored, Consumer<RuntimeException> notStored) {
        TaskStore store = access.store();
        List<TaskRecord> withoutDuplicates = tasks.stream()
                .filter(task -> !task.isKnownDuplicate())
                .map(NewTask::record)
                .toList();
        DeferredSubmission.Write write = hasPlaceholders -> {
            write(store, tasks, hasPlaceholders);
            onStored.run();
        };
        return new DeferredSubmission(store, description, withoutDuplicates, write, notStored);
    }

    private KeyOwnerCheck ownerCheck(List<NewTask> tasks) {
        Map<String, Submission> withKey = new HashMap<>();
        for (NewTask task : tasks) {
            if (task.submission().options().idempotencyKey() != null) {
                withKey.put(task.record().id(), task.submission());
            }
        }
        return new KeyOwnerCheck(engine.codec(), contexts(), withKey);
    }

    /** Returns a supplier that keeps only names and ids. */
    private static Supplier<String> describeLater(List<Request> requests) {
        List<Map.Entry<String, String>> listed = new ArrayList<>();
        for (Request request : requests.subList(0, Math.min(requests.size(), MAX_LISTED_TASKS))) {
            listed.add(Map.entry(request.submission().call().task().name(), request.id()));
        }
        int more = requests.size() - listed.size();
        return () -> listed.stream()
                .map(task -> task.getKey() + " " + task.getValue())
                .collect(Collectors.joining(", ", "the submission of task ", more > 0 ? " and " + more + " more" : ""));
    }

    /** Stores the tasks in their order, with one call for each series of tasks that replace nothing. */
    private List<TaskRecord> write(TaskStore store, List<NewTask> tasks, boolean hasPlaceholders) {
        List<TaskRecord> records = recordsOf(tasks);
        KeyOwnerCheck owners = ownerCheck(tasks);
        UnaryOperator<List<TaskRecord>> insert = series -> series.isEmpty()
                ? series
                : hasPlaceholders ? store.replacePlaceholders(series, owners) : store.submit(series, owners);
        boolean replacesAny = false;
        for (NewTask task : tasks) {
            replacesAny |= task.replacesWaiting();
        }
        if (!replacesAny) {
            return insert.apply(records);
        }
        records.forEach(store::requireStorable);
        if (records.size() > 1) {
            owners.checkAhead(records, store);
        }
        List<TaskRecord> stored = new ArrayList<>();
        List<TaskRecord> series = new ArrayList<>();
        for (NewTask task : tasks) {
            TaskRecord record = task.record();
            if (task.replacesWaiting()) {
                stored.addAll(insert.apply(series));
                series = new ArrayList<>();
                stored.add(
                        hasPlaceholders
                                ? store.replacePlaceholderAndWaiting(record, owners)
                                : store.replaceWaiting(record, owners));
            } else {
                series.add(record);
            }
        }
        stored.addAll(insert.apply(series));
        return stored;
    }

    /**
     * Returns the record that the store will hold after the commit. This is an earlier task with the same idempotency key, or else the
     * task's own record. A submission can replace the earlier task only while that task waits.
     */
    private TaskRecord expectedRecord(NewTask task) {
        TaskRecord record = task.record();
        String idempotencyKey = record.idempotencyKey();
        return idempotencyKey == null
                ? record
                : access.store()
                        .findWithoutValues(record.task(), idempotencyKey)
                        .filter(earlier -> !task.replacesWaiting() || earlier.isWaiting())
                        .orElseGet(() -> TransactionScope.registerUnlessDuplicate(record));
    }

    private List<TaskRecord> stage(BatchStaging staging, List<Submission> submissions) {

        TaskStore store = access.store();
        Instant now = store.now();
        return staging.add(submissions.stream()
                .map(submission -> {
                    if (submission.options().idempotencyKey() != null) {
                        throw new IllegalArgumentException(
                                "Task '" + submission.call().task() + "' is not submitted, because a child of a batch"
                                        + " cannot have an idempotency key. The batch already releases its children only once. Remove the key,"
                                        + " or let a child submit this task.");
                    }
                    TaskRecord child =
                            toRecord(submission, access.nextId(), now, AttemptJournal.currentTaskSkipsDefault());
                    store.requireStorable(child);
                    return child;
                })
                .toList());
    }

    private List<NewTask> newTasks(List<Request> requests, Instant now, boolean skipsDefaultHandler) {
        List<NewTask> tasks = new ArrayList<>(requests.size());
        for (Request request : requests) {
            TaskRecord record = toRecord(request.submission(), request.id(), now, skipsDefaultHandler);
            tasks.add(new NewTask(request.submission(), record, record));
        }
        return tasks;
    }

    private static List<TaskRecord> recordsOf(List<NewTask> tasks) {
        List<TaskRecord> records = new ArrayList<>(tasks.size());
        tasks.forEach(task -> records.add(task.record()));
        return records;
    }

    private TaskRecord toRecord(Submission submission, String id, Instant now, boolean skipsDefaultHandler) {
        TaskDefinition task = submission.call().task();
        return submission.toRecord(
                id,
                now,
                engine.cluster().state().view().self().id(),
                submission.call().taskKey() != null && mode.get().isOrdered(task),
                OnFailure.describe(engine.tasks(), task, skipsDefaultHandler));
    }
}
