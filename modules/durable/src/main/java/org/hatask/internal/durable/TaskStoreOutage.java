package org.hatask.internal.durable;

import java.time.Instant;

/**
 * A period in which the task store does not respond to this node.
 *
 * @param since when the outage was detected, by this node's clock
 * @param problem the most recent error message
 */
public record TaskStoreOutage(Instant since, String problem) {}
