package org.hatask.internal.health;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The health of a node, as observed by this node.
 *
 * @param status the health status
 * @param reason why the node is not up, as a clause without a final period; null while the node is up
 * @param since when the status last changed, by this node's clock
 */
public record NodeCondition(BreakerStatus status, @Nullable String reason, Instant since) {}
