package org.hatask.internal.durable.worker;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.hatask.TaskStep;
import org.hatask.TaskStoreException;
import org.hatask.internal.attempt.CodecException;
import org.hatask.internal.attempt.TaskCodec;
import org.hatask.internal.durable.model.Checkpoint;
import org.hatask.internal.durable.model.TaskStoreOutage;
import org.hatask.internal.durable.model.UnreadableTaskException;
import org.hatask.internal.durable.transaction.AttemptTransactions;
import org.hatask.internal.execute.Journal;
import org.hatask.internal.execute.RerunError;
import org.hatask.internal.text.Surrogates;
import org.jspecify.annotations.Nullable;

/** Runs the named steps of one attempt, and keeps their results in the {@link Checkpoint}. Thread-safe. */
final class AttemptSteps {

    private static final int MAX_NAME_LENGTH = 200;

    private static final String NO_RESULT = "[]";
    private static final long RUNNING = 0;

    private final ClaimedTask claimed;
    private final AttemptJournal journal;
    private final AttemptTransactions transactions;
    private final ClaimChecks claims;
    private final TaskCodec codec;

    /**
     * The steps that are running or have returned in this attempt, except those that the task may repeat. The value is {@link #RUNNING},
     * or the number that {@link #returns} had after the step.
     */
    private final Map<String, Long> usedNames = new ConcurrentHashMap<>();

    private final AtomicLong returns = new AtomicLong();

    /** Counts the steps that are running or wait for the end of their transaction. Guarded by this object's monitor. */
    private int openSteps;

    /** The name of the innermost running step, and the names of the steps that have returned inside that step or its forked threads. */
    private final ScopedValue<Collection<String>> running = ScopedValue.newInstance();

    AttemptSteps(ClaimedTask claimed, AttemptJournal journal, ClaimChecks claims, TaskCodec codec) {
        this.claimed = claimed;
        this.journal = journal;
        this.transactions = journal.transactions();
        this.claims = claims;
        this.codec = codec;
    }

    /** Implements {@link Journal#markSteps}. */
    Runnable mark() {
        long mark = returns.get();
        return () -> usedNames.values().removeIf(number -> number > mark);
    }

    /** Implements {@link Journal#isAfterStep}. */
    boolean isAfterStep() {
        return returns.get() > 0 && !running.isBound();
    }

    /** Implements {@link Journal#step}. */
    @Nullable
    Object run(String name, Class<?> type, TaskStep<?> step, Runnable betweenSteps) throws Exception {
        requireAllowed(name, type);
        if (usedNames.putIfAbsent(name, RUNNING) != null) {
            throw new IllegalStateException(describe(name) + " is not run, because this attempt has already used that"
                    + " name. Give each step its own name; in a loop, add the id of the item.");
        }
        // A step that is repeated after an exception or a rollback calls its inner steps again.
        Collection<String> names = new ConcurrentLinkedQueue<>(List.of(name));
        Runnable allowRepeat = () -> names.forEach(usedNames::remove);
        try {
            claimed.markRecordsState();
            transactions.onStep();
            String stored = transactions.latestResultOf(name);
            Object result = stored == null
                    ? ScopedValue.where(running, names).call(() -> execute(name, type, step, betweenSteps))
                    : read(name, type, stored);
            usedNames.put(name, returns.incrementAndGet());
            transactions.onRollback(allowRepeat);
            if (running.isBound()) {
                running.get().addAll(names);
            }
            return result;
        } catch (Throwable e) {
            allowRepeat.run();
            Throwable failure = e instanceof RerunError inner ? inner.exception() : e;
            claimed.markFailedStep(name, failure);
            transactions.onStepFailure(failure);
            throw e;
        }
    }

