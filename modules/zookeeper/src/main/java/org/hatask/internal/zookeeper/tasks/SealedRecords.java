package org.hatask.internal.zookeeper.tasks;

import java.util.List;
import java.util.Optional;
import org.hatask.internal.durable.Sealer;
import org.hatask.internal.durable.TaskJson;
import org.hatask.internal.durable.model.TaskRecord;

/**
 * Converts task records to and from the content of znodes: JSON that is <em>sealed</em>, that is, encrypted and
 * authenticated together with the task id, so that it is not valid for another task. An attacker who can write to
 * ZooKeeper but has no encryption key of the cluster can delete a record or restore an earlier state, but cannot submit
 * a task. Thread-safe.
 */
final class SealedRecords {

    private final Sealer sealer;

    /**
     * Creates a converter for one cluster.
     *
     * @param clusterKeys the first key encrypts, and every key decrypts
     * @param root the root path of the cluster
     */
    SealedRecords(List<byte[]> clusterKeys, String root) {
        sealer = new Sealer(clusterKeys, root);
    }

    byte[] write(TaskRecord task) {
        return seal(task.id(), TaskJson.write(task));
    }

    byte[] seal(String id, byte[] json) {
        return sealer.seal(id, json);
    }

    /** Returns empty unless the record was written for this id with a key of the cluster. */
    Optional<TaskRecord> read(String id, byte[] sealed, long version) {
        return sealer.keyIds().stream()
                .flatMap(keyId -> sealer.open(keyId, id, sealed).stream())
                .findFirst()
                .flatMap(json -> TaskJson.read(json, version));
    }
}
