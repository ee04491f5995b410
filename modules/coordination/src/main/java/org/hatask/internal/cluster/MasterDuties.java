package org.hatask.internal.cluster;

/**
 * The work, other than tasks, that a node starts when it becomes master (promotion) and stops when its mastership ends (demotion), namely
 * the beans of a cold standby. The methods are called by one thread at a time and may block. Calls of {@link #onPromoted} and
 * {@link #onDemoted} alternate.
 */
public interface MasterDuties {

    /** No duties. */
    MasterDuties NONE = new MasterDuties() {
        @Override
        public void onPromoted(long epoch) {}

        @Override
        public void onDemoted(long epoch) {}
    };

    /**
     * Starts the duties. No MASTER task is admitted before this method returns.
     *
     * @throws Exception if this node cannot act as master. The implementation must first stop the duties that have started. The caller then
     *     releases the mastership
     */
    void onPromoted(long epoch) throws Exception;

    /** Stops the duties after a hand-over or a loss of the mastership. All MASTER tasks have finished or were interrupted. */
    void onDemoted(long epoch);
}
