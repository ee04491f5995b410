package org.hatask.internal.actuator.stored;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.internal.durable.TaskReads;
import org.hatask.internal.durable.admin.ErrorGroup;
import org.hatask.internal.durable.admin.TaskPage;
import org.hatask.internal.durable.model.TaskAttempt;
import org.hatask.internal.durable.model.TaskRecord;
import org.jspecify.annotations.Nullable;

/**
 * The failed tasks and the waiting retries of one search, grouped by their error.
 *
 * @param groups the {@value #MAX_GROUPS} largest groups, the largest first
 * @param types the number of tasks by the type of their group, including the groups that are left out
 * @param omitted the number of tasks in the groups that are left out
 * @param next the value of {@code after} with which the search continues; null if all matching tasks were examined
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record ErrorReport(
        List<Group> groups,
        Map<String, Integer> types,
        int omitted,
        @Nullable String next) {

    private static final int MAX_GROUPS = 50;
    private static final int MAX_EXAMPLES = 3;

    /**
     * The tasks of one {@link ErrorGroup}.
     *
     * @param unresolved how many of the failures are neither dismissed nor superseded
     * @param superseded how many of the tasks are {@linkplain DurableTaskInfo#superseded superseded} scheduled runs
     * @param first the time of the earliest failure
     * @param last the time of the latest failure
     * @param examples the tasks that have failed last
     */
    public record Group(
            String id,
            String type,
            String pattern,
            int count,
            long unresolved,
            long superseded,
            Instant first,
            Instant last,
            List<DurableTaskInfo> examples) {}

    static ErrorReport of(TaskPage page, TaskReads reads) {
        Map<ErrorGroup, List<TaskRecord>> tasksByGroup = page.tasks().stream()
                .filter(task -> task.failure() != null)
                .sorted(Comparator.comparing(ErrorReport::failureTime).reversed())
                .collect(Collectors.groupingBy(
                        task -> ErrorGroup.of(Objects.requireNonNull(task.failure())),
                        LinkedHashMap::new,
                        Collectors.toList()));
        List<Map.Entry<ErrorGroup, List<TaskRecord>>> largestFirst = tasksByGroup.entrySet().stream()
                .sorted(Comparator.comparingInt(group -> -group.getValue().size()))
                .toList();
        // One list for all groups, because describing tasks reads the store.
        List<TaskRecord> latest = largestFirst.stream()
                .limit(MAX_GROUPS)
                .flatMap(group -> group.getValue().stream().limit(MAX_EXAMPLES))
                .toList();
        Map<String, DurableTaskInfo> examples = DurableTaskInfo.listOf(latest, reads, /* showsValues= */ false).stream()
                .collect(Collectors.toMap(DurableTaskInfo::id, task -> task, (one, _) -> one));
        Set<String> superseded = reads.supersededRuns(page.tasks());
        List<Group> groups = largestFirst.stream()
                .map(group -> group(group.getKey(), group.getValue(), superseded, examples))
                .toList();
        return new ErrorReport(
                groups.stream().limit(MAX_GROUPS).toList(),
                groups.stream().collect(Collectors.toMap(Group::type, Group::count, Integer::sum, TreeMap::new)),
                groups.stream().skip(MAX_GROUPS).mapToInt(Group::count).sum(),
                Objects.toString(page.next(), null));
    }

    private static Group group(
            ErrorGroup group,
            List<TaskRecord> latestFirst,
            Set<String> superseded,
            Map<String, DurableTaskInfo> examples) {
        return new Group(
                group.id(),
                group.type(),
                group.pattern(),
                latestFirst.size(),
                latestFirst.stream().filter(task -> task.failedAt() != null).count(),
                latestFirst.stream()
                        .map(TaskRecord::id)
                        .filter(superseded::contains)
                        .count(),
                failureTime(latestFirst.get(latestFirst.size() - 1)),
                failureTime(latestFirst.get(0)),
                latestFirst.stream()
                        .flatMap(task -> Stream.ofNullable(examples.get(task.id())))
                        .toList());
    }

    /** A task that waits for a retry has neither an end nor the time of a permanent failure, and a dismissed task has lost the latter. */
    private static Instant failureTime(TaskRecord task) {
        return Stream.concat(
                        Stream.of(task.submittedAt(), task.endedAt(), task.failedAt()),
                        task.attempts().stream().map(TaskAttempt::endedAt))
                .filter(Objects::nonNull)
                .max(Comparator.naturalOrder())
                .orElseThrow();
    }
}
