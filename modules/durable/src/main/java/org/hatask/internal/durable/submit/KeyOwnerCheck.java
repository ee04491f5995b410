package org.hatask.internal.durable.submit;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiFunction;
import org.hatask.HaTaskRejectedException;
import org.hatask.internal.attempt.CodecException;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.context.CallerContext;
import org.hatask.internal.definition.KotlinFunctions;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.durable.model.DuplicateCheck;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.execute.StoredContext;

/**
 * Refuses a duplicate that would give one tenant or user the result of another, or would drop their work for that of another. A duplicate
 * or a replacement must not differ from the owner in a registered value. The arguments of one user are never compared, because a
 * redelivery may have others, such as its time of arrival.
 *
 * @param submissions the submissions of one request that have an idempotency key, by the id of their record
 */
public record KeyOwnerCheck(TaskCodec codec, CallerContext contexts, Map<String, Submission> submissions)
        implements DuplicateCheck {

    /**
     * Refuses a request before its first write. The store checks again, because another transaction may take a key meanwhile.
     *
     * @throws HaTaskRejectedException if the store would refuse one of the records
     */
    public void checkAhead(List<TaskRecord> records, TaskStore store) {
        checkAhead(records, store, (task, key) -> Optional.empty());
    }

    /**
     * Works like {@link #checkAhead(List, TaskStore)}, and also considers tasks that are not stored yet.
     *
     * @param findUnstored finds such a task by name and idempotency key
     */
    public void checkAhead(
            List<TaskRecord> records, TaskStore store, BiFunction<String, String, Optional<TaskRecord>> findUnstored) {
        Map<List<String>, TaskRecord> replacements = new HashMap<>();
        Map<List<String>, TaskRecord> firsts = new HashMap<>();
        for (TaskRecord record : records) {
            Submission submission = submissions.get(record.id());
            String key = record.idempotencyKey();
            if (submission == null || key == null) {
                continue;
            }
            List<String> identity = List.of(record.task(), key);
            TaskRecord first = firsts.computeIfAbsent(identity, any -> record);
            if (!submission.options().sharesKey() && !valuesOf(record.context()).isEmpty()) {
                TaskRecord owner = Optional.ofNullable(replacements.get(identity))
                        .or(() -> store.findWithoutValues(record.task(), key)
                                .flatMap(found -> mayRefuse(record, found.context())
                                        ? store.find(record.task(), key)
                                        : Optional.of(found)))
                        .or(() -> findUnstored.apply(record.task(), key))
                        .orElse(first);
                findRefusal(record, owner).ifPresent(message -> {
                    throw new HaTaskRejectedException(message, record.task(), null);
                });
            }
            if (submission.options().replacesWaiting()) {
                replacements.put(identity, record);
            }
        }
    }

    @Override
    public boolean mayRefuse(TaskRecord duplicate, String ownerContext) {
        Submission submission = submissions.get(duplicate.id());
        return submission != null
                && !submission.options().sharesKey()
                && (findValueConflict(duplicate, ownerContext).isPresent()
                        || (!submission.options().replacesWaiting() && usersDiffer(duplicate.context(), ownerContext)));
    }

    @Override
    public Optional<String> findRefusal(TaskRecord duplicate, TaskRecord owner) {
        String ownerContext = owner.context();
        if (!mayRefuse(duplicate, ownerContext)) {
            return Optional.empty();
        }
        TaskDefinition task =
                Objects.requireNonNull(submissions.get(duplicate.id())).call().task();
        // A message may reach the later user, so it tells nothing about the earlier one.
        Optional<String> conflict = findValueConflict(duplicate, ownerContext);
        if (conflict.isPresent()) {
            return Optional.of("Task '" + task + "' is not submitted, because " + conflict.get()
                    + " differs from that of the earlier task with the same idempotency key. Put the value, such as"
                    + " the tenant, into the key. If it only identifies a request, pass it in the MDC with Micrometer's"
                    + " Slf4jThreadLocalAccessor instead, or leave it out of equals().");
        }
        if (!returnsValue(task) && areEqual(task, duplicate.arguments(), owner.arguments())) {
            return Optional.empty();
        }
        return Optional.of("Task '" + task
                + "' is not submitted, because another user has submitted it with the same idempotency key, and "
                + (returnsValue(task) ? "this user would get the other's result" : "with other arguments")
                + ". Put the user into the key. If all users may share one task, use sharedIdempotencyKey(…).");
    }

    private Optional<String> findValueConflict(TaskRecord duplicate, String ownerContext) {
        return contexts.findValueConflict(valuesOf(duplicate.context()), valuesOf(ownerContext));
    }

    private boolean usersDiffer(String context, String ownerContext) {
        return userOf(context)
                .flatMap(user -> userOf(ownerContext).filter(owner -> !owner.equals(user)))
                .isPresent();
    }

    private Optional<String> userOf(String context) {
        return contexts.namedUser(valuesOf(context));
    }

    private static String valuesOf(String context) {
        return StoredContext.parse(context).values();
    }

    private static boolean returnsValue(TaskDefinition task) {
        var type = task.signature().resultType();
        return type != void.class && type != Void.class && !KotlinFunctions.isUnit(type);
    }

    /** Equal arguments can have different texts: an older version may have written the owner's, and collections differ in class and order. */
    private boolean areEqual(TaskDefinition task, String arguments, String ownerArguments) {
        if (arguments.equals(ownerArguments)) {
            return true;
        }
        try {
            return codec.areSameArguments(
                    task, codec.readStoredArguments(task, arguments), codec.readStoredArguments(task, ownerArguments));
        } catch (CodecException e) {
            return false;
        }
    }
}
