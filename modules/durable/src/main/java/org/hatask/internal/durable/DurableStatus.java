package org.hatask.internal.durable;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How durable tasks are, as far as a node knows without asking the store.
 *
 * @param outage the store does not answer; null while it does
 * @param paused how many tasks wait of each name that is paused; only names of which some do
 * @param unrunnable tasks that no node can execute, as the master found them; empty on other nodes
 * @param longRuns durable tasks and scheduled runs that take unusually long, on any node
 * @param failures the unresolved failures, by task name
 * @param withoutKey how many open tasks this node has no encryption key for, at least
 */
public record DurableStatus(
        @Nullable TaskStoreOutage outage,
        Map<String, Long> paused,
        List<UnrunnableTasks> unrunnable,
        List<LongRunDetector.LongRun> longRuns,
        List<TaskFailures> failures,
        long withoutKey) {}
