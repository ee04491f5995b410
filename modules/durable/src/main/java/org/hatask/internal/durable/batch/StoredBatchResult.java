package org.hatask.internal.durable.batch;

import java.lang.reflect.Modifier;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.hatask.BatchResult;
import org.hatask.BatchStatus;
import org.hatask.HaException;
import org.hatask.TaskResultException;
import org.hatask.TaskState;
import org.hatask.internal.attempt.CodecException;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.durable.model.TaskFailure;
import org.hatask.internal.durable.model.TaskJson;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.model.UnreadableTaskException;
import org.hatask.internal.value.ChildValue;
import org.jspecify.annotations.Nullable;

/** The argument of a {@code then} task. The counts come from the task's record, and the children from the store. Thread-safe. */
public final class StoredBatchResult implements BatchResult {

    /** The stored form. */
    record Counts(
            String id,
            int round,

            long succeeded,
            long failed,
            long cancelled,
            @Nullable Instant scheduledTime) {}

    private final Counts counts;
    private final TaskDefinition then;
    private final TaskStore store;
    private final BatchStore batches;
    private final TaskRegistry registry;
    private final TaskCodec codec;

    /** @throws CodecException if the argument is corrupt */
    StoredBatchResult(
            TaskDefinition then,
            String argument,
            TaskStore store,
            BatchStore batches,
            TaskRegistry registry,
            TaskCodec codec) {
        this.counts = TaskJson.read(argument, Counts.class)
                .orElseThrow(() -> new CodecException("The stored BatchResult is corrupt.", null));
        this.then = then;
        this.store = store;
        this.batches = batches;
        this.registry = registry;
        this.codec = codec;
    }

    /** Returns whether a task can be a {@code then} task. */
    public static boolean canReceive(TaskDefinition task) {
        return task.isDurable()
                && (task.signature().parameterTypes().isEmpty()
                        || (task.signature().parameterTypes().equals(List.of(BatchResult.class))
                                && !task.flow().isKeyed()));
    }

    static String argumentOf(Batch batch) {
        BatchStatus status = batch.status();
        return TaskJson.toJson(new Counts(
                batch.id,
                batch.round,
                status.succeeded(),
                status.failed(),
                status.cancelled(),
                status.scheduledTime()));
    }

    @Override
    public String id() {
        return counts.id();
    }

    @Override
    public long succeeded() {
        return counts.succeeded();
    }

    @Override
    public long failed() {
        return counts.failed();
    }

    @Override
    public long cancelled() {
        return counts.cancelled();
    }

    @Override
    public Optional<Instant> scheduledTime() {
        return Optional.ofNullable(counts.scheduledTime());
    }

    @Override
    public int round() {
        return counts.round();
    }

    @Override
    public Stream<Child> children() {
        return outcomes().map(this::toChild);
    }

    @Override
    public Stream<Child> failures() {
        return allSucceeded()
                ? Stream.empty()
                : outcomes()
                        .filter(child -> child.state() != TaskState.SUCCEEDED)
                        .map(this::toChild);
    }

    @Override
    public <T> Stream<T> results(Class<T> type) {
        return outcomes()
                .filter(child -> child.state() == TaskState.SUCCEEDED)
                .flatMap(child -> Stream.ofNullable(readResult(child.last(), type)))
                .map(type::cast);
    }

    /** Reads by the task's declaration, or else by the type. The node may run another version than the node that wrote the result. */
    private @Nullable Object readResult(TaskRecord task, Class<?> type) {
        String json = task.result();
        if (json == null || json.isEmpty()) {
            return null;
        }
        try {
            TaskDefinition declared = registry.find(task.task())
                    .filter(found -> found.signature().resultType() != void.class
                            && found.signature().resultType() != Void.class)
                    .orElseThrow(() -> new TaskResultException(
                            "Cannot deserialize the result of " + task + ", because this node has no task '"
                                    + task.task()
                                    + "' with a result. Keep that name in @HaTask(name = \"…\"), or call BatchResult.results with the exact class of the result",
                            task.task(),
                            task.id(),
                            task.lastNode(),
                            null));
            return codec.readStoredResult(declared, json);
        } catch (TaskResultException e) {
            if (describesResult(type)) {
                try {
                    return codec.readResultAs(then, task.task(), json, type);
                } catch (TaskResultException other) {
                    e.addSuppressed(other);
                }
            }
            // Without a cause, the result was never stored or is no longer declared, which no migration repairs.
            throw e.getCause() != null || registry.find(task.task()).isEmpty() ? new UnreadableTaskException(e) : e;
        }
    }

