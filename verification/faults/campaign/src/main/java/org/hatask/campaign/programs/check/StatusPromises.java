package org.hatask.campaign.programs.check;

import static java.util.concurrent.TimeUnit.SECONDS;

import java.util.List;
import java.util.Optional;
import org.hatask.campaign.programs.history.Event.Kind;
import org.hatask.campaign.programs.history.History;
import org.hatask.campaign.programs.history.Interval;
import org.hatask.campaign.programs.history.Runbooks;
import org.hatask.campaign.programs.history.Sample;

/** Checks that the status reports a standstill, and nothing that has not happened. */
record StatusPromises(History history, List<Wait> waits, List<Violation> violations) {

    private static final int SAMPLES_IN_A_MINUTE = 60;

    /** The status reports a task that has been due for 30 s. The samples may show only a part of that wait. */
    private static final long SHORTEST_STANDSTILL = SECONDS.toNanos(15);

    void check() {
        waits.forEach(this::aStandstillAppearsWithinAMinute);
        List<Sample> samples = history.recording().samples();
        samples.stream()
                .filter(sample -> sample.reports(Runbooks.STANDSTILL))
                .findFirst()
                .ifPresent(this::onlyAStandstillIsReportedAsOne);
        samples.stream()
                .filter(sample -> sample.concerns().anyMatch(Sample.Concern::isWithoutCause))
                .findFirst()
                .ifPresent(sample -> add("The status reports only what has happened.", sample));
        samples.stream()
                .filter(sample -> sample.hasStatusOf(history.scenario().nodes()))
                .reduce((earlier, later) -> later)
                .ifPresent(this::theStatusIsOkAtTheEnd);
    }

    /** A rate limit delays the report. An ordered task is reliably reported only while claims fail. */
    private void aStandstillAppearsWithinAMinute(Wait wait) {
        boolean hasRate = wait.declaration()
                .limit()
                .filter(limit -> limit.startsPerSecond() > 0)
                .isPresent();
        List<Sample> samples = wait.besideRoom().stream()
                .filter(sample -> sample.hasStatusOf(history.scenario().nodes()))
                .toList();
        if (!hasRate
                && !wait.declaration().isOrdered()
                && samples.size() > SAMPLES_IN_A_MINUTE
                && samples.stream()
                        .limit(SAMPLES_IN_A_MINUTE)
                        .noneMatch(sample -> sample.reports(Runbooks.STANDSTILL))) {
            violations.add(Violation.of(
                    "Due work that nothing starts appears in the status within a minute.",
                    "The status says " + samples.get(SAMPLES_IN_A_MINUTE).statuses() + ".",
                    wait.task().id(),
                    samples.get(SAMPLES_IN_A_MINUTE).time()));
        }
    }

    /** Judges only a report in a cluster that has had no outage, no block and no restart in the last minute. */
    private void onlyAStandstillIsReportedAsOne(Sample report) {
        Interval lastMinute = new Interval(report.time() - SECONDS.toNanos(60), report.time());
        boolean hasCause = history.wasBlocked(report.time())
                || history.processes().stream()
                        .flatMap(process -> process.disturbances().stream())
                        .anyMatch(lastMinute::overlaps)
                || waits.stream()
                        .map(Wait::besideRoom)
                        .anyMatch(samples -> !samples.isEmpty()
                                && samples.get(samples.size() - 1).time()
                                                - samples.get(0).time()
                                        > SHORTEST_STANDSTILL);
        if (!hasCause) {
            add("A backlog that drains, full slots, a limit and a delay are no standstill.", report);
        }
    }

    /** If work is left, the status is right not to be OK, and another promise is broken. */
    private void theStatusIsOkAtTheEnd(Sample last) {
        boolean isExplained =
                last.concerns().findAny().isPresent() && last.concerns().allMatch(this::awaitsSuccesses);
        if (last.unfinished().isEmpty() && !last.isQuiet(history.scenario().nodes()) && !isExplained) {
            add("The status is OK when all faults and all work have ended.", last);
        }
    }

    /** Without further tasks, the report of a failing task or node can last for an hour, and five minutes after a success. */
    private boolean awaitsSuccesses(Sample.Concern concern) {
        boolean isAboutTask = concern.runbook().equals("task-failing");
        return (isAboutTask || concern.isMark())
                && history.attempts().stream()
                        .filter(attempt -> isAboutTask || attempt.node().equals(concern.node()))
                        .anyMatch(attempt -> !attempt.endedWith(Kind.RETURNED));
    }

    private void add(String promise, Sample sample) {
        violations.add(
                new Violation(promise, "The status says " + sample.statuses() + ".", Optional.empty(), sample.time()));
    }
}
