package org.hatask.internal.zookeeper.tasks;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.hatask.internal.durable.ClaimTurns;
import org.hatask.internal.durable.model.ClaimRequest;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.zookeeper.MultiResult;

/**
 * Claims due tasks for one worker, which is a node that executes durable tasks. The tasks are chosen from this node's
 * {@link TaskCache} and assigned to the worker in one ZooKeeper transaction. The transaction succeeds only if the
 * worker is registered, no task name was paused since the cache was updated, and no other node has changed any of the
 * tasks. Conflicts are rare, because workers claim a task at {@linkplain ClaimTurns#earliestClaimTime staggered times}.
 * After a conflict, this class refreshes the cache and chooses again. Used only by the calling thread.
 */
final class ClaimOperation {

    private static final int MAX_TRIES = 5;

    /** The maximum number of due tasks that one claim considers. */
    private static final int MAX_CANDIDATES = 500;

    /** Half of ZooKeeper's maximum request size. */
    private static final int MAX_BYTES = 512 * 1024;

    private final ClaimRequest request;
    private final ZnodeLayout layout;
    private final SealedRecords records;
    private final ZooKeeperClock clock;
    private final CacheSynchronizer synchronizer;
    private final TaskCache cache;
    private final ZooKeeperTaskStore.OperationDeadline deadline;

    ClaimOperation(
            ClaimRequest request,
            ZnodeLayout layout,
            SealedRecords records,
            ZooKeeperClock clock,
            CacheSynchronizer synchronizer,
            TaskCache cache,
            ZooKeeperTaskStore.OperationDeadline deadline) {
        this.request = request;
        this.layout = layout;
        this.records = records;
        this.clock = clock;
        this.synchronizer = synchronizer;
        this.cache = cache;
        this.deadline = deadline;
    }

    /** A due task, and the time from which this worker may claim the task. */
    private record ClaimableAt(TaskRecord task, Instant from) {}

    List<TaskRecord> run() {
        for (int i = 0; i < MAX_TRIES; i++) {
            deadline.awaitSynced();
            // Read the version before choosing tasks, so that a later pause fails the transaction.
            int pausedVersion = cache.pausedVersion();
            List<Op> operations = new ArrayList<>(List.of(
                    Op.check(layout.worker(request.holder().worker()), -1), Op.check(layout.paused(), pausedVersion)));
            int checkCount = operations.size();
            List<TaskRecord> claimed = new ArrayList<>();
            int bytes = 0;
            for (TaskRecord task : choose()) {
                TaskRecord changed = request.claim(task, clock.now());
                byte[] content = records.write(changed);
                bytes += content.length;
                if (bytes > MAX_BYTES) {
                    break;
                }
                // A record's version is its znode's version plus one.
                operations.add(Op.setData(layout.task(task.id()), content, (int) (task.version() - 1)));
                claimed.add(changed.withVersion(changed.version() + 1));
            }
            if (claimed.isEmpty()) {
                return claimed;
            }
            MultiResult written = deadline.get(synchronizer.write(operations, () -> claimed.forEach(cache::put)));
            if (written.isOk()) {
                return claimed;
            }
            if (written.code() != Code.BADVERSION && written.code() != Code.NONODE) {
                deadline.requireOk(written.code());
            }
            int failedIndex = written.failedIndex();
            if (failedIndex == 0) {
                // The first operation has failed: this worker is no longer registered.
                return List.of();
            }
            // Responses and events arrive in order, so the cache has received all earlier change events after this
            // read.
            deadline.get(
                    failedIndex < checkCount
                            ? synchronizer.fetchPaused()
                            : synchronizer.fetch(
                                    claimed.get(failedIndex - checkCount).id()));
        }
        return List.of();
    }

    private List<TaskRecord> choose() {
        Instant now = clock.now();
        List<ClaimableAt> candidates = cache.claimable(request, now, MAX_CANDIDATES).stream()
                .map(task -> new ClaimableAt(task, ClaimTurns.earliestClaimTime(request, task)))
                .sorted(Comparator.comparing(ClaimableAt::from))
                .limit(request.atMost())
                .toList();
        List<TaskRecord> claimableNow = candidates.stream()
                .takeWhile(turn -> !turn.from().isAfter(now))
                .map(ClaimableAt::task)
                .toList();
        // Other workers may claim the remaining tasks first. Try again soon, in case they do not.
        if (claimableNow.size() < candidates.size()) {
            synchronizer.notifyListenersSoon();
        }
        return claimableNow;
    }
}
