package org.hatask.internal.durable;

import java.time.Instant;

/**
 * The store of durable tasks does not answer this node.
 *
 * @param since when that was noticed, by this node's clock
 * @param problem why, as far as that is known
 */
public record TaskStoreOutage(Instant since, String problem) {}
