package org.hatask.campaign.check;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.hatask.campaign.check.Checker.Tolerated;

/** Computes the statistics of a history as rows of a table. */
public final class Figures {

    private Figures() {}

    public record Figure(String name, String value) {}

    public static List<Figure> of(History history, Tolerated tolerated) {
        HistoryIndex index = new HistoryIndex(history);
        HistoryIndex cluster = new HistoryIndex(history.forPartition(""));
        long ofKeys = history.partitions().stream()
                .filter(partition -> !partition.isEmpty())
                .mapToLong(partition -> new HistoryIndex(history.forPartition(partition)).firstActionByEpoch.size())
                .sum();
        List<Figure> figures = new ArrayList<>();
        figures.add(new Figure(
                "processes started", Integer.toString(history.processes().size())));
        figures.add(new Figure("epochs in which a master acted", Integer.toString(cluster.firstActionByEpoch.size())));
        figures.add(new Figure("epochs in which the master of a partition acted", Long.toString(ofKeys)));
        figures.add(new Figure(
                "epochs in which the component worked",
                Long.toString(
                        index.events("journal").map(Event::epoch).distinct().count())));
        figures.add(new Figure("epochs after a crash takeover", Integer.toString(cluster.crashTakeovers.size())));
        for (String task : List.of("write", "write-key", "hold", "once", "once-worker", "again")) {
            figures.add(new Figure("calls of " + task, results(index, task)));
        }
        figures.add(new Figure(
                "runs of schedules", Long.toString(index.events("planned").count())));
        figures.add(new Figure(
                "fenced writes committed", Integer.toString(history.fenced().size())));
        figures.add(new Figure(
                "lines of the unfenced log", Integer.toString(history.unfenced().size())));
        figures.add(new Figure("longest time without a fenced write", longestGap(index)));
        figures.add(new Figure("pauses of processes (> 0.3 s)", freezes(index)));
        figures.add(new Figure(
                "actions of live masters after being deposed (false crash)",
                tolerated.falseCrashActs() + ", latest after " + millis(tolerated.longestFalseCrash())));
        figures.add(new Figure(
                "steps after resuming in a newer epoch, before the interrupt",
                tolerated.wokenSteps() + ", latest after " + millis(tolerated.longestWoken())));
        figures.add(new Figure(
                "unfenced lines paused between check and write", Integer.toString(tolerated.pausedAppends())));
        Duration health = history.recoveryTime();
        figures.add(new Figure("full health after the last fault", health == null ? "never" : millis(health)));
        return figures;
    }

    private static String results(HistoryIndex index, String task) {
        Map<String, Long> counts = index.taskByCall.entrySet().stream()
                .filter(call -> call.getValue().equals(task))
                .collect(Collectors.groupingBy(
                        call -> index.resultByCall.getOrDefault(call.getKey(), "caller exited first"),
                        TreeMap::new,
                        Collectors.counting()));
        long all = counts.values().stream().mapToLong(Long::longValue).sum();
        return all + ": "
                + counts.entrySet().stream()
                        .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                        .map(result -> result.getKey() + " " + result.getValue())
                        .collect(Collectors.joining(", "));
    }

    private static String longestGap(HistoryIndex index) {
        List<Event> written = index.events("written")
                .sorted(Comparator.comparingLong(Event::nanos))
                .toList();
        long longest = 0;
        String where = "";
        for (int i = 1; i < written.size(); i++) {
            long gap = written.get(i).nanos() - written.get(i - 1).nanos();
            if (gap > longest) {
                longest = gap;
                where = ", after " + written.get(i - 1).id();
            }
        }
        return millis(Duration.ofNanos(longest)) + where;
    }

    private static String freezes(HistoryIndex index) {
        List<Freeze> all =
                index.freezesByProcess.values().stream().flatMap(List::stream).toList();
        long longest = all.stream().mapToLong(Freeze::nanos).max().orElse(0);
        return all.size() + ", longest " + millis(Duration.ofNanos(longest));
    }

    private static String millis(Duration duration) {
        return String.format(Locale.ROOT, "%,d ms", duration.toMillis());
    }
}
