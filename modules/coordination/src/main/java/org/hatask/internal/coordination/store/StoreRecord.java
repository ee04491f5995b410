package org.hatask.internal.coordination.store;

import java.time.Instant;

/**
 * A record in the {@link CoordinationStore}.
 *
 * @param value the content
 * @param version 0 after the creation; increases by one with every change of the content
 * @param owner the id of the session that owns an ephemeral record; 0 for a persistent record
 * @param revision increases across the whole store with every change; unlike the version, also differs after the record was recreated
 * @param changedAt the time of the last write, on the store's clock
 */
@SuppressWarnings("ArrayRecordComponent")
public record StoreRecord(String path, byte[] value, int version, long owner, long revision, Instant changedAt) {}
