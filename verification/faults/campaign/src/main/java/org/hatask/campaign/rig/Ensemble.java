package org.hatask.campaign.rig;

/** Selects the coordination store and where the store runs. */
public enum Ensemble {
    /** Three ZooKeeper servers in separate processes. */
    EXTERNAL,
    /** One ZooKeeper server inside each node's process. Every fault of a node also affects its server. */
    EMBEDDED,
    /** One PostgreSQL server instead of ZooKeeper. The faults named after ZooKeeper apply to this server. */
    DATABASE
}
