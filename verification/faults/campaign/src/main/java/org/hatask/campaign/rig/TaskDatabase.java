package org.hatask.campaign.rig;

/** Selects the database that stores the durable tasks and the ledger. */
public enum TaskDatabase {
    H2,
    POSTGRESQL,
    MARIADB
}
