package org.hatask.campaign.programs.history;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Holds the statuses and the unfinished tasks of one moment. The next sample starts a second after this one has ended, so a slow machine gives fewer samples.
 *
 * @param time the start of the requests
 * @param unfinished the tasks that have neither succeeded nor been cancelled
 * @param statuses by node, of those nodes that have responded
 * @param failingNodes the nodes with the mark {@code FAILING}, which is no concern of the status
 */
public record Sample(
        long time, long endedAt, List<StoredTask> unfinished, Map<String, Status> statuses, Set<String> failingNodes) {

    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Status(String level, List<Concern> concerns) {}

    @JsonIgnoreProperties(ignoreUnknown = true)
    public record Concern(String runbook, @Nullable String node, String text) {

        /** Returns whether the node is unfit or keeps failing a task. The runbook also has other causes. */
        public boolean isMark() {
            return runbook.equals("node-sick") && (text.startsWith("is UNFIT") || text.startsWith("fails work"));
        }

        /** Returns whether no program and no fault gives a reason for this concern. No program requires a label. */
        public boolean isWithoutCause() {
            return Runbooks.WITHOUT_CAUSE.contains(runbook)
                    || (runbook.equals("no-node-for-tasks") && text.startsWith("No available node has"));
        }
    }

    public Stream<Concern> concerns() {
        return statuses.values().stream().flatMap(status -> status.concerns().stream());
    }

    /** Returns whether any node reports a concern with one of these runbooks. */
    public boolean reports(Set<String> runbooks) {
        return concerns().anyMatch(concern -> runbooks.contains(concern.runbook()));
    }

    /** Returns whether all work has ended, and all these nodes say OK. */
    public boolean isQuiet(List<String> nodes) {
        return unfinished.isEmpty()
                && hasStatusOf(nodes)
                && statuses.values().stream().allMatch(status -> status.level().equals("OK"));
    }

    public boolean hasStatusOf(List<String> nodes) {
        return statuses.keySet().containsAll(nodes);
    }
}
