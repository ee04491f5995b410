package org.hatask.internal.actuator.status;

import static org.hatask.internal.actuator.status.Finding.critical;
import static org.hatask.internal.actuator.status.Finding.quote;
import static org.hatask.internal.actuator.status.Finding.warning;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.hatask.internal.actuator.report.HaReport.Subject;
import org.hatask.internal.actuator.report.HaReport.TaskCategory;
import org.hatask.internal.actuator.status.Finding.Cause;
import org.hatask.internal.durable.model.SampleStore;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.watch.DurableStatus;
import org.hatask.internal.durable.watch.StalledSchedule;
import org.hatask.internal.durable.watch.Standstill;
import org.hatask.internal.durable.watch.UnreadableWork;
import org.hatask.internal.durable.worker.StoreFailure;
import org.hatask.internal.text.Phrases;
import org.jspecify.annotations.Nullable;

/** Checks the stored work that waits, or runs for too long. */
final class BacklogCheck implements Check {

    private static final String CHECK_LOGS =
            "Check the logs of the nodes, and the database for locks and rejected statements. The tasks are not lost";

    @Override
    public List<Finding> run(StatusInput input) {
        List<Finding> found = new ArrayList<>();
        DurableStatus durable = input.durable();
        if (durable != null) {
            if (durable.outage() == null) { // An outage of the store has a concern of its own.
                checkStandstill(durable.standstill(), input.self().id(), found);
            }
            durable.stalledSchedules().forEach(schedule -> found.add(stalledSchedule(schedule)));
            checkWaitingTasks(durable, found);
            durable.unreadable()
                    .forEach(work -> found.add(unreadable(work, input.self().id())));
        }
        return found;
    }

    private static void checkStandstill(Standstill standstill, String self, List<Finding> found) {
        StoreFailure failure = standstill.claimFailure();
        String claimError = failure == null ? "" : ". Claims fail: " + quote(failure.error());
        if (standstill.total() && standstill.tasks().isEmpty() && failure != null) {
            found.add(stalled(standstill, null, "No durable task starts" + claimError, failure.since(), CHECK_LOGS));
        }
        StoreFailure writeFailure = standstill.writeFailure();
        if (writeFailure != null) {
            String text = "cannot store the outcomes of durable tasks: " + quote(writeFailure.error());
            found.add(stalled(standstill, self, text, writeFailure.since(), CHECK_LOGS));
        }
        for (Standstill.StalledTasks tasks : standstill.tasks()) {
            TaskRecord first = tasks.first();
            String error = first.lastError();
            String cause = switch (tasks.cause()) {
                case NO_NODE -> ". No available node may run it";
                case OVERDUE_SLOTS -> ". Attempts that have timed out still hold its slots";
                case UNKNOWN -> "";
            };
            String text = "Task " + first.task() + " stands still, although " + TaskCounts.format(tasks.count())
                    + (tasks.count() == 1 ? " task of this name is due" : " tasks of this name are due")
                    + claimError + cause
                    + (error == null ? "" : ". The last error of the first task is: " + quote(error));
            String remedy = switch (tasks.cause()) {
                case NO_NODE -> "Start or resume a node that has the task and its role";
                case OVERDUE_SLOTS ->
                    "Take a thread dump with jcmd Thread.dump_to_file, and end the attempts' wait or restart their node";
                case UNKNOWN -> CHECK_LOGS;
            };
            boolean lacksOnlyANode = tasks.cause() == Standstill.Cause.NO_NODE && failure == null;
            found.add(stalled(standstill, null, text, first.waitingSince(), remedy)
                    .causedBy(lacksOnlyANode ? Cause.NO_WORKER : Cause.GENERAL)
                    .about(Subject.ofTask(first.task(), null)));
        }
    }

    private static Finding stalled(
            Standstill standstill, @Nullable String node, String text, @Nullable Instant since, String remedy) {
        return standstill.total()
                ? critical(Runbook.TASKS_STALLED, node, text, since, remedy).blocking(Set.of(TaskCategory.DURABLE))
                : warning(Runbook.TASKS_STALLED, node, text, since, remedy);
    }

