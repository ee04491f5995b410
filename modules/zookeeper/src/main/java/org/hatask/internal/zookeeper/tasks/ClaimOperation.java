package org.hatask.internal.zookeeper.tasks;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.hatask.internal.durable.ClaimTurns;
import org.hatask.internal.zookeeper.MultiResult;
import org.hatask.spi.ClaimRequest;
import org.hatask.spi.TaskRecord;

/**
 * Gives tasks to one worker, in one transaction. That is done only if the worker is registered, nothing was paused of which this node has
 * not heard, and nobody else has changed any of the tasks. Since workers come in {@linkplain ClaimTurns#earliestClaimTime turns} that is seldom; then
 * this node soon knows what the other one took, and chooses anew. Belongs to its caller.
 */
final class ClaimOperation {

    private static final int TRIES = 5;

    /** Of so many that are due it looks whose turn it is. */
    private static final int MAX_CANDIDATES = 500;

    /** Half of what ZooKeeper takes at once. */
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
            CacheSynchronizer keeper,
            TaskCache mirror,
            ZooKeeperTaskStore.OperationDeadline deadline) {
        this.request = request;
        this.layout = layout;
        this.records = records;
        this.clock = clock;
        this.synchronizer = keeper;
        this.cache = mirror;
        this.deadline = deadline;
    }

    private record ClaimableAt(TaskRecord task, Instant from) {}

    List<TaskRecord> run() {
        for (int i = 0; i < TRIES; i++) {
            deadline.awaitSynced();
            // Asked for before the tasks are chosen: what is paused later has another one.
            int pausedVersion = cache.pausedVersion();
            List<Op> operations = new ArrayList<>(List.of(
                    Op.check(layout.worker(request.holder().worker()), -1), Op.check(layout.paused(), pausedVersion)));
            int checks = operations.size();
            List<TaskRecord> given = new ArrayList<>();
            int bytes = 0;
            for (TaskRecord task : choose()) {
                TaskRecord changed = request.claim(task, clock.now());
                byte[] content = records.write(changed);
                bytes += content.length;
                if (bytes > MAX_BYTES) {
                    break;
                }
                operations.add(Op.setData(layout.task(task.id()), content, (int) (task.version() - 1)));
                given.add(changed.withVersion(changed.version() + 1));
            }
            if (given.isEmpty()) {
                return given;
            }
            MultiResult written = deadline.get(synchronizer.write(operations, () -> given.forEach(cache::put)));
            if (written.isOk()) {
                return given;
            }
            if (written.code() != Code.BADVERSION && written.code() != Code.NONODE) {
                deadline.requireOk(written.code());
            }
            int failed = written.failedIndex();
            if (failed == 0) {
                return List.of();
            }
            // With the answer, this node has heard of all that was changed before.
            deadline.get(
                    failed < checks
                            ? synchronizer.fetchPaused()
                            : synchronizer.fetch(given.get(failed - checks).id()));
        }
        return List.of();
    }

    private List<TaskRecord> choose() {
        Instant now = clock.now();
        List<ClaimableAt> next = cache.claimable(request, now, MAX_CANDIDATES).stream()
                .map(task -> new ClaimableAt(task, ClaimTurns.earliestClaimTime(request, task)))
                .sorted(Comparator.comparing(ClaimableAt::from))
                .limit(request.atMost())
                .toList();
        List<TaskRecord> ready = next.stream()
                .takeWhile(turn -> !turn.from().isAfter(now))
                .map(ClaimableAt::task)
                .toList();
        if (ready.size() < next.size()) {
            synchronizer.notifyListenersSoon();
        }
        return ready;
    }
}
