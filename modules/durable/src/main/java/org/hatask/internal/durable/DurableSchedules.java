package org.hatask.internal.durable;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.hatask.HaSchedule;
import org.hatask.HaSchedules;
import org.hatask.HaTaskRejectedException;
import org.hatask.Timing;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.schedule.Schedules;
import org.hatask.internal.durable.submit.CallChecker;
import org.hatask.internal.durable.submit.CheckedCall;
import org.hatask.internal.durable.transaction.Transaction;
import org.hatask.internal.text.Surrogates;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link HaSchedules}. Validates the arguments, and passes changes to {@link Schedules}. Stateless.
 */
public record DurableSchedules(CallChecker calls, TaskStoreAccess access, CurrentMode mode) implements HaSchedules {

    private static final int MAX_ID_LENGTH = 150;
    private static final String ID = "The id of a schedule";

    private Schedules schedules() {
        return mode.runtime().schedules.schedules();
    }

    @Override
    public HaSchedule put(String task, String id, Timing timing, @Nullable Object... arguments) {

        CallChecker.requireArgument(id, "id of the schedule");
        CallChecker.requireArgument(timing, "timing of the schedule");

        if (id.isBlank() || id.length() > MAX_ID_LENGTH) {
            throw new IllegalArgumentException(
                    "The id of a schedule must have 1 to " + MAX_ID_LENGTH + " characters, not " + id.length() + ".");
        }
        if (id.indexOf('\0') >= 0) {
            throw new IllegalArgumentException(
                    "The id of a schedule must not contain the character NUL, which databases cannot store.");
        }
        Surrogates.requireWhole(id, ID);
        CheckedCall call = calls.checkScheduledCall(task, arguments);
        if (mode.runtime().limits.isOrdered(call.task().name())) {
            throw new IllegalArgumentException(
                    "Task '" + task + "' cannot have a schedule, because its limit is ordered, and"
                            + " a schedule has no place in the order of its key. Schedule another task that submits this one.");
        }
        // The schedule may be stored only after a commit, when the thread can have other values.
        String context = schedules().captureContext(call.task());
        return write(
                task,
                "schedule '" + id + "' of task " + task,
                schedules -> schedules.preview(call, context, id, timing),
                schedules -> schedules.put(call, context, id, timing));
    }

    /** Writes at once. In a read-only transaction, returns the expected result, and writes after the commit. */
    @SuppressWarnings("ReturnValueIgnored") // A deferred write has no caller to receive its result.
    private <T> T write(
            String task, String description, Function<Schedules, T> expectedResult, Function<Schedules, T> write) {
        try {
            Schedules schedules = schedules();
            if (!Transaction.isOpen() || access.store().joinsTransaction()) {
                return write.apply(schedules);
            }
            if (Transaction.isWritingAndUncommitted()) {
                throw new HaTaskRejectedException(
                        "Refused to store " + description + ", because the task store cannot join the open transaction,"
                                + " and a crash after the commit would lose the change. Submit a durable task in this"
                                + " transaction, and let that task make the change outside a transaction.",
                        task,
                        null);
            }
            T result = expectedResult.apply(schedules);
            Transaction.writeAfterCommit(description, () -> write.apply(schedules), reason -> {});
            return result;
        } catch (RuntimeException e) {
            Transaction.logIfSwallowed(description, e);
            throw e;
        }
    }

    @Override
    public Optional<HaSchedule> find(String task, String id) {
        Surrogates.requireWhole(id, ID);
        return schedules().find(task, id);
    }

    @Override
    public List<HaSchedule> list(@Nullable String task, @Nullable HaSchedule after, int atMost) {
        TaskQuery.checkPageSize(atMost);
        return schedules().list(task, after, atMost);
    }

    @Override
    public boolean pause(String task, String id) {
        return setPaused(task, id, true);
    }

    @Override
    public boolean resume(String task, String id) {
        return setPaused(task, id, false);
    }

    private boolean setPaused(String task, String id, boolean paused) {
        awaitIfDeclared(task, id);
        return write(
                task,
                (paused ? "the pause" : "the resumption") + " of schedule '" + id + "' of task " + task,
                schedules -> schedules.find(task, id).isPresent(),
                schedules -> schedules.pause(task, id, paused).isPresent());
    }

    /** Checks the arguments, and waits for a new schedule of {@code @Scheduled}, which is stored shortly after the application's start. */
    private void awaitIfDeclared(String task, String id) {
        CallChecker.requireArgument(task, "name of the task");
        CallChecker.requireArgument(id, "id of the schedule");
        Surrogates.requireWhole(id, ID);
        if (id.isEmpty() && find(task, id).isEmpty()) {
            mode.runtime().schedules.awaitDeclared();
        }
    }

    @Override
    public HaSchedule runNow(String task, String id, @Nullable Instant scheduledTime) {
        awaitIfDeclared(task, id);
        Supplier<RuntimeException> missing = () -> new IllegalArgumentException("Task '" + task + "' has no schedule "
                + (id.isEmpty() ? "of @Scheduled, or cron = \"-\" has switched it off" : "with the id '" + id + "'")
                + ". Give only the name of a @Scheduled task, or also the id of a schedule that put(…) has stored.");
        return write(
                task,
                "an extra run of schedule '" + id + "' of task " + task,
                schedules -> schedules.find(task, id).orElseThrow(missing),
                schedules -> schedules.run(task, id, scheduledTime).orElseThrow(missing));
    }

    @Override
    public boolean remove(String task, String id) {
        Surrogates.requireWhole(id, ID);
        if (id.isEmpty()) {
            throw new IllegalArgumentException("The schedule of task " + task
                    + " cannot be removed without an id. A schedule of @Scheduled exists as long as a node declares it;"
                    + " use pause(…) to stop it.");
        }
        return write(
                task,
                "the removal of schedule '" + id + "' of task " + task,
                schedules -> schedules.find(task, id).isPresent(),
                schedules -> schedules.remove(task, id));
    }
}
