package org.hatask.campaign.programs.check;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.hatask.TaskState;
import org.hatask.campaign.programs.history.Attempt;
import org.hatask.campaign.programs.history.Event;
import org.hatask.campaign.programs.history.Event.Kind;
import org.hatask.campaign.programs.history.History;
import org.hatask.campaign.programs.history.Rows;
import org.hatask.campaign.programs.history.StoredTask;
import org.hatask.campaign.programs.scenario.Declaration;
import org.hatask.campaign.programs.scenario.Instruction;
import org.hatask.campaign.programs.scenario.Program;

/** Checks what a success means, and that transactional work commits once. */
record CommitPromises(History history, List<Violation> violations) {

    void check() {
        history.scenario().programs().filter(program -> !program.isBulk()).forEach(program -> {
            aTaskHasOneClaimAtATime(program);
            history.success(program).ifPresent(this::anInterruptedAttemptIsNoSuccess);
            for (int position = 0; position < program.instructions().size(); position++) {
                if (commitsOnce(program, program.instructions().get(position))) {
                    workCommitsOnceWithItsState(program, position);
                }
            }
            program.children().forEach(child -> aNestedSubmissionFollowsItsTransaction(program, child));
        });
        history.recording().tasks().forEach(this::aSuccessHasAnAttempt);
        history.attempts()
                .forEach(attempt ->
                        history.successor(attempt).ifPresent(next -> aSupersededAttemptWritesNothing(attempt, next)));
    }

    /** An action begins after the previous event. No fault excuses one that begins after the start of the next attempt. */
    private void aSupersededAttemptWritesNothing(Attempt old, Attempt next) {
        for (int i = 1; i < old.events().size(); i++) {
            Event before = old.events().get(i - 1);
            Kind kind = old.events().get(i).kind();
            boolean needsClaim = kind == Kind.CHECKPOINT_STORED
                    || kind == Kind.STEP_STARTED
                    || (kind == Kind.STEP_STORED && before.kind() == Kind.STEP_FINISHED);
            if (needsClaim && before.time() > next.startedAt()) {
                violations.add(Violation.of(
                        "A superseded attempt starts no step, and stores neither a step nor a checkpoint.",
                        old + " has got to " + kind + " after the start of " + next + ".",
                        old.taskId(),
                        before.time()));
            }
        }
    }

    private void aTaskHasOneClaimAtATime(Program program) {
        String promise = "A task has one claim at a time.";
        List<Attempt> attempts = history.attemptsOf(program);
        Overlaps.beyond(1, attempts, Attempt::heldItsClaim)
                .forEach(overlap -> violations.add(Violation.of(promise, overlap.toString(), overlap.started())));
        Set<Integer> numbers = new HashSet<>();
        attempts.stream()
                .filter(attempt -> !numbers.add(attempt.number())
                        || attempt.events(Kind.STARTED).count() > 1)
                .forEach(attempt -> violations.add(Violation.of(promise, attempt + " has run twice.", attempt)));
    }

    private void aSuccessHasAnAttempt(StoredTask task) {
        if (task.state() == TaskState.SUCCEEDED
                && history.declaration(task)
                        .filter(declared -> !declared.isBulk())
                        .isPresent()
                && history.attempt(task.id(), task.attempts()).isEmpty()) {
            violations.add(Violation.of(
                    "A task succeeds with its last attempt.",
                    "That attempt has never started.",
                    task.id(),
                    history.end()));
        }
    }

    private void anInterruptedAttemptIsNoSuccess(Attempt success) {
        if (!success.endedWith(Kind.RETURNED) || history.successor(success).isPresent()) {
            violations.add(Violation.of(
                    "An interrupted, failed or superseded attempt is not a success.",
                    success + " has not finished its program as the last attempt.",
                    success));
        }
    }

    private boolean commitsOnce(Program program, Instruction instruction) {
        return (instruction instanceof Instruction.Write
                        && history.declaration(program).isTransactional())
                || (instruction instanceof Instruction.Step step && step.transactional())
                || (instruction instanceof Instruction.Checkpoint checkpoint && checkpoint.transactional());
    }

    /** The work of a transactional task commits with its success, and other work with its step or checkpoint. */
    private void workCommitsOnceWithItsState(Program program, int position) {
        List<Rows.Written> rows = history.rows(program, position);
        Optional<Attempt> success = history.success(program);
        boolean holds;
        if (history.declaration(program).isTransactional()) {
            holds = rows.stream()
                    .map(Rows.Written::attempt)
                    .toList()
                    .equals(success.map(Attempt::number).stream().toList());
        } else {
            holds = rows.size() == 1 || (rows.isEmpty() && success.isEmpty());
        }
        if (!holds) {
            violations.add(Violation.of(
                    "Transactional work commits exactly once, with its success, step or checkpoint.",
                    "Position " + position + " of " + program.id() + " has the rows " + rows + ".",
                    history.attemptsOf(program).get(0)));
        }
    }

    /** Leaves out the children of batches, which have their own promises. */
    private void aNestedSubmissionFollowsItsTransaction(Program program, Program child) {
        String promise = "A task is stored if and only if its transaction commits.";
        Declaration declaration = history.declaration(program);
        Optional<Attempt> success = history.success(program);
        List<Attempt> attempts = history.attemptsOf(child);
        if (success.isPresent() && attempts.isEmpty() && !declaration.isParent()) {
            violations.add(Violation.of(promise, child.id() + " has never run.", success.get()));
        }
        if (success.isEmpty() && !attempts.isEmpty() && declaration.isTransactional()) {
            violations.add(
                    Violation.of(promise, program.id() + " has submitted it, but has not committed.", attempts.get(0)));
        }
    }
}
