package org.hatask.internal.zookeeper.tasks;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.hatask.internal.zookeeper.MultiResult;
import org.hatask.internal.zookeeper.ZooKeeperAccess;
import org.hatask.spi.TaskRecord;

/**
 * Brings new tasks into ZooKeeper, each together with its idempotency key, in transactions of many. A transaction is tried
 * until there is an answer: ids are new, so a second try of what was done already finds its own work. Belongs to its caller.
 */
final class SubmitOperation {

    /** With records of the greatest size that is half of what ZooKeeper takes at once. */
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
            CacheSynchronizer keeper,
            TaskCache mirror,
            ZooKeeperTaskStore.OperationDeadline deadline) {
        this.layout = layout;
        this.records = records;
        this.access = access;
        this.synchronizer = keeper;
        this.cache = mirror;
        this.deadline = deadline;
    }

    /** One transaction, which loses the tasks whose key turns out to be known. */
    private static final class SubmitBatch {

        final List<TaskRecord> tasks;
        boolean triedBefore;

        SubmitBatch(List<TaskRecord> tasks) {
            this.tasks = new ArrayList<>(tasks);
        }
    }

    /**
     * @param tasks no two with the same key
     * @param kept is given what is kept instead of each, by the id of the given one
     */
    void submit(List<TaskRecord> tasks, Map<String, TaskRecord> kept) {
        List<SubmitBatch> open = new ArrayList<>();
        for (int from = 0; from < tasks.size(); from += TASKS_PER_TRANSACTION) {
            open.add(new SubmitBatch(tasks.subList(from, Math.min(tasks.size(), from + TASKS_PER_TRANSACTION))));
        }
        while (!open.isEmpty()) {
            deadline.awaitSynced();
            List<CompletableFuture<MultiResult>> answers =
                    open.stream().map(this::write).toList();
            if (open.size() > 1) {
                deadline.markOutcomeUnknown();
            }
            List<SubmitBatch> again = new ArrayList<>();
            for (int i = 0; i < answers.size(); i++) {
                SubmitBatch part = open.get(i);
                if (!handleResult(part, deadline.get(answers.get(i)), kept)) {
                    again.add(part);
                }
            }
            again.removeIf(part -> part.tasks.isEmpty());
            open = again;
        }
    }

    private CompletableFuture<MultiResult> write(SubmitBatch part) {
        List<TaskRecord> kept =
                part.tasks.stream().map(SubmitOperation::withFirstVersion).toList();
        return synchronizer.write(operations(part), () -> kept.forEach(cache::put));
    }

    private List<Op> operations(SubmitBatch part) {
        List<Op> operations = new ArrayList<>();
        for (TaskRecord task : part.tasks) {
            String key = layout.key(task);
            if (key != null) {
                byte[] id = task.id().getBytes(StandardCharsets.UTF_8);
                operations.add(create(key, id));
            }
            operations.add(create(layout.task(task.id()), records.write(task)));
        }
        return operations;
    }

    private Op create(String path, byte[] content) {
        return Op.create(path, content, access.acl(path), CreateMode.PERSISTENT);
    }

    /** Whether the part is done with. */
    private boolean handleResult(SubmitBatch part, MultiResult written, Map<String, TaskRecord> kept) {
        if (written.isOk()) {
            return finish(part, kept);
        }
        if (written.isOutcomeUnknown()) {
            part.triedBefore = true;
            deadline.markOutcomeUnknown();
            return false;
        }
        if (written.code() == Code.NONODE) {
            synchronizer.repair();
            return false;
        }
        if (written.code() != Code.NODEEXISTS) {
            deadline.requireOk(written.code());
        }
        int failed = written.failedIndex();
        for (TaskRecord task : part.tasks) {
            String key = layout.key(task);
            if (key != null && failed-- == 0) {
                return handleExistingKey(part, task, key, kept);
            }
            if (failed-- == 0) {
                if (part.triedBefore) {
                    return finish(part, kept);
                }
                throw deadline.rejection("Task " + task.task() + " was not recorded: there is a task with its id "
                        + task.id() + " already. Let ids be made anew for every submission.");
            }
        }
        throw new IllegalStateException("ZooKeeper does not say which of " + part.tasks.size() + " tasks exists");
    }

    private boolean handleExistingKey(SubmitBatch part, TaskRecord task, String key, Map<String, TaskRecord> kept) {
        String id = deadline.get(synchronizer.fetchText(key));
        if (task.id().equals(id)) {
            return finish(part, kept);
        }
        if (id == null) {
            return false; // Forgotten in this moment, or the connection is gone.
        }
        TaskRecord first = null;
        if (ZnodeLayout.isId(id)) {
            Code code = deadline.get(synchronizer.fetch(id));
            if (MultiResult.isOutcomeUnknown(code)) {
                return false;
            }
            first = cache.get(id);
        }
        if (first == null) {
            if (cache.isQuarantined(id)) {
                throw deadline.rejection("Task " + task.task()
                        + " was not recorded: its idempotency key was used before, and the record at "
                        + layout.task(id) + " in ZooKeeper cannot be read. Mend or delete it.");
            }
            // Its task was deleted by hand: the key stands for nothing.
            deadline.get(synchronizer.write(List.of(Op.delete(key, 0)), () -> {}));
            return false;
        }
        kept.put(task.id(), first);
        part.tasks.remove(task);
        return part.tasks.isEmpty();
    }

    private static boolean finish(SubmitBatch part, Map<String, TaskRecord> kept) {
        part.tasks.forEach(task -> kept.put(task.id(), withFirstVersion(task)));
        return true;
    }

    /** A node of ZooKeeper begins with version 0, which stands for no node here. */
    private static TaskRecord withFirstVersion(TaskRecord task) {
        return task.withVersion(1);
    }
}
