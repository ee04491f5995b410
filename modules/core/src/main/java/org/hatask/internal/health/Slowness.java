package org.hatask.internal.health;

import java.time.Instant;

/**
 * The finding that a node is slow.
 *
 * @param reason a clause for messages
 * @param since when this node first found it, by this node's clock
 * @param isReported whether the finding has lasted long enough for the status and an event. Until then, it only steers calls
 */
public record Slowness(String reason, Instant since, boolean isReported) {}
