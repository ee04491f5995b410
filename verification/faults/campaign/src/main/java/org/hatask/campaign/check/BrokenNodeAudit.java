package org.hatask.campaign.check;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.hatask.campaign.check.Finding.Rule;

/**
 * Checks the {@code ANY} calls of a period in which a broken node was the only fault. Beside other faults, the broken node may be the
 * only node that a caller can reach.
 *
 * @param sinceNanos the start of the period, which lasts until the end of the history
 */
public record BrokenNodeAudit(long sinceNanos) {

    /** Up to 20 attempts fail until the node is left out. The rest allows for trials. */
    static final int TOLERATED_FAILURES = 30;

    /** Returns whether the broken node's equal share of the calls without retry is well above the tolerated failures. */
    public boolean hasEnoughCalls(List<ProcessLog> processes, int nodes) {
        return calls(processes, "once").size() / nodes >= 2 * TOLERATED_FAILURES;
    }

    public List<Finding> findings(List<ProcessLog> processes) {
        List<Finding> findings = new ArrayList<>();
        for (Event failure : failures(processes, "again")) {
            findings.add(new Finding(
                    Rule.BROKEN_NODE, failure.nanos(), "call " + failure.id() + " failed despite its retry"));
        }
        int failures = failures(processes, "once").size();
        if (failures > TOLERATED_FAILURES) {
            findings.add(new Finding(
                    Rule.BROKEN_NODE, sinceNanos, failures + " calls without retry failed on the broken node"));
        }
        return findings;
    }

    private Set<String> calls(List<ProcessLog> processes, String task) {
        return events(processes, "call", task).stream().map(Event::id).collect(Collectors.toSet());
    }

    private List<Event> failures(List<ProcessLog> processes, String task) {
        Set<String> calls = calls(processes, task);
        return events(processes, "return", "DiskFullException").stream()
                .filter(event -> calls.contains(event.id()))
                .toList();
    }

    private List<Event> events(List<ProcessLog> processes, String kind, String detail) {
        return processes.stream()
                .flatMap(process -> process.events().stream())
                .filter(event -> event.nanos() >= sinceNanos
                        && event.is(kind)
                        && event.fields().get(1).equals(detail))
                .toList();
    }
}
