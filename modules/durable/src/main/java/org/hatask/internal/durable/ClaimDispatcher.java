package org.hatask.internal.durable;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import org.hatask.TaskStoreException;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.TaskRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Divides a request between the {@linkplain ClaimRequest#isControlled controlled} names, which need a {@link ControlledClaim}, and the
 * <em>plain</em> names, which need no lock. The kind with the higher priority goes first. The kinds take turns if their priorities are
 * equal, or if the lower one is overdue. Thread-safe.
 */
public final class ClaimDispatcher {

    private static final Logger log = LoggerFactory.getLogger(ClaimDispatcher.class);

    private final Function<ClaimRequest, Map<TaskQueue, Instant>> dueQueues;
    private final Function<ClaimRequest, List<TaskRecord>> plainClaim;
    private final BiFunction<ClaimRequest, Map<TaskQueue, Instant>, List<TaskRecord>> controlledClaim;
    private final AtomicInteger ties = new AtomicInteger();

    /**
     * Creates the dispatcher of a store.
     *
     * @param dueQueues returns the requested queues that are not paused and have a due task, each with the earliest due time
     */
    public ClaimDispatcher(
            Function<ClaimRequest, Map<TaskQueue, Instant>> dueQueues,
            Function<ClaimRequest, List<TaskRecord>> plainClaim,
            BiFunction<ClaimRequest, Map<TaskQueue, Instant>, List<TaskRecord>> controlledClaim) {
        this.dueQueues = dueQueues;
        this.plainClaim = plainClaim;
        this.controlledClaim = controlledClaim;
    }

    public List<TaskRecord> claim(ClaimRequest request) {
        if (request.tasks().keySet().stream().noneMatch(request::isControlled)) {
            return plainClaim.apply(request);
        }
        Map<TaskQueue, Instant> due = dueQueues.apply(request);
        Map<TaskQueue, Instant> plain = filter(due, queue -> !request.isControlled(queue.task()));
        Map<TaskQueue, Instant> controlled = filter(due, queue -> !plain.containsKey(queue));
        controlled.keySet().removeIf(queue -> queue.keyed() && waitsForTasksWithoutKey(request, queue, due));
        Map<TaskQueue, Instant> early = plain.isEmpty() ? controlled : beforePlain(request, plain, controlled);
        Map<TaskQueue, Instant> late = filter(controlled, queue -> !early.containsKey(queue));

        List<TaskRecord> claimed = new ArrayList<>();
        claimMore(request, early, claimed, part -> controlledClaim.apply(part, early));
        claimMore(request, plain, claimed, plainClaim);
        claimMore(request, late, claimed, part -> controlledClaim.apply(part, late));
        return claimed;
    }

    /** Tasks that were stored before their method had a key and an order are older than the tasks with a key. */
    private static boolean waitsForTasksWithoutKey(ClaimRequest request, TaskQueue queue, Map<TaskQueue, Instant> due) {
        return request.limits().stream()
                .filter(limit -> limit.ordered() && limit.tasks().contains(queue.task()))
                .anyMatch(limit -> due.keySet().stream()
                        .anyMatch(other -> !other.keyed() && limit.tasks().contains(other.task())));
    }

    /** Returns the controlled queues that this claim serves before the plain queues. */
    private Map<TaskQueue, Instant> beforePlain(
            ClaimRequest request, Map<TaskQueue, Instant> plain, Map<TaskQueue, Instant> controlled) {
        int priority =
                plain.keySet().stream().mapToInt(TaskQueue::priority).max().orElseThrow();
        Map<TaskQueue, Instant> atLeast =
                filter(controlled, queue -> queue.priority() >= priority || isOverdue(request, controlled.get(queue)));
        Map<TaskQueue, Instant> atMost = plain.values().stream().anyMatch(dueAt -> isOverdue(request, dueAt))
                ? Map.of()
                : filter(controlled, queue -> queue.priority() > priority);
        return atLeast.size() == atMost.size() || ties.getAndIncrement() % 2 == 0 ? atLeast : atMost;
    }

    private static boolean isOverdue(ClaimRequest request, @Nullable Instant dueAt) {
        return dueAt != null && request.overdueBefore() != null && dueAt.isBefore(request.overdueBefore());
    }

    private static Map<TaskQueue, Instant> filter(Map<TaskQueue, Instant> queues, Predicate<TaskQueue> wanted) {
        Map<TaskQueue, Instant> result = new HashMap<>(queues);
        result.keySet().removeIf(wanted.negate());
        return result;
    }

    private static void claimMore(
            ClaimRequest request,
            Map<TaskQueue, Instant> queues,
            List<TaskRecord> claimed,
            Function<ClaimRequest, List<TaskRecord>> claim) {
        if (queues.isEmpty() || claimed.size() == request.atMost()) {
            return;
        }
        Map<String, ClaimRequest.Claimable> tasks = new HashMap<>(request.tasks());
        tasks.keySet().retainAll(queues.keySet().stream().map(TaskQueue::task).toList());
        try {
            claimed.addAll(claim.apply(new ClaimRequest(
                    request.holder(),
                    tasks,
                    request.leaveToOthers(),
                    request.atMost() - claimed.size(),
                    request.inAdvance(),
                    request.limits(),
                    request.overdueBefore())));
        } catch (TaskStoreException e) {
            if (claimed.isEmpty()) {
                throw e;
            }
            // The tasks of the earlier part must start.
            // ClaimReconciler finds any task that the failed part has claimed.
            log.warn(
                    "A claim of the tasks {} failed, and is repeated with the next poll: {}",
                    tasks.keySet(),
                    e.getMessage());
        }
    }
}
