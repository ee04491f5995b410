package org.hatask.campaign.programs.check;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.hatask.TaskState;
import org.hatask.campaign.programs.history.Answer;
import org.hatask.campaign.programs.history.BulkRun;
import org.hatask.campaign.programs.history.History;
import org.hatask.campaign.programs.history.Interval;
import org.hatask.campaign.programs.history.Rows;
import org.hatask.campaign.programs.history.Submission;
import org.hatask.campaign.programs.scenario.Declaration;
import org.hatask.campaign.programs.scenario.Fault;
import org.hatask.campaign.programs.scenario.Instruction;
import org.hatask.campaign.programs.scenario.Operation;
import org.hatask.campaign.programs.scenario.Program;

/** Checks the runs and the rows of bulk tasks. The row of such a task has the number of tasks of its run in place of the attempt. */
record BulkPromises(History history, List<Violation> violations) {

    private static final String ONE_EFFECT = "A bulk task has one effect if it has succeeded, and none otherwise.";

    /** A transaction that follows a fault may still get a broken connection. */
    private static final long AFTER_A_FAULT = SECONDS.toNanos(15);

    void check() {
        history.recording().bulkRuns().forEach(this::aRunHasTheTasksOfOneTenant);
        history.submissions().forEach(submission -> {
            Program program = submission.program();
            if (program.isBulk()) {
                aTaskHasOneEffect(submission);
            }
            program.children().filter(Program::isBulk).forEach(child -> aChildHasOneEffect(program, child));
            program.withDescendants().forEach(this::theMemberOfAFailedRunRunsAlone);
        });
    }

    private void aRunHasTheTasksOfOneTenant(BulkRun run) {
        if (members(run).anyMatch(member -> !member.key().equals(run.tenant()))) {
            add("Tenants never share a run, and a run has the tenant of its tasks.", run.toString(), run);
        }
        if (run.programs().size() > Declaration.BULK_SIZE) {
            add("A run has no more tasks than bulk allows.", run.toString(), run);
        }
    }

    private void aTaskHasOneEffect(Submission submission) {
        Program program = submission.program();
        boolean succeeded = submission
                .committedTaskId()
                .flatMap(history::task)
                .filter(task -> task.state() == TaskState.SUCCEEDED)
                .isPresent();
        boolean isUnknown = submission.committedTaskId().isEmpty() && !submission.wasRolledBack();
        if (isUnknown ? rows(program).size() > 1 : rows(program).size() != (succeeded ? 1 : 0)) {
            violations.add(new Violation(ONE_EFFECT, describe(program), submission.committedTaskId(), history.end()));
        }
    }

    /** No client cancels these parents. */
    private void aChildHasOneEffect(Program parent, Program child) {
        if (rows(child).size() != (history.success(parent).isPresent() ? 1 : 0)) {
            violations.add(new Violation(ONE_EFFECT, describe(child), history.submittedTask(parent), history.end()));
        }
    }

    /** A fault can fail the single attempt before its method starts, and a retry joins again. */
    private void theMemberOfAFailedRunRunsAlone(Program program) {
        List<BulkRun> runs = history.bulkRunsOf(program);
        for (int i = 1; i < runs.size(); i++) {
            BulkRun failed = runs.get(i - 1);
            BulkRun next = runs.get(i);
            Interval between = new Interval(failed.time() - AFTER_A_FAULT, next.time());
            if (failed.hasSeveralTasks()
                    && next.hasSeveralTasks()
                    && history.processes().stream().allMatch(process -> process.hadNoGap(between))
                    && history.recording().faults().stream().noneMatch(fault -> between.overlaps(fault.time()))) {
                add("Each task of a run that has not succeeded then runs alone.", describe(program), next);
            }
        }
    }

    /** Returns the rows that have committed together with those of other tasks. */
    Stream<Rows.Written> joinedCommits() {
        return joinedRuns()
                .flatMap(this::members)
                .distinct()
                .flatMap(member -> rows(member).stream())
                .filter(row -> row.attempt() > 1);
    }

    /** Returns the joined runs that were the first run of a program that throws. */
    Stream<BulkRun> failedByOneItem() {
        return joinedRuns()
                .filter(run -> members(run)
                        .filter(member ->
                                member.instructions().getLast() instanceof Instruction.Throw(int times) && times > 0)
                        .anyMatch(
                                member -> history.bulkRunsOf(member).getFirst().equals(run)));
    }

    /** Returns the cancellations that were accepted after the start of a joined run of their task. */
    Stream<Answer> cancelledMembers() {
        return history.answers(Operation.Cancel.class)
                .filter(answer -> answer.wasAccepted() && !answer.wasRolledBack())
                .filter(answer -> joinedRuns()
                        .filter(run -> run.time() < answer.time().from())
                        .anyMatch(run -> run.programs().contains(((Operation.Cancel) answer.operation()).program())));
    }

    /** Returns the joined runs of which a task has moved to another node during such a fault of their node. */
    Stream<BulkRun> lostTo(Fault.Kind kind) {
        return joinedRuns()
                .filter(run -> history.recording().faults().stream()
                        .filter(fault -> fault.fault().kind() == kind
                                && fault.fault().node().equals(run.node())
                                && run.time() < fault.time().from())
                        .anyMatch(fault -> members(run)
                                .flatMap(member -> history.bulkRunsOf(member).stream())
                                .anyMatch(next -> !next.node().equals(run.node())
                                        && fault.time().contains(next.time()))));
    }

    private Stream<BulkRun> joinedRuns() {
        return history.recording().bulkRuns().stream().filter(BulkRun::hasSeveralTasks);
    }

    private Stream<Program> members(BulkRun run) {
        return run.programs().stream().map(history::program);
    }

    private List<Rows.Written> rows(Program program) {
        return history.rows(program, 0);
    }

    private String describe(Program program) {
        return program.id() + " has the rows " + rows(program) + " and the runs " + history.bulkRunsOf(program) + ".";
    }

    private void add(String promise, String evidence, BulkRun run) {
        violations.add(new Violation(promise, evidence, Optional.empty(), run.time()));
    }
}
