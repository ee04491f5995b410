package org.hatask.internal.actuator.status;

import static org.hatask.internal.actuator.status.Finding.quote;
import static org.hatask.internal.actuator.status.Finding.warning;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.hatask.internal.durable.watch.NonMemberWorkers;

/** Checks for mistakes in the setup of a cluster that no single node can detect at its start. */
final class SetupCheck implements Check {

    /** The time for which a node that has left may be restarting. */
    private static final Duration RESTART_TIME = Duration.ofMinutes(5);

    @Override
    public List<Finding> run(StatusInput input) {
        List<Finding> found = new ArrayList<>();
        // The only node that schedules may be restarting in a rolling deployment.
        Instant recently = input.now().minus(RESTART_TIME);
        if (!input.unscheduledTasks().isEmpty()
                && input.departed().stream().noneMatch(node -> node.at().isAfter(recently))) {
            found.add(warning(
                    Runbook.TASKS_NOT_SCHEDULED,
                    "No node schedules these @Scheduled tasks: " + quote(String.join(", ", input.unscheduledTasks())),
                    "Add @EnableScheduling to the application, or start a node that has it"));
        }
        if (input.durable() != null && !input.durable().nonMembers().isEmpty()) {
            found.add(warning(
                    Runbook.WORKER_OUTSIDE_THE_CLUSTER,
                    "These nodes use the task store, but are not members of this cluster: "
                            + quote(String.join(", ", input.durable().nonMembers())),
                    NonMemberWorkers.REMEDY));
        }
        return found;
    }
}