    private static Finding stalledSchedule(StalledSchedule schedule) {
        String name = quote(schedule.id().isEmpty() ? schedule.task() : schedule.task() + " '" + schedule.id() + "'");
        Subject subject = new Subject(schedule.task(), null, schedule.id(), null);
        if (schedule.paused()) {
            String text = "Schedule " + name + " misses its times, because it is paused";
            String remedy = "Resume the schedule, or remove its @Scheduled";
            return warning(Runbook.DURABLE_TASKS_PAUSED, null, text, schedule.since(), remedy)
                    .about(subject);
        }
        if (schedule.futureRecord() != null) {
            String text = "Schedule " + name + " may miss its times, because clocks differ: its record "
                    + schedule.futureRecord() + " has a run in the future";
            String remedy = "Correct the wrong clock. If this concern stays, delete that record in the coordination"
                    + " store. Times that ran early then run again";
            return warning(Runbook.SCHEDULE_STALLED, text, remedy).about(subject);
        }
        String error = schedule.error() == null ? "" : ": " + quote(schedule.error());
        return warning(
                        Runbook.SCHEDULE_STALLED,
                        null,
                        "Schedule " + name + " misses its times, because "
                                + (schedule.failures() == 0
                                        ? "nothing starts its run"
                                        : "its run keeps failing" + error),
                        schedule.since(),
                        schedule.failures() == 0
                                ? "If other stored tasks fill the slots, give this task its own slots, or a higher priority than a"
                                        + " backlog. Otherwise check the logs of the nodes"
                                : "Check the logs of the nodes and fix the cause. The schedule then continues by itself")
                .about(subject);
    }

    /** Names the node only in the text, so that all nodes of one version have the same concern and send one alert. */
    private static Finding unreadable(UnreadableWork work, String self) {
        SampleStore.Item item = work.item();
        boolean isTask = item.kind() == SampleStore.Kind.TASK;
        Finding finding = warning(
                        Runbook.DURABLE_TASKS_WITHOUT_NODE,
                        "Node " + self + " cannot read the " + item + ". " + work.why(),
                        "Keep a node of the other version until a new version can read the value. You can also "
                                + (isTask ? "cancel the task" : "put the schedule again"))
                .causedBy(Cause.UNREADABLE)
                .about(
                        isTask
                                ? Subject.ofTask(item.task(), item.id())
                                : new Subject(item.task(), null, item.id(), null));
        return work.hasNewerNode() ? finding.asInfo() : finding;
    }

    private static void checkWaitingTasks(DurableStatus durable, List<Finding> found) {
        TaskRecord retry = durable.readOnlyRetry();
        if (retry != null) {
            found.add(warning(
                    Runbook.DATABASE_READ_ONLY,
                    "Tasks wait for a retry, because their database connection was read-only, such as " + retry.task()
                            + " " + retry.id() + ": " + quote(String.valueOf(retry.lastError())),
                    "After a switchover, close the connections to the former primary. Otherwise check whether the task"
                            + " writes in a read-only transaction"));
        }
        durable.paused().forEach((task, waiting) -> {
            String text = "Durable tasks " + task + " are paused, and " + TaskCounts.format(waiting)
                    + (waiting == 1 ? " is waiting" : " are waiting");
            found.add(warning(Runbook.DURABLE_TASKS_PAUSED, text, "Resume them").about(Subject.ofTask(task, null)));
        });
        for (var run : durable.longRuns()) {
            found.add(warning(
                            Runbook.LONG_RUN,
                            run.node(),
                            "has been running task " + run.task() + (run.id() == null ? "" : " (" + run.id() + ")")
                                    + " for unusually long",
                            run.startedAt().plus(run.expected()),
                            "Check its progress. The node's log shows where the thread is. "
                                    + (run.id() == null ? "Restart the node" : "Cancel it")
                                    + " if it hangs; set slowAfter if the time is normal")
                    .about(Subject.ofTask(run.task(), run.id())));
        }
        for (var tasks : durable.unrunnable()) {
            String text =
                    TaskCounts.format(tasks.waiting()) + (tasks.waiting() == 1 ? " durable task " : " durable tasks ")
                            + tasks.task() + " cannot be executed: " + tasks.why();
            found.add(warning(Runbook.DURABLE_TASKS_WITHOUT_NODE, text, tasks.remedy())
                    .about(Subject.ofTask(tasks.task(), null)));
        }
        if (durable.quarantined() > 0) {
            found.add(warning(
                    Runbook.ROWS_QUARANTINED,
                    TaskCounts.format(durable.quarantined())
                            + (durable.quarantined() == 1
                                    ? " corrupt row of a task or schedule is quarantined"
                                    : " corrupt rows of tasks or schedules are quarantined"),
                    "Repair or delete the rows, as the log describes"));
        }
        if (durable.withoutEncryptionKey() > 0) {
            found.add(warning(
                    Runbook.DURABLE_TASKS_WITHOUT_KEY,
                    "At least " + Phrases.count(durable.withoutEncryptionKey(), "durable task is", "durable tasks are")
                            + " not encrypted with a key of this node",
                    "Add their key to ha.security.accepted-keys, or set ha.task-store.accept-unencrypted=true if your"
                            + " application stored them unencrypted"));
        }
    }
}
