package org.hatask.internal.durable;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hatask.internal.durable.model.TaskRecord;
import org.jspecify.annotations.Nullable;

/**
 * Gives one {@link ControlledClaim} access to a store. The store admits one such claim at a time in the cluster, and applies its writes
 * atomically. Tasks may change meanwhile, but each such change must {@linkplain Lane#isWokenBy wake lanes} after the claim has ended.
 * Keys are {@linkplain Lane#keyOf hashes}. Every collection may be empty.
 *
 * @param <E> the exception of the store
 */
public interface LaneStorage<E extends Exception> {

    /** A task that is RUNNING. */
    record Held(String id, String task, String key) {}

    /**
     * A task that a claim considers.
     *
     * @param inLane whether the task waits in the lane for which it was read
     * @param position the place of the task in the order of its key
     * @param claimable whether the task is due, and the claiming node may execute it
     */
    record Candidate(
            String id,
            long version,
            boolean inLane,
            long dueAt,
            long position,
            @Nullable String predecessor,
            boolean claimable) {}

    /** Selects the tasks with this name and with the key of a lane. */
    record Selection(TaskQueue queue, Lane.Id lane, String task) {}

    /** The last start under a rate, and the time from which that start no longer matters, both in microseconds since 1970. */
    record LastStart(long at, long keepUntil) {}

    List<Held> held() throws E;

    /**
     * Applies pending wake-ups, and wakes lanes that sleep because of limits that have changed.
     *
     * @param fingerprints the current {@link Lane#limits} by the id of the queue
     */
    void wakeLanes(Map<String, Long> fingerprints) throws E;

    /** Returns the first due lanes of each queue with one of these ids. */
    List<Lane> dueLanes(Collection<String> queues, int atMostEach) throws E;

    /** Returns the first tasks of each lane, due or not, by due time and position. */
    List<List<Candidate>> firstTasks(List<Selection> lanes, int atMostEach) throws E;

    /**
     * Returns candidates for the <em>head</em> of each selection, which is the task with the lowest position among those that are open,
     * PARKED, unreadable, or FAILED and unresolved.
     */
    List<List<Candidate>> heads(List<Selection> selections) throws E;

    /** Protects tasks from changes until the claim ends. Returns the ids of those that are unchanged and not locked by others. */
    Set<String> lock(List<Candidate> tasks) throws E;

    /** Claims locked tasks, and returns those that can be read. */
    List<TaskRecord> claim(List<String> ids) throws E;

    /** Returns {@link LastStart#at} of those rates that have one. */
    Map<String, Long> lastStarts(List<String> rates) throws E;

    void saveStarts(Map<String, LastStart> starts) throws E;

    void saveLanes(Collection<Lane> changed, Collection<Lane.Id> empty) throws E;

    /** {@linkplain Lane#woken Wakes} all lanes of these keys. */
    void wakeKeys(Set<String> keys) throws E;
}
