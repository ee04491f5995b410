package org.hatask.campaign.programs.check;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.List;
import java.util.stream.Stream;
import org.hatask.campaign.programs.history.Attempt;
import org.hatask.campaign.programs.history.Heartbeat;
import org.hatask.campaign.programs.history.History;
import org.hatask.campaign.programs.history.Interval;
import org.hatask.campaign.programs.history.NodeProcess;
import org.hatask.campaign.programs.history.Runbooks;
import org.hatask.campaign.programs.history.Sample;
import org.hatask.campaign.programs.scenario.Declaration;

/** Tells which nodes could have started a task at a given time, from their heartbeats, their attempts and the status. */
record Nodes(History history) {

    /** A lease or a hand-over, and the time to notice its end. */
    private static final long RECOVERY = SECONDS.toNanos(20);

    /** Returns whether a ready node that is not broken, and that the status does not name, has a free slot for the task. */
    boolean haveRoom(Declaration task, Sample sample) {
        return history.processes().stream()
                .anyMatch(process -> isHealthyFor(task, process, sample) && hasFreeSlot(task, process, sample.time()));
    }

    private static boolean isHealthyFor(Declaration task, NodeProcess process, Sample sample) {
        boolean isAvoided = sample.concerns()
                .anyMatch(concern -> Runbooks.AVOIDED_NODE.contains(concern.runbook())
                        && process.node().equals(concern.node()));
        return !isAvoided
                && !sample.failingNodes().contains(process.node())
                && process.at(sample.time())
                        .filter(heartbeat -> heartbeat.phase() == Heartbeat.Phase.READY && !heartbeat.broken())
                        .filter(heartbeat -> heartbeat.hasRole(task.role()))
                        .isPresent();
    }

    private boolean hasFreeSlot(Declaration task, NodeProcess process, long time) {
        List<Declaration> running = runningAt(time)
                .filter(attempt -> attempt.process() == process)
                .map(history::declaration)
                .toList();
        long ofName = running.stream().filter(task::equals).count();
        if (task.ownSlots() > 0) {
            return ofName < task.ownSlots();
        }
        long ofOthers = running.stream().filter(other -> other.ownSlots() == 0).count() - ofName;
        // A name gets half of the shared slots that the other names leave free.
        return ofName < (2 * Declaration.DEFAULT_SLOTS - ofOthers + 1) / 2;
    }

    /** Returns whether no process has recently started, ended, stood still or changed its role, and none is about to hand over. */
    boolean wereCalm(long time) {
        Interval recently = new Interval(time - RECOVERY, time);
        Interval around = new Interval(time - RECOVERY, time + RECOVERY);
        return history.processes().stream()
                .allMatch(process -> process.disturbances().stream().noneMatch(recently::overlaps)
                        && process.heartbeats(recently).stream()
                                .allMatch(heartbeat -> heartbeat.phase() == Heartbeat.Phase.READY)
                        && process.heartbeats(around).stream()
                                        .filter(heartbeat -> heartbeat.phase() == Heartbeat.Phase.READY)
                                        .map(Heartbeat::master)
                                        .distinct()
                                        .count()
                                <= 1);
    }

    /** Leaves out the attempts of frozen and disconnected nodes, which other nodes should start again. */
    Stream<Attempt> runningAt(long time) {
        return history.attempts().stream()
                .takeWhile(attempt -> attempt.startedAt() <= time)
                .filter(attempt ->
                        attempt.endedAt() >= time && attempt.process().at(time).isPresent());
    }
}
