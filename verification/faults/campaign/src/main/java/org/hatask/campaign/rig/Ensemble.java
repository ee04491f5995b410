package org.hatask.campaign.rig;

/** Selects the coordination store. */
public enum Ensemble {
    /** Three ZooKeeper servers in separate processes. */
    EXTERNAL,
    /** One PostgreSQL server instead of ZooKeeper. The faults named after ZooKeeper apply to this server. */
    DATABASE
}
