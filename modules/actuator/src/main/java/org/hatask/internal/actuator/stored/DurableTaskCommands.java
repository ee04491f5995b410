package org.hatask.internal.actuator.stored;

import static org.hatask.internal.actuator.stored.StoreRequests.invalid;
import static org.hatask.internal.actuator.stored.StoreRequests.orConflict;
import static org.hatask.internal.actuator.stored.StoreRequests.requireRunning;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import org.hatask.TaskState;
import org.hatask.internal.actuator.stored.StoreRequests.Message;
import org.hatask.internal.actuator.stored.StoreRequests.RequestException;
import org.hatask.internal.durable.DurableTasks;
import org.hatask.internal.durable.TaskCommands;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.TaskReads;
import org.hatask.internal.durable.admin.BulkChange;
import org.hatask.internal.durable.admin.RequestQueue;
import org.hatask.internal.durable.admin.TaskFilter;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.text.Phrases;
import org.jspecify.annotations.Nullable;

/** Executes the operator commands in the section {@code durable} of {@code HaEndpoint}. Thread-safe. */
public final class DurableTaskCommands {

    private final TaskManager manager;
    private final DurableTasks tasks;
    private final TaskReads reads;
    private final TaskCommands commands;

    /**
     * Runs the commands for many tasks, one at a time. Each command is queued with a new object as its key, so no two commands share a
     * result. Reads have their own queue, so that polling clients cannot lock out a command.
     */
    private final RequestQueue bulkCommands = new RequestQueue();

    /** The response to a command for one task. After {@code rerun}, the task is the copy. */
    public record TaskResponse(String message, DurableTaskInfo task) {}

