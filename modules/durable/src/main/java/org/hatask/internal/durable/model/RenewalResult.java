package org.hatask.internal.durable.model;

/** Describes what the renewal of a lease has found in the worker's row. */
public enum RenewalResult {
    RENEWED,
    /** The lease is renewed, but the worker has not {@linkplain WorkerStore#confirmClaims confirmed its claims} on this database server. */
    UNCONFIRMED,
    /** The lease is renewed, but the store had lost an earlier renewal. */
    BEHIND,
    /** The store has no row for the worker. */
    MISSING,
    /** The registration was removed, so other workers may have claimed its tasks. */
    ENDED
}