    private void requireAllowed(String name, Class<?> type) {
        if (name.isBlank() || name.length() > MAX_NAME_LENGTH) {
            throw new IllegalArgumentException("A step of task " + claimed
                    + " is not run, because its name is blank or longer than " + MAX_NAME_LENGTH + " characters.");
        }
        Surrogates.requireWhole(name, "The name of a step");
        if (transactions.isTransactionalMethod()) {
            throw new IllegalStateException(describe(name) + " is not run, because the task is @Transactional as a"
                    + " whole, so a rollback would forget a step that has happened. Remove @Transactional from the task,"
                    + " and put a TransactionTemplate around each step that writes to the database.");
        }
        String problem = type == Void.class ? null : codec.findStepProblem(type);
        if (problem != null) {
            throw new IllegalArgumentException(
                    describe(name) + " is not run, because its result could not be stored: " + problem + ".");
        }
    }

    private @Nullable Object execute(String name, Class<?> type, TaskStep<?> step, Runnable betweenSteps)
            throws Exception {
        int firstChild = journal.flushChildren();
        // The step starts only if there is room to record that it has run.
        journal.requireRoomFor(
                new Checkpoint.Change(name, Checkpoint.LOST_RESULT, new Checkpoint.Range(firstChild, firstChild)));
        requireClaim(name);
        open(betweenSteps);
        try {
            return callAndSave(name, type, step, firstChild);
        } finally {
            transactions.afterTransaction(this::close);
        }
    }

    private synchronized void open(Runnable betweenSteps) {
        if (openSteps == 0) {
            betweenSteps.run();
        }
        openSteps++;
    }

    private synchronized void close() {
        openSteps--;
    }

    private @Nullable Object callAndSave(String name, Class<?> type, TaskStep<?> step, int firstChild)
            throws Exception {
        Object result = step.call();
        Checkpoint.Range children = new Checkpoint.Range(firstChild, journal.flushChildren());
        Checkpoint.Change finished;
        try {
            String json = type == Void.class
                    ? NO_RESULT
                    : new String(codec.writeStep(claimed.task(), type, result), StandardCharsets.UTF_8);
            finished = new Checkpoint.Change(name, json, children);
            journal.requireRoomFor(finished);
        } catch (CodecException | TaskStoreException e) {
            transactions.save(new Checkpoint.Change(name, Checkpoint.LOST_RESULT, children));
            throw lostResult(name, e);
        }
        transactions.save(finished);
        return result;
    }

    /** Asks the store, because a node that was frozen gets its interrupt only some time after it has woken up. */
    private void requireClaim(String name) {
        if (!TaskStoreOutage.outlast(this::holdsClaim, () -> false)) {
            throw new TaskStoreException(
                    describe(name) + " is not run, because this attempt was superseded. Stop the attempt.", null);
        }
    }

    boolean holdsClaim() {
        return claims.isHeld(claimed.record());
    }

    private @Nullable Object read(String name, Class<?> type, String json) {
        if (type == Void.class) {
            return null;
        }
        if (json.equals(Checkpoint.LOST_RESULT)) {
            throw lostResult(name, null);
        }
        try {
            return codec.readSaved(claimed.task(), name, json.getBytes(StandardCharsets.UTF_8), type);
        } catch (CodecException e) {
            String problem = json.equals(NO_RESULT)
                    ? " has finished without a result, so it cannot return a " + type.getName()
                            + ". Run a version that expects no result, or supply the result in a TaskMigration bean"
                    : " has finished, but its stored result is not a " + type.getName() + ". " + e.getMessage();
            throw new UnreadableTaskException(describe(name) + problem, e);
        }
    }

    private TaskStoreException lostResult(String name, @Nullable RuntimeException cause) {
        return new TaskStoreException(
                describe(name) + " has run and is not repeated, but its result cannot be serialized, or is too large"
                        + " beside those of the earlier steps. Let each step return a small value, such as an id. Check its effect before you restart the task."
                        + (cause == null ? "" : " " + cause.getMessage()),
                cause);
    }

    private String describe(String name) {
        return "Step '" + name + "' of task " + claimed;
    }
}
