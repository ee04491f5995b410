package org.hatask.internal.execute;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a warning, once per parameter, if a task's method modifies an argument. The argument is a copy, so the caller
 * never sees the change. The check runs on the executing node, and compares the serialized argument before and after
 * the method. Thread-safe.
 *
 * <p>Each task has a time budget for these comparisons. A task that is called very often, or with large arguments,
 * exhausts the budget, and then only a sample of its attempts is checked.
 */
public final class ArgumentChanges {

    private static final Logger log = LoggerFactory.getLogger(ArgumentChanges.class);

    /** The budget of a task grows by one unit of time in this many units: checks take 0.5% of one processor. */
    private static final long REFILL_RATIO = 200;

    /** The full budget of a task. */
    private static final long BUDGET_NANOS = Duration.ofMillis(500).toNanos();

    /** An argument of more bytes uses up the budget at once, because a check doubles the time of such a call. */
    private static final int LARGE_ARGUMENT = 32 * 1024;

    private final @Nullable TaskCodec codec;
    private final LongSupplier nanoTime;
    private final Map<String, TaskCheck> checks = new ConcurrentHashMap<>();

    /** @param codec null to check nothing */
    public ArgumentChanges(@Nullable TaskCodec codec, LongSupplier nanoTime) {
        this.codec = codec;
        this.nanoTime = nanoTime;
    }

    /** Returns a call that runs {@code call} and checks the arguments, or {@code call} itself if no check is due. */
    Callable<@Nullable Object> watch(
            TaskDefinition task, @Nullable Object[] arguments, Callable<@Nullable Object> call) {
        if (codec == null || areImmutable(codec, arguments) || !log.isWarnEnabled()) {
            return call;
        }
        TaskCheck check = checks.computeIfAbsent(task.name(), n -> new TaskCheck(task, codec));
        return check.hasBudget() ? () -> check.run(watched(task, arguments), call) : call;
    }

    /** The list of a task with {@code bulk} belongs to the run, which may sort it. A copy shows only the changes of the items. */
    private static @Nullable Object[] watched(TaskDefinition task, @Nullable Object[] arguments) {
        return task.stored().bulk() > 0 && arguments[0] instanceof List<?> items
                ? new Object[] {new ArrayList<>(items)}
                : arguments;
    }

    private static boolean areImmutable(TaskCodec codec, @Nullable Object[] arguments) {
        for (Object argument : arguments) {
            if (!codec.isImmutable(argument)) {
                return false;
            }
        }
        return true;
    }

    private final class TaskCheck {

        private final TaskDefinition task;
        private final TaskCodec format;
        private final Set<Integer> reportedParameters = ConcurrentHashMap.newKeySet();

        /** The time at which the budget is full again. */
        private final AtomicLong refilledNanos = new AtomicLong(nanoTime.getAsLong());

        TaskCheck(TaskDefinition task, TaskCodec format) {
            this.task = task;
            this.format = format;
        }

        boolean hasBudget() {
            return refilledNanos.get() - nanoTime.getAsLong() < BUDGET_NANOS * REFILL_RATIO;
        }

        @Nullable
        Object run(@Nullable Object[] arguments, Callable<@Nullable Object> call) throws Exception {
            Map<Integer, byte[]> before = serializeEach(arguments);
            if (before.isEmpty()) {
                return call.call();
            }
            Object result = null;
            try {
                result = call.call();
                return result;
            } finally {
                if (task.signature().async() && result instanceof CompletableFuture<?> future) {
                    future.whenComplete((value, error) -> compare(before, arguments));
                } else {
                    compare(before, arguments);
                }
            }
        }

        /** Returns the arguments that need a check, by their index. */
        private Map<Integer, byte[]> serializeEach(@Nullable Object[] arguments) {
            Map<Integer, byte[]> serialized = new TreeMap<>();
            for (int i = 0; i < arguments.length; i++) {
                if (!format.isImmutable(arguments[i]) && !reportedParameters.contains(i)) {
                    serialized.put(i, serialize(arguments, i));
                }
            }
            return serialized;
        }

        /** Serializes one argument. The codec accepts only whole argument lists, so the other arguments are null. */
        private byte[] serialize(@Nullable Object[] arguments, int index) {
            @Nullable Object[] singleArgument = new @Nullable Object[arguments.length];
            singleArgument[index] = arguments[index];
            long start = nanoTime.getAsLong();
            byte[] json;
            try {
                json = format.writeArguments(task, singleArgument);
            } catch (RuntimeException e) {
                json = new byte[0]; // The method has added a value that is not serializable.
            }
            long now = nanoTime.getAsLong();
            long earliest = json.length > LARGE_ARGUMENT ? now + BUDGET_NANOS * REFILL_RATIO : now;
            refilledNanos.updateAndGet(time -> (time - earliest > 0 ? time : earliest) + (now - start) * REFILL_RATIO);
            return json;
        }

        private void compare(Map<Integer, byte[]> before, @Nullable Object[] arguments) {
            for (int i : before.keySet()) {
                if (!Arrays.equals(before.get(i), serialize(arguments, i)) && reportedParameters.add(i)) {
                    log.warn(
                            "Task {} modifies its argument '{}'. The argument is a copy, so the caller does not see"
                                    + " the change, such as a generated id. {}"
                                    + " To disable this warning, set logging.level.{}=error",
                            task,
                            task.signature().method().getParameters()[i].getName(),
                            task.isDurable()
                                    ? "Saving the copy overwrites changes since the submission. Pass an id, and load the value in the task."
                                    : "Return the modified value, and use the result in the caller.",
                            log.getName());
                }
            }
        }
    }
}
