package org.hatask.internal.durable.worker;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.hatask.internal.attempt.CodecException;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.durable.submit.FailureSnapshot;
import org.hatask.internal.execute.StoredContext;
import org.hatask.internal.execute.TaskExecutor;
import org.jspecify.annotations.Nullable;

/** Reads the context and the arguments of an attempt from the stored tasks of its {@link Run}. Thread-safe. */
public final class AttemptInputs {

    private final TaskStore store;
    private final TaskExecutor executor;
    private final TaskCodec codec;
    private final TaskRegistry registry;
    private final List<TaskFeature> features;

    AttemptInputs(DurableDependencies dependencies, List<TaskFeature> features, TaskStore store) {
        this.store = store;
        this.executor = dependencies.executor();
        this.codec = dependencies.codec();
        this.registry = dependencies.registry().get();
        this.features = features;
    }

    /** Returns the keys of those claimed tasks that may join others, by their ids. May read the store. */
    public Map<String, JoinKey> joinKeys(List<TaskRecord> claimed, String worker) {
        Map<String, JoinKey> keys = new HashMap<>();
        List<String> retries = new ArrayList<>();
        for (TaskRecord record : claimed) {
            TaskDefinition task = registry.find(record.task()).orElseThrow();
            if (task.stored().bulk() > 1 && JoinKey.mayJoin(record)) {
                keys.put(record.id(), new JoinKey(record, worker, values(task, record)));
                if (record.attempt() > 1) {
                    retries.add(record.id());
                }
            }
        }
        if (!retries.isEmpty()) {
            // A release without bulk may have saved a checkpoint, whose children only the task's own attempt continues.
            keys.keySet().removeAll(store.journal().advancingClaims(retries).keySet());
        }
        return keys;
    }

    /** Returns the values of the context with which the attempt of this task runs. */
    String values(ClaimedTask claimed) {
        JoinKey key = claimed.joinKey();
        return key != null ? key.values() : values(claimed.task(), claimed.record());
    }

    /** A method with {@code bulk} gets no user and no MDC even for one task, so that it behaves the same under load. */
    private String values(TaskDefinition task, TaskRecord record) {
        String stored = StoredContext.parse(record.context()).values();
        return task.stored().bulk() == 0 ? stored : executor.callerContext().registeredValues(stored);
    }

    /** Deserializes the arguments as an attempt of this task alone would. */
    public @Nullable Object[] arguments(TaskDefinition task, TaskRecord record) {
        return arguments(task, values(task, record), List.of(record));
    }

    /** Deserializes the arguments. A method with {@code bulk} gets the items of all tasks in a new list. */
    @Nullable
    Object[] arguments(TaskDefinition task, String values, List<TaskRecord> records) {
        executor.checkContext(task, values);
        if (task.stored().bulk() == 0) {
            return read(task, records.getFirst());
        }
        List<@Nullable Object> items = new ArrayList<>();
        for (TaskRecord record : records) {
            @Nullable Object[] own = read(task, record);
            if (own[0] instanceof List<?> list) {
                items.addAll(list);
            } else if (records.size() == 1) {
                return own;
            } else {
                throw new CodecException("Task " + record + " cannot join other tasks, because its list is null", null);
            }
        }
        return new Object[] {items};
    }

    private @Nullable Object[] read(TaskDefinition task, TaskRecord record) {
        for (TaskFeature feature : features) {
            Optional<Object[]> arguments = feature.readArguments(task, record);
            if (arguments.isPresent()) {
                return arguments.get();
            }
        }
        String json = record.arguments();
        return record.failureOf() != null
                ? new Object[] {FailureSnapshot.read(json, registry, codec)}
                : codec.readStoredArguments(task, json);
    }
}
