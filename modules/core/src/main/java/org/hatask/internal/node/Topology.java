package org.hatask.internal.node;

import org.hatask.Role;

/** Decides whether the master may be elected, and who executes a role. The property {@code ha.topology} selects the constant. */
public enum Topology {
    /** One elected master, all others workers; a new master is elected automatically. */
    CLUSTER,
    /** One master that the operator chooses, all others workers. */
    MASTER_SLAVE,
    /** An operator chooses one primary, which executes all tasks. The other nodes stand by. */
    PRIMARY_BACKUP;

    /** Returns whether the nodes may elect the master. Otherwise only an operator chooses it. */
    public boolean allowsElection() {
        return this == CLUSTER;
    }

    /** Returns whether the nodes other than the master only stand by, and accept no web traffic. */
    public boolean hasBackups() {
        return this == PRIMARY_BACKUP;
    }

    /**
     * Returns the role of the nodes that execute a task of the declared role. Backups execute only {@code ALL} tasks. A standalone node is
     * always master and has no workers, so it also executes {@code WORKER} tasks.
     */
    public Role executingRole(Role declared, boolean standalone) {
        if (hasBackups() && declared != Role.ALL) {
            return Role.MASTER;
        }
        return standalone && declared == Role.WORKER ? Role.ANY : declared;
    }
}
