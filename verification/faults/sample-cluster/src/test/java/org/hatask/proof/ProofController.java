package org.hatask.proof;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.hatask.DurableTask;
import org.hatask.HaException;
import org.hatask.HaSchedule;
import org.hatask.HaSchedules;
import org.hatask.HaTasks;
import org.hatask.Timing;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.durable.model.TaskStore;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

/** Submits tasks and returns their stored state. */
@RestController
class ProofController {

    private final HaTasks tasks;
    private final HaSchedules schedules;
    private final TaskStore store;
    private final TaskManager manager;

    ProofController(HaTasks tasks, HaSchedules schedules, TaskStore store, TaskManager manager) {
        this.tasks = tasks;
        this.schedules = schedules;
        this.store = store;
        this.manager = manager;
    }

    /** The number is the idempotency key, so a client can send the request again. */
    @PostMapping("/tasks/{task}/{number}")
    DurableTask submit(@PathVariable String task, @PathVariable int number, @RequestParam int millis) {
        return tasks.prepare(task, number, millis)
                .idempotencyKey(Integer.toString(number))
                .submit();
    }

    /** Schedules the task every second. Runs do not overlap. */
    @PostMapping("/scheduled/{task}")
    HaSchedule schedule(@PathVariable String task) {
        return schedules.put(task, "one", Timing.atRate(Duration.ofSeconds(1)));
    }

    /** Omits tasks that are not in the store. */
    @PostMapping("/found")
    Map<String, DurableTask> find(@RequestBody List<String> ids) {
        return store.find(ids).stream().collect(Collectors.toMap(TaskRecord::id, TaskRecord::view));
    }

    @PostMapping("/retried/{id}")
    boolean retry(@PathVariable String id) {
        return manager.retry(id).isPresent();
    }

    @PostMapping("/cancelled/{id}")
    boolean cancel(@PathVariable String id) {
        return tasks.cancel(id);
    }

    @ExceptionHandler
    @ResponseStatus(HttpStatus.SERVICE_UNAVAILABLE)
    String refused(HaException e) {
        return e.getMessage();
    }
}
