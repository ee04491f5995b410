package org.hatask.internal.actuator.status;

import static org.hatask.internal.actuator.status.Finding.quote;
import static org.hatask.internal.actuator.status.Finding.warning;

import java.util.ArrayList;
import java.util.List;
import org.hatask.internal.actuator.report.HaReport.Subject;
import org.hatask.internal.cluster.WorkMarks;
import org.hatask.internal.durable.watch.DurableStatus;

/** Checks for tasks that throw wherever they run, and for attempts that ignore their stop. */
final class WorkCheck implements Check {

    @Override
    public List<Finding> run(StatusInput input) {
        List<Finding> found = new ArrayList<>();
        for (WorkMarks.Throwing entry :
                WorkMarks.throwingEverywhere(input.work().values())) {
            if (!hasOtherConcern(entry.task(), input)) {
                found.add(warning(
                                Runbook.TASK_FAILING,
                                "Task " + entry.task() + " " + quote(entry.how()) + " wherever it runs",
                                "Look up the exception in the logs or at the caller, and check the latest release and the services that the task uses")
                        .about(Subject.ofTask(entry.task(), null)));
            }
        }
        input.work()
                .forEach((node, marks) -> marks.notStopping()
                        .forEach(task -> found.add(warning(
                                        Runbook.TASK_NOT_STOPPING,
                                        node,
                                        "still runs task " + task + ", although it was interrupted",
                                        null,
                                        "The node's log shows where the thread is. End its wait, or restart the node")
                                .about(Subject.ofTask(task, null)))));
        return found;
    }

    private static boolean hasOtherConcern(String task, StatusInput input) {
        DurableStatus durable = input.durable();
        return input.masterTasks().stream().anyMatch(failing -> failing.task().equals(task))
                || (durable != null
                        && durable.failures().stream()
                                .anyMatch(failed -> failed.task().equals(task)));
    }
}
