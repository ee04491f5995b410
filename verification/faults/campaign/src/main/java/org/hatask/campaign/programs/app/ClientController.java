package org.hatask.campaign.programs.app;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.hatask.BatchState;
import org.hatask.DurableTask;
import org.hatask.HaSchedules;
import org.hatask.HaTasks;
import org.hatask.TaskState;
import org.hatask.TaskSubmission;
import org.hatask.campaign.programs.history.Answer.Reply;
import org.hatask.campaign.programs.history.Interval;
import org.hatask.campaign.programs.history.Rows;
import org.hatask.campaign.programs.history.StoredTask;
import org.hatask.campaign.programs.scenario.Operation;
import org.hatask.campaign.programs.scenario.Operation.Transaction;
import org.hatask.campaign.programs.scenario.Program;
import org.hatask.campaign.programs.scenario.Scenario;
import org.hatask.support.Polling;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Calls {@link HaTasks} and {@link HaSchedules} for the clients. A request names an operation by its index in the scenario. */
@RestController
class ClientController {

    private static final int PAGE = 1000;

    private final RunSettings settings;
    private final List<Operation> operations;
    private final HaTasks tasks;
    private final Subscriptions subscriptions;
    private final JdbcTemplate jdbc;
    private final TransactionTemplate transactions;

    ClientController(
            RunSettings settings,
            Scenario scenario,
            HaTasks tasks,
            HaSchedules schedules,
            JdbcTemplate jdbc,
            TransactionTemplate transactions) {
        this.settings = settings;
        this.operations = scenario.allOperations();
        this.tasks = tasks;
        this.subscriptions = new Subscriptions(schedules, jdbc);
        this.jdbc = jdbc;
        this.transactions = transactions;
    }

    @PostMapping("/submit/{index}")
    Reply submit(@PathVariable("index") int index) {
        Operation.Submit submit = (Operation.Submit) operations.get(index);
        Program program = submit.program();
        TaskSubmission submission =
                BulkTasks.prepare(tasks, program).startAfter(submit.delay()).priority(submit.priority());
        submit.timeToLive().ifPresent(submission::timeToLive);
        submit.idempotencyKey().ifPresent(submission::idempotencyKey);
        if (submit.replaces()) {
            submission.replaceWaiting();
        }
        Timed<String> id = call(submit.transaction(), () -> {
            String stored = submission.submit().id();
            if (submit.transaction().end() != Transaction.End.NONE) {
                new Rows.Written(program.id(), Rows.Written.SUBMISSION, stored, 0).insert(jdbc);
            }
            return stored;
        });
        return new Reply(id.value(), true, id.end());
    }

    @PostMapping("/cancel/{index}/{taskId}")
    Reply cancel(@PathVariable("index") int index, @PathVariable("taskId") String taskId) {
        Operation.Cancel cancel = (Operation.Cancel) operations.get(index);
        Timed<Boolean> accepted = call(cancel.transaction(), () -> {
            boolean cancelled = tasks.cancel(taskId);
            if (cancelled && cancel.transaction().end() != Transaction.End.NONE) {
                new Rows.Written(cancel.program(), Rows.Written.CANCELLATION, taskId, 0).insert(jdbc);
            }
            return cancelled;
        });
        return new Reply(taskId, accepted.value(), accepted.end());
    }

    @PostMapping("/change-schedule/{index}")
    Reply changeSchedule(@PathVariable("index") int index) {
        Operation.ChangeSchedule change = (Operation.ChangeSchedule) operations.get(index);
        Timed<Boolean> accepted = call(change.transaction(), () -> subscriptions.apply(change));
        return new Reply("", accepted.value(), accepted.end());
    }

    @PostMapping("/run-now/{index}/{taskId}")
    Reply runNow(@PathVariable("index") int index, @PathVariable("taskId") String taskId) {
        Operation.RunNow runNow = (Operation.RunNow) operations.get(index);
        Timed<Boolean> accepted = call(runNow.transaction(), () -> tasks.runNow(taskId));
        return new Reply(taskId, accepted.value(), accepted.end());
    }

    @GetMapping("/tasks")
    List<StoredTask> list(@RequestParam("states") Set<TaskState> states) {
        Instant now = Instant.now();
        List<DurableTask> page = tasks.list(null, states, PAGE);
        List<DurableTask> all = new ArrayList<>(page);
        while (page.size() == PAGE) {
            page = tasks.list(null, states, page.get(PAGE - 1), PAGE);
            all.addAll(page);
        }
        return all.stream()
                .filter(task -> !isAbandoned(task))
                .map(task -> StoredTask.of(task, now))
                .toList();
    }

    /** The tasks that a cancelled or replaced parent has staged never run, but are listed until their batch is deleted. */
    private boolean isAbandoned(DurableTask task) {
        return task.state() == TaskState.STAGED
                && tasks.findBatch(task.batchId())
                        .filter(batch -> batch.state() == BatchState.ABANDONED)
                        .isPresent();
    }

    /** @param end the time that the commit or the rollback took, or the whole call if it had no transaction */
    private record Timed<T>(T value, Interval end) {}

    private <T> Timed<T> call(Transaction transaction, Supplier<T> call) {
        if (transaction.end() == Transaction.End.NONE) {
            long start = System.nanoTime();
            return new Timed<>(call.get(), new Interval(start, System.nanoTime()));
        }
        record Open<T>(T value, long until) {}
        Open<T> open = transactions.execute(status -> {
            new CrashAfterCommit(settings).register();
            T value = call.get();
            Polling.pause(transaction.staysOpen());
            if (transaction.end() == Transaction.End.ROLLBACK) {
                status.setRollbackOnly();
            }
            return new Open<>(value, System.nanoTime());
        });
        return new Timed<>(open.value(), new Interval(open.until(), System.nanoTime()));
    }
}
