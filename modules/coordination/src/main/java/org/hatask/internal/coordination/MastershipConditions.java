package org.hatask.internal.coordination;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Why a node may be master, as conditions that the store checks: so a wrong or late opinion of who is entitled costs time, never
 * safety.
 *
 * @param toAcquire must hold to become master
 * @param toKeep must hold to stay master
 * @param releaseWrites ends it in an orderly hand-over
 * @param candidatePath the record whose end ends the mastership, or null
 */
record MastershipConditions(
        List<StoreWrite> toAcquire,
        List<StoreWrite> toKeep,
        List<StoreWrite> releaseWrites,
        @Nullable String candidatePath) {

    /** The existence of the candidate's own record says it all. */
    static MastershipConditions ofCandidate(String path) {
        List<StoreWrite> exists = List.of(StoreWrite.exists(path));
        return new MastershipConditions(exists, exists, List.of(StoreWrite.delete(path, StoreWrite.ANY_VERSION)), path);
    }
}
