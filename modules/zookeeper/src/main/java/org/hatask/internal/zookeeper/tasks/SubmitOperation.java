package org.hatask.internal.zookeeper.tasks;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.zookeeper.MultiResult;
import org.hatask.internal.zookeeper.ZooKeeperAccess;

/**
 * Stores new tasks and their idempotency keys, in batches of one ZooKeeper transaction each. An idempotency key
 * prevents duplicates: if the key's znode exists, the submission returns the earlier task instead of storing a new one.
 * After a lost connection, a transaction is repeated until a response arrives. That is safe, because task ids are new:
 * a repeated transaction detects that its tasks already exist. Used only by the calling thread.
 */
final class SubmitOperation {

    /** With records of the maximum size, a batch is half of ZooKeeper's maximum request size. */
    private static final int TASKS_PER_TRANSACTION = 50;

    private final ZnodeLayout layout;
    private final SealedRecords records;
    private final ZooKeeperAccess access;
    private final CacheSynchronizer synchronizer;
    private final TaskCache cache;
    private final ZooKeeperTaskStore.OperationDeadline deadline;

    SubmitOperation(
            ZnodeLayout layout,
            SealedRecords records,
            ZooKeeperAccess access,
            CacheSynchronizer synchronizer,
            TaskCache cache,
            ZooKeeperTaskStore.OperationDeadline deadline) {
        this.layout = layout;
        this.records = records;
        this.access = access;
        this.synchronizer = synchronizer;
        this.cache = cache;
        this.deadline = deadline;
    }

    /** Holds the tasks of one transaction. A task is removed when its idempotency key turns out to exist. */
    private static final class SubmitBatch {

        final List<TaskRecord> tasks;
        boolean mayHaveBeenApplied;

        SubmitBatch(List<TaskRecord> tasks) {
            this.tasks = new ArrayList<>(tasks);
        }
    }

    /**
     * Stores the tasks.
     *
     * @param tasks the new tasks, with distinct idempotency keys
     * @param stored receives the stored record of each task, by the id of the submitted task
     */
    void submit(List<TaskRecord> tasks, Map<String, TaskRecord> stored) {
        List<SubmitBatch> pending = new ArrayList<>();
        for (int from = 0; from < tasks.size(); from += TASKS_PER_TRANSACTION) {
            pending.add(new SubmitBatch(tasks.subList(from, Math.min(tasks.size(), from + TASKS_PER_TRANSACTION))));
        }
        while (!pending.isEmpty()) {
            deadline.awaitSynced();
            List<CompletableFuture<MultiResult>> responses =
                    pending.stream().map(this::write).toList();
            // The batches are independent: if one fails, the others may still have been stored.
            if (pending.size() > 1) {
                deadline.markOutcomeUnknown();
            }
            List<SubmitBatch> batchesToRepeat = new ArrayList<>();
            for (int i = 0; i < responses.size(); i++) {
                SubmitBatch batch = pending.get(i);
                if (!handleResult(batch, deadline.get(responses.get(i)), stored)) {
                    batchesToRepeat.add(batch);
                }
            }
            batchesToRepeat.removeIf(batch -> batch.tasks.isEmpty());
            pending = batchesToRepeat;
        }
    }

    private CompletableFuture<MultiResult> write(SubmitBatch batch) {
        List<TaskRecord> stored =
                batch.tasks.stream().map(SubmitOperation::withFirstVersion).toList();
        return synchronizer.write(operations(batch), () -> stored.forEach(cache::put));
    }

    private List<Op> operations(SubmitBatch batch) {
        List<Op> operations = new ArrayList<>();
        for (TaskRecord task : batch.tasks) {
            String keyPath = layout.idempotencyKeyPath(task);
            if (keyPath != null) {
                byte[] id = task.id().getBytes(StandardCharsets.UTF_8);
                operations.add(create(keyPath, id));
            }
            operations.add(create(layout.task(task.id()), records.write(task)));
        }
        return operations;
    }

    private Op create(String path, byte[] content) {
        return Op.create(path, content, access.acl(path), CreateMode.PERSISTENT);
    }

    /** Handles the response to one batch. Returns false if the batch must be sent again. */
    private boolean handleResult(SubmitBatch batch, MultiResult written, Map<String, TaskRecord> stored) {
        if (written.isOk()) {
            return finish(batch, stored);
        }
        if (written.isOutcomeUnknown()) {
            batch.mayHaveBeenApplied = true;
            deadline.markOutcomeUnknown();
            return false;
        }
        // A parent znode is missing.
        if (written.code() == Code.NONODE) {
            synchronizer.repair();
            return false;
        }
        if (written.code() != Code.NODEEXISTS) {
            deadline.requireOk(written.code());
        }
        // Find the task of the failed operation by counting down. Each task has one operation for its
        // idempotency key, if there is a key, followed by one operation for its record.
        int operationsToSkip = written.failedIndex();
        for (TaskRecord task : batch.tasks) {
            String keyPath = layout.idempotencyKeyPath(task);
            if (keyPath != null && operationsToSkip-- == 0) {
                return handleExistingKey(batch, task, keyPath, stored);
            }
            if (operationsToSkip-- == 0) {
                if (batch.mayHaveBeenApplied) {
                    return finish(batch, stored);
                }
                throw deadline.rejection("Task " + task.task() + " was not stored, because a task with id " + task.id()
                        + " already exists. Use a new id for every submission.");
            }
        }
        throw new IllegalStateException(
                "ZooKeeper reported NODEEXISTS without identifying one of the " + batch.tasks.size() + " tasks");
    }

    private boolean handleExistingKey(
            SubmitBatch batch, TaskRecord task, String keyPath, Map<String, TaskRecord> stored) {
        String id = deadline.get(synchronizer.fetchText(keyPath));
        // The key points to this task, so an earlier try of this batch was applied.
        if (task.id().equals(id)) {
            return finish(batch, stored);
        }
        if (id == null) {
            return false; // The key was just deleted, or the connection was lost.
        }
        TaskRecord earlierTask = null;
        if (ZnodeLayout.isId(id)) {
            Code code = deadline.get(synchronizer.fetch(id));
            if (MultiResult.isOutcomeUnknown(code)) {
                return false;
            }
            earlierTask = cache.get(id);
        }
        if (earlierTask == null) {
            if (cache.isQuarantined(id)) {
                throw deadline.rejection("Task " + task.task()
                        + " was not stored: its idempotency key was used before, and the record at "
                        + layout.task(id) + " in ZooKeeper cannot be read. Repair or delete that znode.");
            }
            // Read the key again: retention may have removed it with its task, and another node may have reused it.
            if (id.equals(deadline.get(synchronizer.fetchText(keyPath)))) {
                // The key's task was deleted manually, so delete the orphaned key and try again.
                deadline.get(synchronizer.write(List.of(Op.delete(keyPath, 0)), () -> {}));
            }
            return false;
        }
        stored.put(task.id(), earlierTask);
        batch.tasks.remove(task);
        return batch.tasks.isEmpty();
    }

    private static boolean finish(SubmitBatch batch, Map<String, TaskRecord> stored) {
        batch.tasks.forEach(task -> stored.put(task.id(), withFirstVersion(task)));
        return true;
    }

    /** Returns the record with version 1. A record's version is its znode's version plus one, because 0 means "not stored". */
    private static TaskRecord withFirstVersion(TaskRecord task) {
        return task.withVersion(1);
    }
}
