package org.hatask.campaign.rig;

/** By what the nodes coordinate, and where it is. */
public enum Ensemble {
    /** Three servers, processes of their own. */
    EXTERNAL,
    /** A peer of one quorum in each node's process: whatever happens to a node happens to its peer. */
    EMBEDDED,
    /** No ZooKeeper: a PostgreSQL, which takes the place of one server. */
    DATABASE
}
