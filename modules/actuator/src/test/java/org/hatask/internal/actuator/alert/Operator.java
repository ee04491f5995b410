package org.hatask.internal.actuator.alert;

import static org.hatask.internal.dispatch.SimulatedClock.SECOND;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.internal.actuator.report.HaReport.HealthStatus;
import org.hatask.internal.actuator.report.HaReport.Severity;
import org.hatask.internal.actuator.status.Finding;
import org.hatask.internal.actuator.status.Runbook;
import org.hatask.internal.actuator.status.Status;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.definition.TaskDefinition;

/**
 * Records what an operator sees of a {@link SimulatedCluster}: the status of each member, the chat, and where work runs. A subject is the
 * name of a task or the id of a node.
 */
final class Operator {

    /** The concerns that say, without naming a culprit, that some work is in trouble. */
    private static final Set<String> OTHER_ALARMS = Set.of("long-run", "task-not-stopping");

    record Message(long at, List<Alert> alerts, String text) {

        /** Returns the findings of the runbook whose start or end this message reports. */
        Stream<Finding> findings(Runbook runbook, boolean ended) {
            return alerts.stream()
                    .filter(alert -> alert.ended() == ended && alert.finding().runbook() == runbook)
                    .map(Alert::finding);
        }

        boolean isOnlyAbout(Runbook runbook) {
            return alerts.stream().allMatch(alert -> alert.finding().runbook() == runbook);
        }
    }

    record Start(long at, String node, String task) {}

    private record Reading(long at, Set<String> named, Set<String> alarms, boolean hasConcern) {}

    final List<Message> messages = new ArrayList<>();

    /** When the status of any member first named a subject. */
    final Map<String, Long> namedAnywhere = new HashMap<>();

    /** When the statuses of all members first named a subject together. */
    final Map<String, Long> namedEverywhere = new HashMap<>();

    /** When, after it was named everywhere, no status named a subject for the first time. */
    final Map<String, Long> vanished = new HashMap<>();

    /** When any console first showed a node as sick, failing or unfit. */
    final Map<String, Long> marked = new HashMap<>();

    final Set<String> unfit = new TreeSet<>();
    final Set<String> textsOfNamedTasks = new TreeSet<>();

    /** Each time that a concern about a task or a node appeared in the cluster. */
    final List<String> alarms = new ArrayList<>();

    /** When any status was an outage for another reason than a missing master. */
    final List<Long> outages = new ArrayList<>();

    final List<Long> elections = new ArrayList<>();
    final List<Start> starts = new ArrayList<>();
    final Map<String, Integer> failedCalls = new HashMap<>();

    private final SimulatedCluster cluster;
    private final Map<String, Reading> readings = new HashMap<>();

    Operator(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    boolean isStatusDue(SimulatedMember member) {
        Reading last = readings.get(member.id);
        return last == null || cluster.now() - last.at() >= 5 * SECOND;
    }

    boolean seesConcern() {
        for (Reading reading : readings.values()) {
            if (reading.hasConcern()) {
                return true;
            }
        }
        return false;
    }

    void read(SimulatedMember member, Status status) {
        long now = cluster.now();
        Set<String> named = new HashSet<>();
        Set<String> current = new HashSet<>();
        for (Finding finding : status.findings()) {
            Runbook runbook = finding.runbook();
            if (runbook == Runbook.TASK_FAILING && finding.node() == null) {
                named.add(finding.task());
                textsOfNamedTasks.add(finding.text());
            } else if (runbook == Runbook.TASK_FAILING || runbook == Runbook.NODE_SICK) {
                named.add(finding.node() == null ? "many" : finding.node());
            } else if (OTHER_ALARMS.contains(runbook.anchor())) {
                current.add(runbook.anchor());
            }
            if (finding.severity() == Severity.CRITICAL && runbook != Runbook.NO_MASTER) {
                outages.add(now);
            }
        }
        current.addAll(named);
        current.stream()
                .filter(alarm -> readings.values().stream()
                        .noneMatch(reading -> reading.alarms().contains(alarm)))
                .forEach(alarms::add);
        if (status.isComplete()) {
            readings.put(
                    member.id,
                    new Reading(now, named, current, !status.findings().isEmpty()));
        } else {
            forget(member);
        }
        recordNames(named, now);
        for (Node node : member.view().members()) {
            HealthStatus health = member.node.healthOf(node).status();
            if (Set.of(HealthStatus.SICK, HealthStatus.SLOW, HealthStatus.FAILING, HealthStatus.UNFIT)
                    .contains(health)) {
                marked.putIfAbsent(node.id(), now);
            }
            if (node.marks().unfit() != null) {
                unfit.add(node.id());
            }
        }
    }

    private void recordNames(Set<String> named, long now) {
        for (String subject : named) {
            namedAnywhere.putIfAbsent(subject, now);
            if (readings.values().stream().allMatch(reading -> reading.named().contains(subject))) {
                namedEverywhere.putIfAbsent(subject, now);
            }
        }
        for (String subject : namedEverywhere.keySet()) {
            if (!isNamed(subject)) {
                vanished.putIfAbsent(subject, now);
            }
        }
    }

    boolean isNamed(String subject) {
        return readings.values().stream().anyMatch(reading -> reading.named().contains(subject));
    }

    void forget(SimulatedMember member) {
        readings.remove(member.id);
    }

    void receive(String sender, List<Alert> alerts) {
        messages.add(new Message(cluster.now(), alerts, new AlertFormat("shop", false).text(sender, alerts)));
    }

    void onElection() {
        elections.add(cluster.now());
    }

    void onStart(SimulatedMember member, Attempt attempt) {
        starts.add(new Start(cluster.now(), member.id, attempt.task().name()));
    }

    void onFailedCall(TaskDefinition task) {
        failedCalls.merge(task.name(), 1, Integer::sum);
    }

    String chat() {
        return messages.stream()
                .map(message -> message.at() / SECOND + " s: " + message.text().replace("\n\n", " | "))
                .collect(Collectors.joining("\n"));
    }
}
