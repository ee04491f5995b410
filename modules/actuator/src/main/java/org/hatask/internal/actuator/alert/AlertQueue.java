package org.hatask.internal.actuator.alert;

import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.hatask.internal.actuator.report.HaReport.Severity;
import org.hatask.internal.actuator.status.Finding;
import org.hatask.internal.actuator.status.Runbook;
import org.hatask.internal.actuator.status.Status;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeState;
import org.hatask.internal.cluster.WorkMarks;

/**
 * Decides which alerts this node sends, by comparing the status with the alerts that the chat has accepted. An alert that was not accepted
 * is thus due again. A node that becomes the first member repeats the open concerns, because their alerts may not have arrived.
 *
 * <p>The thread of {@link AlertSender} owns the state. Times are values of {@link System#nanoTime}.
 */
final class AlertQueue {

    /** How long a concern must last, and how long it must then be absent, so that a flapping concern causes one alert. */
    private static final long PATIENCE = Duration.ofSeconds(30).toNanos();

    private static final long MESSAGE_INTERVAL = Duration.ofSeconds(15).toNanos();

    /** How long a new first member waits before it repeats a concern. A deployment usually stops that node sooner. */
    private static final long REPEAT_DELAY = Duration.ofMinutes(5).toNanos();

    /** The status keeps evidence for an hour, so a concern that has lasted this long may have expired. */
    private static final long EARLIEST_EXPIRY = Duration.ofMinutes(59).toNanos();

    /** How long an absent concern that is not resolved can return without a new alert. */
    private static final long RETENTION = Duration.ofMinutes(30).toNanos();

    /** How many ended concerns are kept while the webhook fails. */
    static final int MAX_ENDS = 1000;

    private static final Comparator<Alert> MOST_URGENT = Comparator.comparing(Alert::ended)
            .thenComparing(alert -> alert.finding().severity(), Comparator.reverseOrder());

    private static final Comparator<Node> OLDEST =
            Comparator.comparing(Node::startedAt).thenComparing(Node::id);

    private enum State {
        /** The concern has not lasted long enough. */
        NEW,
        OPEN,
        /** The concern was open and is not in the status, but may return. */
        ABSENT,
        ENDED
    }

    private static final class Concern {

        final long firstSeenAt;
        Finding finding;
        State state = State.NEW;

        /** When the state began. A higher severity opens a concern anew. */
        long since;

        /** Until when this node relies on the alert of another node. */
        long repeatAt;

        /** The highest severity that the chat has accepted from this node; {@code INFO} before the first alert. */
        Severity sent = Severity.INFO;

        Concern(Finding finding, long now) {
            this.finding = finding;
            this.firstSeenAt = now;
            this.since = now;
        }

        void onPresent(Finding current, long now) {
            boolean isWorse = current.severity().compareTo(finding.severity()) > 0;
            finding = current;
            if (now - firstSeenAt >= PATIENCE && (state != State.OPEN || isWorse)) {
                state = State.OPEN;
                since = now;
                repeatAt = now;
            }
        }

        void onAbsent(Status status, List<Node> members, long now) {
            if (state == State.OPEN || (state == State.ABSENT && mayOmitConcerns(status))) {
                state = State.ABSENT;
                since = now;
            } else if (state == State.ABSENT && now - since >= PATIENCE && isResolved(status, members)) {
                state = State.ENDED;
            }
        }

        /** Returns false if the fault may last, because its evidence has only expired, was lost with a node, or is hidden. */
        private boolean isResolved(Status status, List<Node> members) {
            boolean mayHaveExpired = since - firstSeenAt >= EARLIEST_EXPIRY;
            Optional<Node> member = members.stream()
                    .filter(node -> node.id().equals(finding.node()))
                    .findAny();
            return switch (finding.runbook()) {
                case STORE_WENT_BACK, FAILED_AFTER_COMMIT -> false;
                case LONG_RUN -> finding.cause() != Finding.Cause.OVERDUE;
                case NODE_GONE -> member.isPresent() || !mayHaveExpired;
                case NODE_UNREACHABLE, NODE_SICK -> member.isPresent() || finding.node() == null;
                case MASTER_TASK_FAILING ->
                    !mayHaveExpired && member.filter(this::hasWithdrawnProblem).isPresent();
                case TASK_FAILING ->
                    !mayHaveExpired
                            && WorkMarks.throwingEverywhere(members.stream()
                                            .map(node -> node.marks().work())
                                            .toList())
                                    .stream()
                                    .noneMatch(entry -> entry.task().equals(finding.task()));
                case TASKS_NOT_SCHEDULED -> !members.stream().allMatch(Node::schedulingOff);
                case TASKS_FAILED ->
                    !status.has(other ->
                            other.runbook() == Runbook.KEY_HALTED && Objects.equals(other.task(), finding.task()));
                default -> true;
            };
        }

        /** Tells a success of the task from a restart of the master, and from a hand-over. */
        private boolean hasWithdrawnProblem(Node master) {
            return !master.startedAt().isAfter(Objects.requireNonNull(finding.since()))
                    && !master.marks().masterTasks().containsKey(Objects.requireNonNull(finding.task()));
        }
    }

