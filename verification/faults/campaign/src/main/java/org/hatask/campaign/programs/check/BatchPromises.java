package org.hatask.campaign.programs.check;

import static java.util.stream.Collectors.groupingBy;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.hatask.TaskState;
import org.hatask.campaign.programs.history.Attempt;
import org.hatask.campaign.programs.history.Event.Kind;
import org.hatask.campaign.programs.history.History;
import org.hatask.campaign.programs.history.Rows.FinishedBatch;
import org.hatask.campaign.programs.scenario.Declaration;
import org.hatask.campaign.programs.scenario.Instruction;
import org.hatask.campaign.programs.scenario.Program;

/** Checks when the children and the {@code then} task of a batch run. {@link SubmissionPromises} finds children that are doubled. */
record BatchPromises(History history, List<Violation> violations) {

    void check() {
        Map<String, List<FinishedBatch>> rounds =
                history.recording().rows().batches().stream().collect(groupingBy(FinishedBatch::batchId));
        history.scenario()
                .programs()
                .filter(program -> history.declaration(program).isParent())
                .forEach(parent -> {
                    parent.children().forEach(child -> childrenStartAfterTheirParent(parent, child));
                    history.success(parent)
                            .ifPresent(success -> thenRunsOnceAfterAllChildren(
                                    success, rounds.getOrDefault(success.taskId(), List.of())));
                });
        history.recording().rows().batches().forEach(this::thenNeedsASuccessfulParent);
    }

    private void childrenStartAfterTheirParent(Program parent, Program child) {
        history.attemptsOf(child).stream().findFirst().ifPresent(first -> {
            // After a failure, only the children of a transaction, a step or a checkpoint may start.
            boolean mayBeCommitted = parent.instructions().stream()
                    .anyMatch(each -> each instanceof Instruction.Step || each instanceof Instruction.Checkpoint);
            if (!hasReturned(parent, first.startedAt())
                    && !(mayBeCommitted && mayHaveEnded(parent, first.startedAt()))) {
                violations.add(Violation.of(
                        "The children of a batch start after their parent has ended.",
                        first + " has started before the end of " + parent.id() + ".",
                        history.attemptsOf(parent).get(0).taskId(),
                        first.startedAt()));
            }
        });
    }

    private void thenNeedsASuccessfulParent(FinishedBatch round) {
        if (history.task(round.batchId())
                .filter(parent -> parent.state() == TaskState.SUCCEEDED)
                .flatMap(parent -> history.attempt(parent.id(), parent.attempts()))
                .filter(success -> success.endedAt() < round.startedAt())
                .isEmpty()) {
            violations.add(Violation.of(
                    "The then task runs only after the parent has succeeded.",
                    round.toString(),
                    round.batchId(),
                    round.startedAt()));
        }
    }

    private void thenRunsOnceAfterAllChildren(Attempt success, List<FinishedBatch> rounds) {
        List<Program> children = history.program(success).children().toList();
        long failedInBulk = history.recording().tasks().stream()
                .filter(task ->
                        success.taskId().equals(task.batchId()) && task.task().equals(Declaration.Method.BULK.name()))
                .mapToLong(task -> history.failures(task.id()).size())
                .sum();
        long roundsAtMost = 1
                + failedInBulk
                + history.program(success)
                        .children()
                        .flatMap(Program::withDescendants)
                        .flatMap(child -> history.attemptsOf(child).stream().limit(1))
                        .mapToLong(attempt -> history.failures(attempt.taskId()).size())
                        .sum();
        Optional<String> problem = Optional.empty();
        if (rounds.stream().map(FinishedBatch::round).distinct().count() < rounds.size()
                || rounds.size() > roundsAtMost) {
            problem = Optional.of("It has run too often.");
        } else if (rounds.stream().anyMatch(round -> round.total() != children.size())) {
            problem = Optional.of("The parent has submitted " + children.size() + " children.");
        } else if (failedInBulk == 0 && !rounds.stream().allMatch(round -> mayHaveEnded(children, round))) {
            problem = Optional.of("A child had not finished.");
        } else if (rounds.stream().noneMatch(round -> round.succeeded() == children.size())
                && !history.mayBeCancelled(success.taskId())) {
            problem = Optional.of("No round has seen the success of all children.");
        }
        problem.ifPresent(evidence -> violations.add(
                Violation.of("The then task runs exactly once when all children have finished.", evidence, success)));
    }

    /** Only the start of a bulk run is recorded. */
    private boolean mayHaveEnded(List<Program> children, FinishedBatch round) {
        return children.stream()
                .allMatch(child -> child.isBulk()
                        ? history.bulkRunsOf(child).stream().anyMatch(run -> run.time() < round.startedAt())
                        : mayHaveEnded(child, round.startedAt()));
    }

    private boolean hasReturned(Program program, long time) {
        return history.attemptsOf(program).stream()
                .anyMatch(attempt -> attempt.endedWith(Kind.RETURNED) && attempt.endedAt() < time);
    }

    /** A task that has failed permanently has ended too, although a manual retry follows. */
    private boolean mayHaveEnded(Program program, long time) {
        return hasReturned(program, time)
                || history.attemptsOf(program).stream()
                        .anyMatch(attempt -> history.failures(attempt.taskId()).stream()
                                .anyMatch(failure -> history.attempt(failure.taskId(), failure.attempts())
                                        .filter(last -> last.startedAt() > time && last.heldItsClaim())
                                        .isEmpty()));
    }
}
