package org.hatask.internal.actuator;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import org.hatask.Role;
import org.hatask.internal.actuator.HaReport.Concern;
import org.hatask.internal.actuator.HaReport.Severity;
import org.hatask.internal.actuator.HaReport.StatusLevel;
import org.hatask.internal.cluster.MissingLabels;
import org.hatask.internal.link.LinkProblem;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates the cluster status from the view of this node: which tasks can run, and which concerns need an operator's
 * attention. The endpoint, the console, the health indicator and the metrics all show this result. {@link HaReport}
 * defines the terms. Each instance performs one evaluation on one thread.
 */
final class StatusEvaluator {

    private final StatusInput input;
    private final Concerns concerns = new Concerns();

    private StatusEvaluator(StatusInput input) {
        this.input = input;
    }

    static HaReport.ClusterStatus evaluate(StatusInput input, ConcernTimestamps concernTimestamps) {
        return new StatusEvaluator(input).evaluate(concernTimestamps);
    }

    private HaReport.ClusterStatus evaluate(ConcernTimestamps concernTimestamps) {
        NodeConcerns nodes = new NodeConcerns(input, concerns);
        nodes.checkEngine();
        new MasterConcerns(input, concerns).check();
        nodes.checkRoles();
        if (input.durable() != null) {
            new DurableConcerns(input, concerns).check(input.durable());
        }
        nodes.checkNodes();
        if (input.engineFailure() != null) {
            concerns.canRun().replaceAll((category, runnable) -> false); // The view of this node is no longer updated.
        }
        List<Concern> all = concerns.all();
        all.addAll(new ComponentReporter(input).concerns());
        SetupConcerns.addTo(concerns, input);
        LinkConcerns.addTo(all, input.linkProblems());
        all.sort(Comparator.comparing(Concern::severity).reversed());
        Severity highestSeverity = all.isEmpty() ? Severity.INFO : all.get(0).severity();
        StatusLevel level =
                switch (highestSeverity) {
                    case INFO -> StatusLevel.OK;
                    case WARNING -> StatusLevel.DEGRADED;
                    case CRITICAL -> StatusLevel.OUTAGE;
                };
        List<Concern> concernsWithTimes = concernTimestamps.addStartTimes(all, input.now());
        return new HaReport.ClusterStatus(
                level,
                level == StatusLevel.OK ? null : earliest(concernsWithTimes, highestSeverity),
                summary(),
                concerns.canRun(),
                concernsWithTimes);
    }

    private String summary() {
        String runnableCategories = formatCategories(true);
        String blockedCategories = formatCategories(false);
        if (!blockedCategories.isEmpty()) {
            return runnableCategories.isEmpty()
                    ? "No task can run"
                    : blockedCategories + " tasks cannot run, " + runnableCategories + " tasks can";
        }
        if (!input.missingLabels().equals(MissingLabels.NONE)) {
            return "Tasks that require a missing label cannot run";
        }
        String waiting = input.storedRolesWithoutNode().stream().map(Role::name).collect(Collectors.joining(" and "));
        boolean callsFail =
                input.blockedCalls() != null || input.linkProblems().stream().anyMatch(LinkProblem::onlyOwnCalls);
        if (!waiting.isEmpty()) {
            return "Durable or scheduled " + waiting + " tasks wait for a node, other tasks can run"
                    + (callsFail ? ", but some direct calls from this node fail" : "");
        }
        if (concerns.all().stream().anyMatch(Runbook::holdsUpWork)) {
            return "Some work waits or fails, other tasks can run";
        }
        return callsFail
                ? "The cluster can run all tasks, but some direct calls from this node fail"
                : "All tasks can run";
    }

    private String formatCategories(boolean runnable) {
        List<String> names = concerns.canRun().entrySet().stream()
                .filter(category -> category.getValue() == runnable)
                .map(category -> category.getKey().name())
                .toList();
        int last = names.size() - 1;
        return last < 1
                ? String.join("", names)
                : String.join(", ", names.subList(0, last)) + " and " + names.get(last);
    }

    private static @Nullable Instant earliest(List<Concern> concerns, Severity severity) {
        return concerns.stream()
                .filter(concern -> concern.severity() == severity)
                .map(Concern::since)
                .filter(Objects::nonNull)
                .min(Comparator.naturalOrder())
                .orElse(null);
    }
}
