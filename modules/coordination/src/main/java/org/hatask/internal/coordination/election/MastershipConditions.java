package org.hatask.internal.coordination.election;

import java.util.List;
import org.hatask.internal.coordination.store.StoreWrite;
import org.jspecify.annotations.Nullable;

/**
 * The conditions under which a node may be master, as the election strategy ({@link Candidacy}) sets them. The store checks them in each
 * transaction, so a wrong or stale decision of the election strategy causes a delay but never a second master.
 *
 * @param toAcquire must hold for the node to become master
 * @param toKeep must hold for the node to stay master
 * @param releaseWrites the additional writes of a hand-over
 * @param candidatePath the record whose deletion ends the mastership, or null
 */
record MastershipConditions(
        List<StoreWrite> toAcquire,
        List<StoreWrite> toKeep,
        List<StoreWrite> releaseWrites,
        @Nullable String candidatePath) {

    /** Returns conditions that only require the node's candidate record, its entry in the election, to exist. */
    static MastershipConditions ofCandidate(String path) {
        List<StoreWrite> exists = List.of(StoreWrite.exists(path));
        return new MastershipConditions(exists, exists, List.of(StoreWrite.delete(path, StoreWrite.ANY_VERSION)), path);
    }
}
