package org.hatask.sample.cluster;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.hatask.proof.ProofTasks;

/**
 * The runs that the tasks recorded in files, independently of the task store.
 *
 * @param begun how often each task started
 * @param ended how often each task finished
 * @param schedules the runs of each schedule, by planned time
 */
record ProofRuns(
        Map<String, Integer> begun, Map<String, Integer> ended, Map<String, TreeMap<Instant, ScheduledRun>> schedules) {

    /**
     * @param period of the schedule, in seconds
     * @param began the start of the first attempt, in seconds since 1970
     * @param attempts the numbers of the attempts that started
     */
    record ScheduledRun(int period, long began, List<String> attempts) {

        ScheduledRun and(ScheduledRun other) {
            return new ScheduledRun(
                    period,
                    Math.min(began, other.began),
                    Stream.concat(attempts.stream(), other.attempts.stream()).toList());
        }
    }

    static ProofRuns in(Path directory) {
        ProofRuns runs = new ProofRuns(new HashMap<>(), new HashMap<>(), new HashMap<>());
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file :
                    files.filter(path -> path.toString().endsWith(".runs")).toList()) {
                // A node may be writing the last line.
                String text = Files.readString(file);
                text.substring(0, text.lastIndexOf('\n') + 1).lines().forEach(runs::count);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return runs;
    }

    private void count(String line) {
        List<String> words = List.of(line.split(" "));
        if (words.get(1).startsWith(ProofTasks.SCHEDULED)) {
            countScheduled(words);
            return;
        }
        Map<String, Integer> counts = words.get(0).equals("begin") ? begun : ended;
        counts.merge(words.get(1) + " " + words.get(2), 1, Integer::sum);
    }

    private void countScheduled(List<String> words) {
        // The name of the task, the period, the number of the schedule and the planned time.
        String[] name = words.get(1).split("-");
        boolean begins = words.get(0).equals("begin");
        ScheduledRun run = new ScheduledRun(
                Integer.parseInt(name[1]),
                begins ? Long.parseLong(words.get(2)) : Long.MAX_VALUE,
                begins ? List.of(words.get(4)) : List.of());
        schedules
                .computeIfAbsent(name[2], task -> new TreeMap<>())
                .merge(Instant.ofEpochSecond(Long.parseLong(name[3])), run, ScheduledRun::and);
    }

    int begun(String task, int number) {
        return begun.getOrDefault(task + " " + number, 0);
    }

    int ended(String task, int number) {
        return ended.getOrDefault(task + " " + number, 0);
    }
}
