package org.hatask.internal.coordination.election;

import org.hatask.internal.coordination.store.StoreSession;

/**
 * One period in which this node is master of the cluster, from the store's commit of the acquisition to the release or loss.
 *
 * @param epoch the epoch, which is the version of the epoch record
 * @param session the session that owns the master record
 * @param conditions the conditions under which the node stays master
 */
record MasterTerm(long epoch, StoreSession session, MastershipConditions conditions) {}