    private final Map<String, Concern> concernsById = new LinkedHashMap<>();
    private long nextMessageAt;

    AlertQueue(long now) {
        nextMessageAt = now;
    }

    /** Records the status, and returns the alerts of the next message, most urgent first. Returns none if no message is due. */
    List<Alert> update(Status status, Node self, List<Node> members, long now) {
        updateConcerns(status, members, now);
        boolean sendsAll = isFirstMember(self, members) || isOpen(Runbook.COORDINATION_LOST);
        postponeRepeats(sendsAll, now);
        // Forgets the ends that another node sends. A node that has sent a start keeps its end,
        // because a new first member may never have seen the concern.
        concernsById
                .values()
                .removeIf(concern ->
                        concern.state == State.ENDED && concern.sent == Severity.INFO && !isSender(concern, sendsAll));
        dropExcessEnds();
        if (now - nextMessageAt < 0) {
            return List.of();
        }
        return concernsById.values().stream()
                .filter(concern ->
                        concern.state == State.ENDED || (hasNews(concern, now) && isSender(concern, sendsAll)))
                .map(concern -> new Alert(concern.finding, concern.state == State.ENDED))
                .sorted(MOST_URGENT)
                .toList();
    }

    /**
     * Records the result of the message with the alerts of the last {@link #update}. An alert that the message has only counted is not due
     * again, so that hundreds of concerns do not flood the chat.
     */
    void onPosted(List<Alert> alerts, boolean accepted, long now) {
        nextMessageAt = now + MESSAGE_INTERVAL;
        if (!accepted) {
            return;
        }
        for (Alert alert : alerts) {
            String id = alert.finding().id();
            if (alert.ended()) {
                concernsById.remove(id);
            } else {
                Objects.requireNonNull(concernsById.get(id)).sent =
                        alert.finding().severity();
            }
        }
    }

    private void updateConcerns(Status status, List<Node> members, long now) {
        Map<String, Finding> present = new LinkedHashMap<>();
        status.findings().stream()
                .filter(finding -> finding.severity() != Severity.INFO)
                .forEach(finding -> present.putIfAbsent(finding.id(), finding));
        present.forEach((id, finding) -> concernsById
                .computeIfAbsent(id, any -> new Concern(finding, now))
                .onPresent(finding, now));
        concernsById.forEach((id, concern) -> {
            if (!present.containsKey(id)) {
                concern.onAbsent(status, members, now);
            }
        });
        concernsById
                .values()
                .removeIf(concern -> (concern.state == State.NEW && !present.containsKey(concern.finding.id()))
                        || (concern.state == State.ABSENT && now - concern.since >= RETENTION));
    }

    /** Returns whether this node starts, stops or cannot read a store. */
    private static boolean mayOmitConcerns(Status status) {
        return !status.isComplete()
                || status.has(finding -> finding.runbook() == Runbook.COORDINATION_LOST
                        || finding.runbook() == Runbook.DURABLE_STORE_SILENT);
    }

    /** Postpones the alerts that another node has had the time to send, unless that node may have failed. */
    private void postponeRepeats(boolean sendsAll, long now) {
        boolean senderMayHaveFailed = isOpen(Runbook.NODE_GONE) || isOpen(Runbook.COORDINATION_LOST);
        for (Concern concern : concernsById.values()) {
            if (senderMayHaveFailed) {
                concern.repeatAt = now;
            } else if (!isSender(concern, sendsAll) && now - concern.since > MESSAGE_INTERVAL) {
                concern.repeatAt = now + REPEAT_DELAY;
            }
        }
    }

    private void dropExcessEnds() {
        concernsById.values().stream()
                .filter(concern -> concern.state == State.ENDED)
                .skip(MAX_ENDS)
                .toList()
                .forEach(concern -> concernsById.remove(concern.finding.id()));
    }

    private static boolean hasNews(Concern concern, long now) {
        return concern.state == State.OPEN
                && now - concern.repeatAt >= 0
                && concern.finding.severity().compareTo(concern.sent) > 0;
    }

    private static boolean isSender(Concern concern, boolean sendsAll) {
        return sendsAll || !concern.finding.isSameOnAllNodes();
    }

    private boolean isOpen(Runbook runbook) {
        return concernsById.values().stream()
                .anyMatch(concern -> concern.state == State.OPEN && concern.finding.runbook() == runbook);
    }

    /** Returns whether no older member can send for this node. A new node, or one that keeps restarting, thus does not take over. */
    private static boolean isFirstMember(Node self, List<Node> members) {
        return members.stream()
                .filter(member -> !member.isSameProcessAs(self))
                .noneMatch(member -> OLDEST.compare(member, self) < 0 && canSendFor(member, self));
    }

    /** Returns whether the member reports all concerns that this node derives from the stores. */
    private static boolean canSendFor(Node member, Node self) {
        return member.state() != NodeState.DRAINING
                && (member.acceptsTasks() || !self.acceptsTasks())
                && member.hasTaskStore() == self.hasTaskStore()
                && member.schedulingOff() == self.schedulingOff()
                && Objects.equals(member.tasks(), self.tasks());
    }
}
