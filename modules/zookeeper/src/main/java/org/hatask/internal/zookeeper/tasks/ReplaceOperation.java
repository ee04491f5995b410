package org.hatask.internal.zookeeper.tasks;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.hatask.internal.zookeeper.MultiResult;
import org.hatask.spi.StoreUnavailableException;
import org.hatask.spi.TaskRecord;
import org.jspecify.annotations.Nullable;

/**
 * One record that is to take the place of another. It is tried until there is an answer: a second try of what was done
 * already finds its own work. Belongs to its caller, and to the store's thread while an attempt is under way.
 */
final class ReplaceOperation {

    private final TaskRecord changed;
    private final byte[] content;
    private final ZnodeLayout layout;
    private final CacheSynchronizer synchronizer;
    private final TaskCache cache;

    private boolean triedBefore;
    private @Nullable Boolean replaced;

    ReplaceOperation(
            TaskRecord changed, byte[] content, ZnodeLayout layout, CacheSynchronizer keeper, TaskCache mirror) {
        this.changed = changed;
        this.content = content;
        this.layout = layout;
        this.synchronizer = keeper;
        this.cache = mirror;
    }

    /** Null while that is not known. */
    @Nullable
    Boolean replaced() {
        return replaced;
    }

    /** Tries once. Afterwards {@link #replaced} tells, or it is to be tried again when the connection is back. */
    CompletableFuture<Void> attempt() {
        if (!ZnodeLayout.isId(changed.id())) {
            return finish(false);
        }
        TaskRecord known = cache.get(changed.id());
        if (known != null && known.version() == changed.version()) {
            return write();
        }
        // Memory may be behind, or ahead of what the caller knows.
        return synchronizer.fetch(changed.id()).thenCompose(code -> {
            TaskRecord kept = cache.get(changed.id());
            if (MultiResult.isOutcomeUnknown(code)) {
                return CompletableFuture.completedFuture(null);
            }
            return kept != null && kept.version() == changed.version() ? write() : handleConflict(kept);
        });
    }

    private CompletableFuture<Void> write() {
        Op set = Op.setData(layout.task(changed.id()), content, (int) (changed.version() - 1));
        TaskRecord after = changed.withVersion(changed.version() + 1);
        return synchronizer.write(List.of(set), () -> cache.put(after)).thenCompose(this::handleResult);
    }

    private CompletableFuture<Void> handleResult(MultiResult written) {
        if (written.isOk()) {
            return finish(true);
        }
        if (written.isOutcomeUnknown()) {
            triedBefore = true;
            return CompletableFuture.completedFuture(null);
        }
        boolean refused = written.code() == Code.BADVERSION || written.code() == Code.NONODE;
        if (!refused) {
            return CompletableFuture.failedFuture(new StoreUnavailableException(
                    "ZooKeeper refused to change task " + changed + ": " + written.code()
                            + (written.code() == Code.NOAUTH ? "; check ha.zookeeper.auth against the ACLs there" : ""),
                    null));
        }
        // What stands there now is read, so that the caller sees it at once.
        return synchronizer
                .fetch(changed.id())
                .thenCompose(code -> triedBefore && MultiResult.isOutcomeUnknown(code)
                        ? CompletableFuture.completedFuture(null)
                        : handleConflict(cache.get(changed.id())));
    }

    /** The record has another version than the one to be replaced; that may be the work of an attempt before. */
    private CompletableFuture<Void> handleConflict(@Nullable TaskRecord kept) {
        if (!triedBefore || kept == null || kept.version() <= changed.version()) {
            return finish(false);
        }
        return kept.version() == changed.version() + 1
                ? finish(kept.equals(changed.withVersion(kept.version())))
                : failWithUnknownOutcome();
    }

    private CompletableFuture<Void> failWithUnknownOutcome() {
        return CompletableFuture.failedFuture(new StoreUnavailableException(
                "It is not known whether task " + changed
                        + " was changed: the connection to ZooKeeper was lost meanwhile, and others have changed it since."
                        + " Look it up.",
                null));
    }

    private CompletableFuture<Void> finish(boolean result) {
        replaced = result;
        return CompletableFuture.completedFuture(null);
    }
}