    /** The stored form omits the declared classes, so a generic class or a supertype of plain values would yield other values. */
    private static boolean describesResult(Class<?> type) {
        boolean isAbstractJdkType = !type.isArray()
                && Modifier.isAbstract(type.getModifiers())
                && type.getName().startsWith("java.");
        return type.getTypeParameters().length == 0 && type != Object.class && !isAbstractJdkType;
    }

    @Override
    public String toString() {
        return "batch " + id() + " (" + succeeded() + " succeeded, " + failed() + " failed, " + cancelled()
                + " cancelled)";
    }

    /** @param last the child, or the last {@code then} task that follows from the child */
    private record ChildOutcome(TaskRecord child, TaskState state, TaskRecord last) {}

    private Stream<ChildOutcome> outcomes() {
        return StreamSupport.stream(new Pages(), false);
    }

    /** Reads the children page by page. */
    private final class Pages extends Spliterators.AbstractSpliterator<ChildOutcome> {

        private final Deque<ChildOutcome> page = new ArrayDeque<>();
        private int nextIndex;
        private boolean isExhausted;
        private long found;
        private long foundFailed;

        Pages() {
            super(Long.MAX_VALUE, Spliterator.ORDERED | Spliterator.NONNULL);
        }

        @Override
        public boolean tryAdvance(Consumer<? super ChildOutcome> action) {
            while (page.isEmpty() && !isExhausted) {
                readPage();
            }
            if (!page.isEmpty()) {
                action.accept(page.remove());
                return true;
            }
            if (total() - found > Math.max(0, failed() - foundFailed)) {
                throw new HaException("The results of batch " + id() + " are incomplete, because " + (total() - found)
                        + " children were deleted or cannot be read on this node. The log lists unreadable records.");
            }
            return false;
        }

        private void readPage() {
            List<Member> members = batches.loadable(batches.children(id(), nextIndex, BatchSweeps.PAGE));
            isExhausted = members.isEmpty();
            Map<String, TaskRecord> children = store.find(Member.ids(members, any -> true)).stream()
                    .collect(Collectors.toMap(TaskRecord::id, task -> task));
            members.forEach(member -> {
                nextIndex = member.index() + 1;
                TaskRecord child = children.get(member.id());
                if (child == null) {
                    return;
                }
                ChildOutcome outcome = outcomeOf(
                        child,
                        child,
                        member.inner() == null ? null : batches.find(child.id()).orElse(null));
                found++;
                foundFailed += outcome.state() == TaskState.FAILED || outcome.state() == TaskState.PARKED ? 1 : 0;
                page.add(outcome);
            });
        }
    }

    private ChildOutcome outcomeOf(TaskRecord child, TaskRecord last, @Nullable Batch inner) {
        if (last.state() != TaskState.SUCCEEDED || inner == null || inner.state == Batch.State.ABANDONED) {
            return new ChildOutcome(child, last.state(), last);
        }
        if (inner.state == Batch.State.CANCELLED || !inner.state.isFinished()) {
            return new ChildOutcome(child, inner.state.isFinished() ? TaskState.CANCELLED : TaskState.RUNNING, last);
        }
        return store.find(List.of(inner.thenId)).stream()
                .map(next -> outcomeOf(child, next, batches.find(next.id()).orElse(null)))
                .findFirst()
                .orElse(new ChildOutcome(child, TaskState.FAILED, last));
    }

    private Child toChild(ChildOutcome outcome) {
        TaskRecord child = outcome.child();
        TaskFailure failure = outcome.last().failure();
        Object result = null;
        String error = failure == null ? null : failure.message();
        if (outcome.state() == TaskState.SUCCEEDED) {
            try {
                result = readResult(outcome.last(), Object.class);
                error = null;
            } catch (TaskResultException e) {
                error = String.valueOf(e.getMessage());
            }
        }
        return new ChildValue(child.id(), child.task(), arguments(child), outcome.state(), result, error);
    }

    private List<@Nullable Object> arguments(TaskRecord child) {
        TaskDefinition task =
                registry.find(child.task()).orElseThrow(() -> UnreadableTaskException.forUnknownTask(child.task()));
        try {
            return Arrays.asList(codec.readStoredArguments(task, child.arguments()));
        } catch (CodecException e) {
            throw new UnreadableTaskException(e);
        }
    }
}
