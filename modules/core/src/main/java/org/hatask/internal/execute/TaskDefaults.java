package org.hatask.internal.execute;

import java.time.Duration;

/**
 * What holds for a task that says nothing itself.
 *
 * @param timeout longest time of one attempt of a direct call ({@code ha.dispatch.timeout})
 * @param slowAfter an attempt that takes longer counts as slow ({@code ha.failure-detection.slow-after})
 */
public record TaskDefaults(Duration timeout, Duration slowAfter) {}
