package org.hatask.internal.durable.batch;

import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.hatask.internal.durable.model.TaskQuery;
import org.jspecify.annotations.Nullable;

/**
 * Stores batches, and finds their members. Never joins the application's transaction. The rules of the task store for threads and errors
 * apply. Batches for which this node has no encryption key are left out.
 */
public interface BatchStore {

    /** Stores the batch and its writes of tasks atomically, if the stored version is unchanged. Version 0 inserts the batch. */
    boolean write(Batch batch);

    /** Deletes some staged or finished members, or the batch if there are none. */
    void deleteSome(Batch batch, int atMost);

    /** Returns the batches with these ids. A corrupt batch is FAILED and {@linkplain Batch#quarantined quarantined}. */
    List<Batch> find(Collection<String> ids);

    default Optional<Batch> find(String id) {
        return find(List.of(id)).stream().findFirst();
    }

    /** Returns the batches that need a check, the earliest first. */
    List<Batch> due(Instant until, int atMost);

    /** Returns the batches in these states, or in any state for an empty set, the newest first. */
    List<Batch> list(Set<Batch.State> states, TaskQuery.@Nullable Position after, int atMost);

    List<Batch> withProblem(int atMost);

    /** Returns children in the order of their indexes. Each child appears once, even while it finishes. */
    List<Member> children(String batchId, int fromIndex, int atMost);

    Optional<Member> member(String taskId);

    /** Returns as many of the first children as can be loaded together, and at least one if there is any. */
    List<Member> loadable(List<Member> children);

    /**
     * Checks the successes of members, if the store is encrypted.
     *
     * @throws org.hatask.TaskStoreException if this node lacks an encryption key or a row is forged. A forged row is FAILED afterwards
     */
    void authenticate(String batchId, List<Member> members);

    /** Returns whether a child is staged and not provisional. */
    boolean hasCommittedChildren(String batchId);

    /** Returns whether a member that is not provisional is open or has an unresolved failure. */
    boolean hasUnresolvedMembers(String batchId);

    /** Returns whether a child is failed or parked, and was not dismissed. */
    boolean hasUnresolvedFailedChildren(String batchId);

    /** Returns the ids of some inner batches that are unfinished or had an unresolved failure in their last check. */
    List<String> unresolvedInnerBatches(String batchId, int atMost);

    /** Returns the ids of some inner batches of these batches: the {@linkplain #unresolvedInnerBatches unresolved} ones, or the others. */
    List<String> innerBatches(List<String> batchIds, boolean resolved, int atMost);

    default boolean hasUnresolvedInnerBatches(String batchId) {
        return !unresolvedInnerBatches(batchId, 1).isEmpty();
    }

    /** Returns whether another run of this schedule has an unfinished batch. */
    boolean hasUnfinished(String task, String scheduleId, String ownRunId);
}
