package org.hatask.internal.actuator.stored;

import static org.hatask.internal.actuator.stored.StoreRequests.invalid;
import static org.hatask.internal.actuator.stored.StoreRequests.pageSize;
import static org.hatask.internal.actuator.stored.StoreRequests.read;
import static org.hatask.internal.actuator.stored.StoreRequests.requireRunning;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.hatask.TaskState;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.TaskReads;
import org.hatask.internal.durable.admin.ActivityHistory;
import org.hatask.internal.durable.admin.BulkChange;
import org.hatask.internal.durable.admin.TaskFilter;
import org.hatask.internal.durable.admin.TaskPage;
import org.hatask.internal.durable.model.TaskCounts;
import org.hatask.internal.durable.model.TaskQuery;
import org.hatask.internal.durable.watch.TaskFailures;
import org.hatask.internal.durable.watch.UnrunnableTasks;
import org.jspecify.annotations.Nullable;

/**
 * Answers the queries of {@code HaEndpoint} about durable tasks. Thread-safe.
 *
 * @param counts caches the counts of the store
 * @param showsValues whether {@link TaskValues} are shown and searched. Otherwise no response depends on a result, or on an argument
 *     other than the key
 */
public record DurableTaskReader(
        TaskManager manager, TaskReads reads, TaskCountsCache<TaskCounts> counts, boolean showsValues) {

    /**
     * The counts of durable tasks and one page of tasks, newest first.
     *
     * @param counts the number of tasks by state
     * @param byTask the non-zero counts by current task name and state
     * @param countCap a count of one name and state that has this value means "at least this many"
     * @param countsAge the age of the counts and of {@code oldestDue}, in whole seconds. On a slow store, they are older than the page
     * @param oldestDue how long the oldest due task without a limit has waited; null if no such task is due
     * @param pausedTasks the names of paused tasks
     * @param waitingForSlots the names whose due tasks wait because the slots are full
     * @param unrunnable waiting tasks that no member of the cluster can execute
     * @param failures the unresolved failures, by task name
     * @param unreadable the number of corrupt records that were quarantined, which means marked so that they block
     *     no other task
     * @param superseded the number of results that this node dropped because the task was reassigned or already
     *     finished
     * @param tasks the page
     * @param searched how far the search for a text has looked; null without a text
     * @param next the value of {@code after} for the next page; null on the last page. A page may be short or empty and
     *     still have a next one, because one request examines at most {@value TaskPage#MAX_EXAMINED} tasks
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record DurableOverview(
            Map<TaskState, Long> counts,
            Map<String, Map<TaskState, Long>> byTask,
            int countCap,
            Duration countsAge,
            @Nullable Duration oldestDue,
            Set<String> pausedTasks,
            Set<String> waitingForSlots,
            List<UnrunnableTasks> unrunnable,
            List<TaskFailures> failures,
            long unreadable,
            long superseded,
            List<DurableTaskInfo> tasks,
            TextSearch.@Nullable Extent searched,
            @Nullable String next) {}

    /**
     * The number of tasks that a command would change.
     *
     * @param asOf the time to send with the command, and with the request that continues the count
     * @param next the value of {@code after} with which the count continues; null if the count is complete
     */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record Matches(
            long count, @Nullable Instant asOf, @Nullable String next) {}

    /** Returns a {@link DurableOverview}. */
    public @Nullable Object overview(
            FilterParameters parameters, @Nullable String id, @Nullable String text, @Nullable String limit) {
        if (id != null && (id.isBlank() || text != null || !parameters.isEmpty())) {
            throw invalid("'id' must not be empty, and cannot be combined with other filters.");
        }
        if (text != null && (text.isEmpty() || text.length() > TaskQuery.MAX_KEY)) {
            throw invalid("'search' must have 1 to " + TaskQuery.MAX_KEY + " characters.");
        }
        if (text != null && !showsValues) {
            throw invalid(
                    "'search' would reveal the arguments of tasks. Set ha.console.show-values=true, or use 'key'.");
        }
        TaskFilter filter = parameters.toFilter(Set.of(), null, /* defaultUnresolved= */ false);
        TaskQuery.Position after = parameters.position();
        int atMost = pageSize(limit);
        return read(manager, Arrays.asList("tasks", parameters, id, text, atMost), () -> {
            TextSearch search = text == null ? null : TextSearch.run(reads, text, filter, after, atMost);
            TaskPage page = search == null ? list(filter, id, after, atMost) : search.page();
            TaskCountsCache.Counted<TaskCounts> counted = counts.get();
            TaskCounts taskCounts = counted.counts();
            return new DurableOverview(
                    taskCounts.byState(),
                    taskCounts.byTask(),
                    TaskCounts.CAP,
                    counted.age(),
                    taskCounts.oldestDue(name -> !manager.limits().isLimited(name)),
                    reads.paused(),
                    reads.waitingForSlots(),
                    reads.unrunnable(),
                    reads.failures(),
                    taskCounts.unreadable(),
                    reads.supersededOutcomes(),
                    DurableTaskInfo.listOf(reads.journal().withProgress(page.tasks()), reads, showsValues),
                    search == null ? null : search.extent(),
                    Objects.toString(page.next(), null));
        });
    }

    private TaskPage list(TaskFilter filter, @Nullable String id, TaskQuery.@Nullable Position after, int atMost) {
        TaskPage page = id == null
                ? reads.search(filter, after, atMost)
                : new TaskPage(reads.summary(id.strip()).stream().toList(), null);
        return showsValues ? new TaskPage(reads.newLoader().loadOrKeepSummaries(page.tasks()), page.next()) : page;
    }

    /** Returns a {@link DurableTaskDetail}, or null if the task does not exist. */
    public @Nullable Object detail(String id) {
        return read(
                manager,
                List.of("detail", id),
                () -> reads.find(id)
                        .map(task -> DurableTaskDetail.of(task, manager, showsValues))
                        .orElse(null));
    }

    /** Returns an {@link ErrorReport}. */
    public @Nullable Object errors(FilterParameters parameters) {
        TaskFilter filter = parameters.toFilter(FilterParameters.WITH_ERROR, null, /* defaultUnresolved= */ false);
        TaskQuery.Position after = parameters.position();
        return read(
                manager,
                List.of("errors", parameters),
                () -> ErrorReport.of(reads.search(filter, after, TaskPage.MAX_EXAMINED), reads));
    }

    /** Returns the {@link Matches} of a command. */
    public @Nullable Object matches(@Nullable String actionName, FilterParameters parameters) {
        requireRunning(manager);
        BulkChange.Action action = Stream.of(BulkChange.Action.values())
                .filter(each -> each.name().equalsIgnoreCase(actionName))
                .findFirst()
                .orElseThrow(() -> invalid("'action' must be one of run, retry, cancel, dismiss, delete."));
        TaskFilter filter = parameters.toFilter(action, reads.now());
        TaskQuery.Position after = parameters.position();
        return read(manager, List.of("matches", action, parameters), () -> {
            TaskPage page = reads.search(filter, after, TaskPage.MAX_EXAMINED);
            long count = page.tasks().stream()
                    .filter(manager.commands().allowedIn(page, action))
                    .count();
            return new Matches(count, filter.asOf(), Objects.toString(page.next(), null));
        });
    }

    /** Returns the {@link ActivityHistory} of one task name, or of all names. */
    public @Nullable Object activity(@Nullable String task) {
        return read(
                manager,
                Arrays.asList("activity", task),
                () -> task == null ? reads.activity() : reads.activity().of(task));
    }
}
