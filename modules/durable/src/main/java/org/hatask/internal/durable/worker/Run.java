package org.hatask.internal.durable.worker;

import java.util.List;

/**
 * Holds the claimed tasks that share one slot and one call of their method. Only a method with {@code bulk} has runs of several
 * <em>members</em>, which are then <em>joined</em>. The executor sees one attempt, which has the id of the first member.
 *
 * <p>Joined members succeed together. After any other outcome they count as interrupted, so that each {@linkplain JoinKey#mayJoin runs
 * alone} under the ordinary rules.
 */
final class Run {

    private final List<ClaimedTask> members;

    /** Guarded by the monitor of {@link ClaimedTasks}. */
    private int unfinished;

    Run(List<ClaimedTask> members) {
        this.members = List.copyOf(members);
        this.unfinished = members.size();
    }

    /** Returns the tasks that have got the slot. Some of them may be finished before the method is called. */
    List<ClaimedTask> members() {
        return members;
    }

    /** Records that a member has finished, and returns whether it was the last one, so that the slot is free. */
    boolean finishMember() {
        return --unfinished == 0;
    }
}
