package org.hatask.internal.zookeeper.tasks;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.zookeeper.MultiResult;
import org.hatask.spi.StoreUnavailableException;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the stored record of one durable task, if no other write has changed the record since it was read. The new
 * record carries the version that was read, which is the znode's version plus one. After a lost connection, the write
 * is repeated until a response arrives; a repeated write detects that an earlier one was applied. Owned by the calling
 * thread, and by the thread of {@link CacheSynchronizer} during an attempt.
 */
final class ReplaceOperation {

    private final TaskRecord newRecord;
    private final byte[] content;
    private final ZnodeLayout layout;
    private final CacheSynchronizer synchronizer;
    private final TaskCache cache;

    /** Whether the response to an earlier write of this operation was lost. */
    private boolean mayHaveBeenApplied;

    private @Nullable Boolean replaced;

    ReplaceOperation(
            TaskRecord changed, byte[] content, ZnodeLayout layout, CacheSynchronizer synchronizer, TaskCache cache) {
        this.newRecord = changed;
        this.content = content;
        this.layout = layout;
        this.synchronizer = synchronizer;
        this.cache = cache;
    }

    /** Returns whether the record was replaced, or null while that is unknown. */
    @Nullable
    Boolean replaced() {
        return replaced;
    }

    /** Makes one attempt. If {@link #replaced} is still null afterwards, the caller must try again when the connection is back. */
    CompletableFuture<Void> attempt() {
        if (!ZnodeLayout.isId(newRecord.id())) {
            return finish(false);
        }
        TaskRecord cached = cache.get(newRecord.id());
        if (cached != null && cached.version() == newRecord.version()) {
            return write();
        }
        // The cache may be older or newer than the caller's record.
        return synchronizer.fetch(newRecord.id()).thenCompose(code -> {
            TaskRecord stored = cache.get(newRecord.id());
            if (MultiResult.isOutcomeUnknown(code)) {
                return CompletableFuture.completedFuture(null);
            }
            return stored != null && stored.version() == newRecord.version() ? write() : handleConflict(stored);
        });
    }

    private CompletableFuture<Void> write() {
        Op set = Op.setData(layout.task(newRecord.id()), content, (int) (newRecord.version() - 1));
        TaskRecord recordAfterWrite = newRecord.withVersion(newRecord.version() + 1);
        return synchronizer
                .write(List.of(set), () -> cache.put(recordAfterWrite))
                .thenCompose(this::handleResult);
    }

    private CompletableFuture<Void> handleResult(MultiResult written) {
        if (written.isOk()) {
            return finish(true);
        }
        if (written.isOutcomeUnknown()) {
            mayHaveBeenApplied = true;
            return CompletableFuture.completedFuture(null);
        }
        boolean isConflict = written.code() == Code.BADVERSION || written.code() == Code.NONODE;
        if (!isConflict) {
            return CompletableFuture.failedFuture(new StoreUnavailableException(
                    "ZooKeeper refused to update task " + newRecord + ": " + written.code()
                            + (written.code() == Code.NOAUTH
                                    ? "; check ha.zookeeper.auth against the ACLs of the znodes"
                                    : ""),
                    null));
        }
        // Reload the record, so that the caller's next read returns the current version.
        return synchronizer
                .fetch(newRecord.id())
                .thenCompose(code -> mayHaveBeenApplied && MultiResult.isOutcomeUnknown(code)
                        ? CompletableFuture.completedFuture(null)
                        : handleConflict(cache.get(newRecord.id())));
    }

    /**
     * Handles a stored version that differs from the expected one. An earlier attempt of this operation may have caused the
     * difference.
     */
    private CompletableFuture<Void> handleConflict(@Nullable TaskRecord stored) {
        if (!mayHaveBeenApplied || stored == null || stored.version() <= newRecord.version()) {
            return finish(false);
        }
        // After exactly one write, the content shows whether that write was ours. After more, it does not.
        return stored.version() == newRecord.version() + 1
                ? finish(stored.equals(newRecord.withVersion(stored.version())))
                : failWithUnknownOutcome();
    }

    private CompletableFuture<Void> failWithUnknownOutcome() {
        return CompletableFuture.failedFuture(new StoreUnavailableException(
                "Task " + newRecord
                        + " may or may not have been updated: the connection to ZooKeeper was lost during the write,"
                        + " and the task has been updated again since. Check the task's current state.",
                null));
    }

    private CompletableFuture<Void> finish(boolean result) {
        replaced = result;
        return CompletableFuture.completedFuture(null);
    }
}
