package org.hatask.internal.zookeeper.tasks;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.hatask.internal.durable.ClaimTurns;
import org.hatask.internal.zookeeper.Reply;
import org.hatask.spi.ClaimRequest;
import org.hatask.spi.TaskRecord;

/**
 * Gives tasks to one worker, in one transaction. That is done only if the worker is registered, nothing was paused of which this node has
 * not heard, and nobody else has changed any of the tasks. Since workers come in {@linkplain ClaimTurns#earliestClaimTime turns} that is seldom; then
 * this node soon knows what the other one took, and chooses anew. Belongs to its caller.
 */
final class Claim {

    private static final int TRIES = 5;

    /** Of so many that are due it looks whose turn it is. */
    private static final int LOOKED_AT = 500;

    /** Half of what ZooKeeper takes at once. */
    private static final int MAX_BYTES = 512 * 1024;

    private final ClaimRequest request;
    private final Layout layout;
    private final SealedRecords records;
    private final StoreClock clock;
    private final MirrorKeeper keeper;
    private final TaskMirror mirror;
    private final ZooKeeperTaskStore.Deadline deadline;

    Claim(
            ClaimRequest request,
            Layout layout,
            SealedRecords records,
            StoreClock clock,
            MirrorKeeper keeper,
            TaskMirror mirror,
            ZooKeeperTaskStore.Deadline deadline) {
        this.request = request;
        this.layout = layout;
        this.records = records;
        this.clock = clock;
        this.keeper = keeper;
        this.mirror = mirror;
        this.deadline = deadline;
    }

    private record Turn(TaskRecord task, Instant from) {}

    List<TaskRecord> run() {
        for (int i = 0; i < TRIES; i++) {
            deadline.awaitTruth();
            // Asked for before the tasks are chosen: what is paused later has another one.
            int pausedVersion = mirror.pausedVersion();
            List<Op> operations = new ArrayList<>(List.of(
                    Op.check(layout.worker(request.holder().worker()), -1), Op.check(layout.paused(), pausedVersion)));
            int checks = operations.size();
            List<TaskRecord> given = new ArrayList<>();
            int bytes = 0;
            for (TaskRecord task : choose()) {
                TaskRecord changed = request.give(task, clock.now());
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
            Reply written = deadline.get(keeper.write(operations, () -> given.forEach(mirror::put)));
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
                            ? keeper.fetchPaused()
                            : keeper.fetch(given.get(failed - checks).id()));
        }
        return List.of();
    }

    private List<TaskRecord> choose() {
        Instant now = clock.now();
        List<Turn> next = mirror.wanted(request, now, LOOKED_AT).stream()
                .map(task -> new Turn(task, ClaimTurns.earliestClaimTime(request, task)))
                .sorted(Comparator.comparing(Turn::from))
                .limit(request.atMost())
                .toList();
        List<TaskRecord> ready = next.stream()
                .takeWhile(turn -> !turn.from().isAfter(now))
                .map(Turn::task)
                .toList();
        if (ready.size() < next.size()) {
            keeper.tellSoon();
        }
        return ready;
    }
}
