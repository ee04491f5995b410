package org.hatask.internal.durable.watch;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.hatask.internal.durable.model.Chunks;
import org.hatask.internal.durable.model.SampleStore;
import org.hatask.internal.durable.model.SampleStore.Item;
import org.hatask.internal.durable.model.TaskRecord;
import org.hatask.internal.text.OneLine;

/** Tries to read a {@linkplain SampleStore#choose sample} of the stored work. Runs code of the application. */
public record WorkSample(SampleStore store, Reader reader) {

    /** How many tasks are in memory at a time, because their arguments may be large. */
    private static final int CHUNK_SIZE = 20;

    private static final int MAX_PROBLEM_LENGTH = 1000;

    /** Deserializes the values of a task as an attempt would. */
    public interface Reader {

        /** Returns why the task is unreadable; empty if it is readable. */
        Optional<String> findProblem(TaskRecord task);
    }

    /** Returns the problems of at most one task and one schedule of each name. */
    public Map<Item, String> take(Predicate<String> names) {
        return read(store.choose(names));
    }

    /** Works like {@link #take}, for those of the items that are still stored. */
    Map<Item, String> read(List<Item> items) {
        Map<Item, String> problems = new LinkedHashMap<>();
        Set<Map.Entry<String, SampleStore.Kind>> reported = new HashSet<>();
        Predicate<Item> isReported = item -> reported.contains(Map.entry(item.task(), item.kind()));
        for (List<Item> chunk : Chunks.of(items, CHUNK_SIZE)) {
            store.read(chunk.stream().filter(isReported.negate()).toList()).forEach((item, task) -> {
                if (!isReported.test(item)) {
                    reader.findProblem(task).ifPresent(problem -> {
                        problems.put(item, OneLine.of(problem, MAX_PROBLEM_LENGTH));
                        reported.add(Map.entry(item.task(), item.kind()));
                    });
                }
            });
        }
        return problems;
    }
}