    /**
     * The response to one chunk of a command for many tasks.
     *
     * @param conflicts see {@link BulkChange.Result}
     * @param asOf the time to send with the next chunk
     * @param next the value of {@code after} for the next chunk; null if the command is complete
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record ChunkResponse(
            String message,
            int changed,
            int conflicts,
            @Nullable Instant asOf,
            @Nullable String next) {}

    public DurableTaskCommands(TaskManager manager, DurableTasks tasks) {
        this.manager = manager;
        this.tasks = tasks;
        this.reads = manager.reads();
        this.commands = manager.commands();
    }

    public Object command(
            @Nullable String action, @Nullable String id, FilterParameters filter, @Nullable String atMost) {
        requireRunning(manager);
        String verb = StoreRequests.verb(action);
        if (verb.equals("pause") || verb.equals("resume")) {
            if (id != null || atMost != null || filter.hasMoreThanTask()) {
                throw invalid("'" + verb + "' applies to all tasks of a name, so it accepts only 'task'.");
            }
            return pauseOrResume(verb, filter.task());
        }
        List<String> verbs = List.of("run", "cancel", "retry", "restart", "rerun", "dismiss", "delete");
        if (!verbs.contains(verb)) {
            throw invalid("'action' must be one of " + String.join(", ", verbs) + ", pause, resume.");
        }
        if (id == null && !verb.equals("restart") && !verb.equals("rerun")) {
            return changeAll(BulkChange.Action.valueOf(verb.toUpperCase(Locale.ROOT)), filter, parseAtMost(atMost));
        }
        if (id == null || id.isBlank() || atMost != null || !filter.isEmpty()) {
            throw invalid("'id' must be the id of the task to " + verb + ", and cannot be combined with a filter.");
        }
        return switch (verb) {
            case "run" -> runNow(id.strip());
            case "rerun" -> runAgain(id.strip());
            case "dismiss" -> dismiss(id.strip());
            case "delete" -> delete(id.strip());
            default -> cancelOrRetry(verb, id.strip());
        };
    }

    private static int parseAtMost(@Nullable String atMost) {
        if (atMost == null) {
            return Integer.MAX_VALUE;
        }
        if (!atMost.matches("[1-9]\\d{0,8}")) {
            throw invalid("'atMost' must be a number from 1 to 999999999.");
        }
        return Integer.parseInt(atMost);
    }

    private ChunkResponse changeAll(BulkChange.Action action, FilterParameters parameters, int atMost) {
        TaskFilter filter = parameters.toFilter(action, reads.now());
        TaskQuery.Position after = parameters.position();
        BulkChange.Result result =
                bulkCommands.run(new Object(), () -> commands.changeAll(action, filter, after, atMost));
        boolean leavesHaltedKeys = action == BulkChange.Action.DISMISS
                && reads.haltedKeys().stream()
                        .anyMatch(
                                halted -> filter.task() == null || halted.task().equals(filter.task()));
        String done = switch (action) {
            case RUN -> " made due now.";
            case CANCEL -> " cancelled or asked to stop.";
            case RETRY -> " queued for retry.";
            case DISMISS -> " dismissed.";
            case DELETE -> " deleted.";
        };
        String leftOut = action == BulkChange.Action.DELETE
                ? " left out. A task stays if it is unfinished, belongs to a batch, halts a key or has changed."
                : " left out because of concurrent changes.";
        String message = Phrases.count(result.changed(), "task was", "tasks were")
                + done
                + (leavesHaltedKeys ? " Failures that halt an ordered key stay: retry or cancel these tasks." : "")
                + (result.conflicts() == 0
                        ? ""
                        : " " + Phrases.count(result.conflicts(), "task was", "tasks were") + leftOut)
                + (result.next() == null
                        ? ""
                        : " More tasks may match: repeat the command with 'asOf', and with 'next' as 'after'.");
        return new ChunkResponse(
                message, result.changed(), result.conflicts(), filter.asOf(), Objects.toString(result.next(), null));
    }

    private ChunkResponse delete(String id) {
        return orConflict(() -> {
            commands.delete(find(id));
            return new ChunkResponse("The task is deleted.", 1, 0, null, null);
        });
    }

    private TaskResponse runAgain(String id) {
        TaskRecord original = reads.find(id).orElseThrow(() -> reads.isStored(id) ? unreadable() : notFound());
        TaskRecord copy = orConflict(() -> tasks.runAgain(original));
        return new TaskResponse("A copy is submitted as task " + copy.id() + ".", DurableTaskInfo.of(copy, reads));
    }

    private static RequestException unreadable() {
        return new RequestException(
                409, "The task is unreadable: its row is corrupt, or this node lacks its encryption key.");
    }

    private TaskResponse runNow(String id) {
        requireReleased(id);
        TaskRecord changed =
                commands.runNow(id).orElseThrow(() -> new RequestException(409, explainNotMoved(find(id))));
        return new TaskResponse(
                reads.paused().contains(changed.task())
                        ? "The task is due now, but its name is paused. The task starts after you resume the name."
                        : "The task is due now.",
                DurableTaskInfo.of(changed, reads));
    }

    private String explainNotMoved(TaskRecord task) {
        if (task.allowsRetry()) {
            return "The task is " + (task.isUnreadable() ? "unreadable" : task.state()) + ". Retry the task instead.";
        }
        if (task.isOutdated(reads.now())) {
            return "The time to live of the task has expired.";
        }
        return task.isWaiting()
                ? "The task is already due. It waits for a free slot, its limit, an earlier task of its key, or the end of a pause."
                : "The task is " + task.state() + ": only a waiting task can be run now.";
    }

    private void requireReleased(String id) {
        commands.explainUnreleased(id).ifPresent(reason -> {
            throw new RequestException(409, reason);
        });
    }

    private TaskResponse cancelOrRetry(String verb, String id) {
        requireReleased(id);
        if (verb.equals("restart")) {
            reads.journal().deleteCheckpoint(id);
        }
        boolean cancels = verb.equals("cancel");
        String rule = cancels
                ? "a finished task cannot be cancelled, unless it has an unresolved failure."
                : "only a FAILED, PARKED or unreadable task can be retried. To repeat a succeeded or cancelled task, use 'rerun'.";
        TaskRecord changed = orConflict(() -> cancels ? commands.cancel(id) : commands.retry(id))
                .orElseThrow(() -> new RequestException(409, "The task is " + find(id).state() + ": " + rule));
        return new TaskResponse(
                changed.state() == TaskState.RUNNING
                        ? "The attempt on node " + changed.view().node() + " was asked to stop."
                        : "The task is now " + changed.state() + ".",
                DurableTaskInfo.of(changed, reads));
    }

    private TaskResponse dismiss(String id) {
        TaskRecord dismissed = commands.dismiss(id)
                .orElseThrow(() -> new RequestException(
                        409,
                        reads.haltsKey(find(id))
                                ? "The task halts its ordered key. Retry the task, or cancel it so that the key continues without it."
                                : "The task has no unresolved failure."));
        return new TaskResponse("The failure is dismissed.", DurableTaskInfo.of(dismissed, reads));
    }

    private TaskRecord find(String id) {
        return reads.summary(id).orElseThrow(DurableTaskCommands::notFound);
    }

    private static RequestException notFound() {
        return new RequestException(404, "There is no task with this id.");
    }

    private Message pauseOrResume(String verb, @Nullable String name) {
        if (name == null || name.isBlank()) {
            throw invalid("'task' must be the name of the task to " + verb + ".");
        }
        String task = name.strip();
        if (verb.equals("resume")) {
            commands.resume(task);
        } else if (reads.isKnown(task)) {
            commands.pause(task);
        } else {
            throw new RequestException(
                    404,
                    "No node has a task '" + task + "', and no task of this name is waiting. "
                            + Phrases.existing("durable task", reads.names()));
        }
        Set<String> paused = reads.paused();
        return new Message(
                paused.isEmpty()
                        ? "No task name is paused now."
                        : "The tasks named " + Phrases.list(paused) + " are paused now.");
    }
}
