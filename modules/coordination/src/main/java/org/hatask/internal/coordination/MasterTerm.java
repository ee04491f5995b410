package org.hatask.internal.coordination;

/**
 * A mastership that was committed.
 *
 * @param epoch its epoch, the version of the epoch's record
 * @param session the session that owns the record of the master
 * @param conditions what it rests on
 */
record MasterTerm(long epoch, StoreSession session, MastershipConditions conditions) {}
