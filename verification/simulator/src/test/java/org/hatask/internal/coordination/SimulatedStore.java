package org.hatask.internal.coordination;

import java.util.List;

/** What simulated nodes coordinate by. */
public interface SimulatedStore {

    SimulatedWay way(SimulatedProcess process);

    boolean isUp();

    /**
     * @param empty whether all is lost
     */
    void stop(boolean empty);

    void start();

    // What a stranger does, at once.

    StoreResponse read(List<String> paths);

    List<StoreRecord> below(String parent);

    StoreResponse write(long session, List<StoreWrite> writes);
}
