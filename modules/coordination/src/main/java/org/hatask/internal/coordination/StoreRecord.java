package org.hatask.internal.coordination;

import java.time.Instant;

/**
 * A record of the {@link Store}.
 *
 * @param value its content
 * @param version 0 when it was made, and one more with every change of its content
 * @param owner the session it ends with, 0 when it stays
 * @param revision another one for every state of every record
 * @param changedAt by the store's clock
 */
@SuppressWarnings("ArrayRecordComponent")
public record StoreRecord(String path, byte[] value, int version, long owner, long revision, Instant changedAt) {}
