package org.hatask.campaign;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.summarizingLong;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.LongStream;
import org.hatask.campaign.check.Event;
import org.hatask.campaign.check.ProcessLog;

/** The periods in which the attempts of a task, or the instances of the master's journal, have worked, ordered by their start. */
record Activity(List<Period> periods) {

    record Period(long firstNanos, long lastNanos) {}

    /** Collects the events of one kind. Events of one process with equal fields belong to one period. */
    static Activity of(List<ProcessLog> processes, String kind, long sinceNanos) {
        return new Activity(processes.stream()
                .flatMap(process -> process.events().stream()
                        .filter(event -> event.kind().equals(kind) && event.nanos() >= sinceNanos)
                        .collect(groupingBy(Event::fields, summarizingLong(Event::nanos)))
                        .values()
                        .stream())
                .map(times -> new Period(times.getMin(), times.getMax()))
                .sorted(Comparator.comparingLong(Period::firstNanos))
                .toList());
    }

    int starts() {
        return periods.size();
    }

    /** Returns the total time between the periods. */
    Duration idle() {
        return Duration.ofNanos(gaps().filter(gap -> gap > 0).sum());
    }

    /** Returns the total time for which earlier periods continued after the start of a later one. */
    Duration overlap() {
        return Duration.ofNanos(-gaps().filter(gap -> gap < 0).sum());
    }

    private LongStream gaps() {
        LongStream.Builder gaps = LongStream.builder();
        long end = Long.MIN_VALUE;
        for (int i = 1; i < periods.size(); i++) {
            end = Math.max(end, periods.get(i - 1).lastNanos());
            gaps.add(periods.get(i).firstNanos() - end);
        }
        return gaps.build();
    }

    @Override
    public String toString() {
        return "%d restarts, idle %d ms, overlap %d ms"
                .formatted(starts() - 1, idle().toMillis(), overlap().toMillis());
    }
}
