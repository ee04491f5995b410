package org.hatask.campaign.check;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Builds a history event by event. Times are in milliseconds. */
final class HistoryBuilder {

    private final Map<String, List<Event>> processes = new TreeMap<>();
    private final List<History.Append> unfenced = new ArrayList<>();
    private final List<History.Row> fenced = new ArrayList<>();
    private final List<History.Refusal> refusals = new ArrayList<>();
    private @Nullable Duration health = Duration.ofMillis(500);

    /** Adds an {@code alive} event every 50 ms. */
    HistoryBuilder alive(String process, long from, long to) {
        for (long millis = from; millis <= to; millis += 50) {
            event(process, millis, "alive");
        }
        return this;
    }

    HistoryBuilder event(String process, long millis, String kind, String... fields) {
        processes
                .computeIfAbsent(process, name -> new ArrayList<>())
                .add(new Event(millis * 1_000_000, kind, List.of(fields)));
        return this;
    }

    HistoryBuilder append(String process, long checkedMillis, String id, long epoch) {
        unfenced.add(new History.Append(checkedMillis * 1_000_000, process, id, epoch, ""));
        return this;
    }

    HistoryBuilder row(String id, long epoch) {
        return row(id, epoch, "");
    }

    HistoryBuilder row(String id, long epoch, String partition) {
        fenced.add(new History.Row(fenced.size() + 1, id, epoch, partition, "n?"));
        return this;
    }

    HistoryBuilder refusal(long from, long to) {
        refusals.add(new History.Refusal(from * 1_000_000, to * 1_000_000));
        return this;
    }

    HistoryBuilder health(@Nullable Duration after) {
        health = after;
        return this;
    }

    Checker.CheckResult verdict() {
        return Checker.check(new History(
                processes.entrySet().stream()
                        .map(process -> new ProcessLog(process.getKey(), process.getValue()))
                        .toList(),
                unfenced,
                fenced,
                refusals,
                Duration.ofSeconds(4),
                0,
                health));
    }

    List<Finding.Rule> violatedRules() {
        return verdict().findings().stream().map(Finding::rule).distinct().toList();
    }
}
