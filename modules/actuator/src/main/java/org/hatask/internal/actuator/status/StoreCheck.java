package org.hatask.internal.actuator.status;

import static org.hatask.internal.actuator.status.Finding.critical;
import static org.hatask.internal.actuator.status.Finding.warning;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.hatask.internal.actuator.report.HaReport.TaskCategory;
import org.hatask.internal.cluster.Coordination.CoordinationStatus;
import org.hatask.internal.durable.model.CleanupBlocker;
import org.hatask.internal.durable.model.TaskStoreOutage;
import org.hatask.internal.durable.watch.DurableStatus;
import org.hatask.internal.text.Durations;

/** Checks the task store and the coordination store. */
final class StoreCheck implements Check {

    /** A younger transaction usually ends before an operator could act. */
    private static final Duration OLD_TRANSACTION = Duration.ofSeconds(30);

    @Override
    public List<Finding> run(StatusInput input) {
        List<Finding> found = new ArrayList<>();
        if (input.durable() != null) {
            checkTaskStore(input.durable(), found);
        }
        CoordinationStatus coordination = input.coordination();
        if (!input.isConnected()) {
            found.add(warning(
                    Runbook.COORDINATION_LOST,
                    null,
                    (input.isDatabase()
                                    ? "Coordination in the database is interrupted ("
                                    : "ZooKeeper is unreachable (")
                            + coordination.state() + "). The " + input.masterWord()
                            + " and the members are shown as last known",
                    coordination.since(),
                    "Check that " + (input.isDatabase() ? "the database" : "a majority of the ZooKeeper servers")
                            + " is running and reachable at " + coordination.connectString()
                            + (input.isDatabase()
                                    ? ""
                                    : ", and that the address of this node has not reached maxClientCnxns")));
        }
        if (coordination.problem() != null) {
            found.add(warning(Runbook.COORDINATION_PROBLEM, coordination.problem(), null));
        }
        return found;
    }

    private static void checkTaskStore(DurableStatus durable, List<Finding> found) {
        TaskStoreOutage outage = durable.outage();
        List<String> onOtherServers = durable.standstill().nodesOnOtherServers();
        if (outage != null) {
            found.add(critical(
                            Runbook.DURABLE_STORE_SILENT,
                            null,
                            "The task store " + outage.problem(),
                            outage.since(),
                            "Check the database that stores the tasks. Durable tasks wait and are not lost")
                    .blocking(Set.of(TaskCategory.DURABLE)));
        } else if (!onOtherServers.isEmpty()) {
            found.add(critical(
                            Runbook.SEVERAL_WRITERS,
                            null,
                            "No durable task starts, because all nodes must use one writer. These nodes use another database server: "
                                    + String.join(", ", onOtherServers),
                            null,
                            "Connect all nodes to the same database server. The tasks are not lost")
                    .blocking(Set.of(TaskCategory.DURABLE)));
        }
        if (durable.wentBackAt() != null) {
            found.add(warning(
                    Runbook.STORE_WENT_BACK,
                    null,
                    "The task store went back in time. Submitted tasks may be lost, and finished tasks may run again",
                    durable.wentBackAt(),
                    "Check the work that was done before the failover or restore of the database"));
        }
        CleanupBlocker blocker = durable.cleanupBlocker();
        if (blocker != null && blocker.age().compareTo(OLD_TRANSACTION) >= 0) {
            found.add(warning(
                    Runbook.OLD_TRANSACTION,
                    "Durable tasks are slowed down by " + blocker.holder() + ", whose transaction is at least "
                            + Durations.format(blocker.age()) + " old. The database cannot remove about "
                            + blocker.deadRows() + " dead rows of tasks",
                    "End that transaction, or remove the replication slot or the standby's feedback"));
        }
    }
}
