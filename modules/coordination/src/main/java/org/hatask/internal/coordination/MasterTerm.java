package org.hatask.internal.coordination;

/**
 * A mastership that the store has committed.
 *
 * @param epoch the epoch, which is the version of the epoch record
 * @param session the session that owns the master record
 * @param conditions the conditions under which the node stays master
 */
record MasterTerm(long epoch, StoreSession session, MastershipConditions conditions) {}
