package org.hatask.internal.jdbc.coordination;

import java.sql.SQLException;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import org.hatask.internal.coordination.StoreContents;

/**
 * The two data tables, for one cluster and one node. Every method is one statement that commits by itself: so no row is locked while a
 * node thinks, or is stopped in the middle.
 */
interface Tables {

    /**
     * What tells whether anything has changed.
     *
     * @param signedAt the master's last sign of life
     * @param now the database's time
     * @param sessions sum of the ids of all sessions
     * @param expired how many of them have expired
     */
    record VersionProbe(long revision, Instant signedAt, Instant now, long sessions, int expired) {}

    /** Empty when the cluster has no records yet. */
    Optional<VersionProbe> probeVersion() throws SQLException;

    Optional<StoreContents> contents() throws SQLException;

    /** Ids of all sessions. */
    Set<Long> sessions() throws SQLException;

    /** Makes the cluster's row unless it is there. */
    void create(StoreContents first) throws SQLException;

    /** Writes the contents in the place of those with that revision, if the session still stands. */
    boolean replace(long revision, StoreContents next, long session) throws SQLException;

    /** The master gives a sign of life, if the contents still have that revision and the session stands. */
    boolean heartbeat(long revision, long session) throws SQLException;

    /** Begins a session. */
    void open(long session) throws SQLException;

    /** Has the session begin its time anew, if it stands. */
    boolean renew(long session) throws SQLException;

    /** Ends all sessions whose time is over: who was late by a moment, and asked before anybody else, goes on. */
    void expire() throws SQLException;

    void end(long session) throws SQLException;
}
