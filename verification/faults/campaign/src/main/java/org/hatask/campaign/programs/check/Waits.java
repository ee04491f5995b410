package org.hatask.campaign.programs.check;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toSet;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.hatask.TaskState;
import org.hatask.campaign.programs.history.Attempt;
import org.hatask.campaign.programs.history.History;
import org.hatask.campaign.programs.history.Interval;
import org.hatask.campaign.programs.history.Sample;
import org.hatask.campaign.programs.history.StoredTask;
import org.hatask.campaign.programs.scenario.Declaration;

/**
 * Finds the {@linkplain Wait waits} in the samples of a history. Only HA Task can tell which task of a limit is next, so the tasks of one
 * scope of a limit form one <em>queue</em>. Any other task is a queue of its own.
 */
final class Waits {

    /** With more startable tasks, a task can wait long although slots become free all the time. */
    private static final int BACKLOG = 10;

    private final History history;
    private final Nodes nodes;

    Waits(History history) {
        this.history = history;
        this.nodes = new Nodes(history);
    }

    List<Wait> find() {
        List<Wait> all = new ArrayList<>();
        Map<String, Wait> open = new HashMap<>();
        long previous = history.recording().start();
        for (Sample sample : history.recording().samples()) {
            Set<String> started = queuesWithAStart(new Interval(previous, sample.time()));
            Map<String, List<StoredTask>> startable = startableQueues(sample);
            open.keySet().removeIf(queue -> started.contains(queue) || !startable.containsKey(queue));
            boolean backlogDrains = !started.isEmpty()
                    && startable.values().stream().mapToInt(List::size).sum() > BACKLOG;
            startable.forEach((queue, tasks) -> {
                Wait wait = open.computeIfAbsent(queue, absent -> {
                    all.add(new Wait(
                            tasks.get(0), declaration(tasks.get(0)), new LinkedHashSet<>(), new ArrayList<>()));
                    return all.get(all.size() - 1);
                });
                wait.queue().addAll(tasks);
                if (!backlogDrains && haveRoom(tasks, sample)) {
                    wait.besideRoom().add(sample);
                }
            });
            previous = sample.time();
        }
        return all;
    }

    private Set<String> queuesWithAStart(Interval time) {
        return history.attempts().stream()
                .filter(attempt -> time.contains(attempt.startedAt()))
                .map(this::queue)
                .collect(toSet());
    }

    /** Returns the tasks that could start, by queue. */
    private Map<String, List<StoredTask>> startableQueues(Sample sample) {
        List<Attempt> running = nodes.runningAt(sample.time()).toList();
        Map<String, List<StoredTask>> startable = new HashMap<>();
        queues(sample).forEach((queue, tasks) -> {
            Declaration declaration = declaration(tasks.get(0));
            List<StoredTask> ready = tasks.stream()
                    .filter(task -> isReady(task, sample, running))
                    .toList();
            // Any task of an ordered key may be the next one.
            boolean hasNext = declaration.isOrdered() ? ready.size() == tasks.size() : !ready.isEmpty();
            if (hasNext && !isLimitFull(declaration, queue, running)) {
                startable.put(queue, ready);
            }
        });
        return startable;
    }

    private Map<String, List<StoredTask>> queues(Sample sample) {
        return sample.unfinished().stream()
                .filter(task -> task.state() != TaskState.STAGED)
                // No attempt shows that a bulk task runs, or takes a slot.
                .filter(task ->
                        history.declaration(task).filter(name -> !name.isBulk()).isPresent())
                .collect(groupingBy(task -> queue(declaration(task), task.id(), task.key())));
    }

    private boolean isLimitFull(Declaration declaration, String queue, List<Attempt> running) {
        long busy =
                running.stream().filter(attempt -> queue(attempt).equals(queue)).count();
        return declaration
                .limit()
                .filter(limit -> busy >= limit.runningAtMost())
                .isPresent();
    }

    /** Includes a task that is listed as running although no node runs it. */
    private boolean isReady(StoredTask task, Sample sample, List<Attempt> running) {
        boolean mayHavePredecessor = task.idempotencyKey() != null
                && sample.unfinished().stream()
                        .anyMatch(other -> other != task
                                && other.task().equals(task.task())
                                && task.idempotencyKey().equals(other.idempotencyKey()));
        boolean isPaused = history.recording().pauses().stream()
                .anyMatch(pause ->
                        pause.task().equals(task.task()) && pause.possibly().contains(sample.time()));
        return task.due()
                && !task.waitsForOperator()
                && !mayHavePredecessor
                && !isPaused
                && running.stream().noneMatch(attempt -> attempt.taskId().equals(task.id()));
    }

    private boolean haveRoom(List<StoredTask> queue, Sample sample) {
        Stream<Declaration> names = queue.stream().map(this::declaration).distinct();
        return declaration(queue.get(0)).isOrdered()
                ? names.allMatch(name -> nodes.haveRoom(name, sample))
                : names.anyMatch(name -> nodes.haveRoom(name, sample));
    }

    private Declaration declaration(StoredTask task) {
        return history.declaration(task).orElseThrow();
    }

    private String queue(Attempt attempt) {
        return queue(
                history.declaration(attempt),
                attempt.taskId(),
                history.program(attempt).key());
    }

    private static String queue(Declaration declaration, String taskId, String key) {
        return declaration.limit().map(limit -> limit.scope(key)).orElse(taskId);
    }
}
