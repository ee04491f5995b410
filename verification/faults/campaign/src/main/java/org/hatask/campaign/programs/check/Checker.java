package org.hatask.campaign.programs.check;

import java.util.ArrayList;
import java.util.List;
import org.hatask.campaign.programs.history.History;

/** Checks all promises: first safety, then progress, and then the truth of the status. */
public final class Checker {

    private Checker() {}

    public static List<Violation> check(History history) {
        List<Violation> violations = checkSafety(history);
        List<Wait> waits = new Waits(history).find();
        new ProgressPromises(history, waits, violations).check();
        new StatusPromises(history, waits, violations).check();
        return violations;
    }

    /** Checks only what the tasks have done, and returns a new list. */
    public static List<Violation> checkSafety(History history) {
        List<Violation> violations = new ArrayList<>();
        new SubmissionPromises(history, violations).check();
        new CommitPromises(history, violations).check();
        new StepPromises(history, violations).check();
        new FlowControlPromises(history, violations).check();
        new DuePromises(history, violations).check();
        new PlacePromises(history, violations).check();
        new BatchPromises(history, violations).check();
        new BulkPromises(history, violations).check();
        new CancellationPromises(history, violations).check();
        new SchedulePromises(history, violations).check();
        new FailurePromises(history, violations).check();
        new BadNodePromises(history, violations).check();
        return violations;
    }
}
