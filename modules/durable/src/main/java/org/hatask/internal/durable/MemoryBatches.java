package org.hatask.internal.durable;

import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.hatask.BatchState;
import org.hatask.internal.durable.model.BatchChange;
import org.hatask.internal.durable.model.BatchRecord;
import org.hatask.internal.durable.model.TaskQuery.Position;
import org.jspecify.annotations.Nullable;

/** Keeps the batches and chunks of {@link MemoryTaskStore}. The monitor of the store guards all state. */
final class MemoryBatches {

    private static final Comparator<Position> NEWEST_FIRST = TaskIndex.BY_TIME.reversed();

    private final Map<String, BatchRecord> batches = new HashMap<>();
    private final Map<String, String> chunks = new HashMap<>();
    private final NavigableMap<Position, BatchRecord> byCheckTime = new TreeMap<>(TaskIndex.BY_TIME);
    private final Map<BatchState, NavigableMap<Position, BatchRecord>> byState = new EnumMap<>(BatchState.class);
    private final Map<String, Integer> countsByOwnerAndState = new HashMap<>();

    /** Writes the batch and the chunks of a change. Returns false if the version is outdated. */
    boolean replace(BatchChange change) {
        BatchRecord next = change.batch().withVersion(change.batch().version() + 1);
        if (!delete(change.batch()) && (next.version() != 1 || batches.containsKey(next.id()))) {
            return false;
        }
        batches.put(next.id(), next);
        byCheckTime.put(new Position(next.checkAt(), next.id()), next);
        inState(next.state()).put(position(next), next);
        addToCount(next, 1);
        change.chunks().forEach((number, text) -> chunks.put(next.id() + " " + number, text));
        change.deletedChunks().forEach(number -> chunks.remove(next.id() + " " + number));
        return true;
    }

    boolean delete(BatchRecord batch) {
        BatchRecord stored = batches.get(batch.id());
        if (stored == null || stored.version() != batch.version()) {
            return false;
        }
        batches.remove(stored.id());
        byCheckTime.remove(new Position(stored.checkAt(), stored.id()));
        inState(stored.state()).remove(position(stored));
        addToCount(stored, -1);
        return true;
    }

    private void addToCount(BatchRecord batch, int difference) {
        if (batch.owner() != null) {
            countsByOwnerAndState.merge(
                    batch.owner() + " " + batch.state(), difference, (a, b) -> a + b == 0 ? null : a + b);
        }
    }

    private NavigableMap<Position, BatchRecord> inState(BatchState state) {
        return byState.computeIfAbsent(state, any -> new TreeMap<>(NEWEST_FIRST));
    }

    private static Position position(BatchRecord batch) {
        return new Position(batch.createdAt(), batch.id());
    }

    List<BatchRecord> find(Collection<String> ids) {
        return ids.stream()
                .distinct()
                .map(batches::get)
                .filter(Objects::nonNull)
                .toList();
    }

    List<BatchRecord> due(Instant until, int atMost) {
        return byCheckTime.values().stream()
                .takeWhile(batch -> !batch.checkAt().isAfter(until))
                .limit(atMost)
                .toList();
    }

    List<BatchRecord> list(Set<BatchState> states, @Nullable Position after, int atMost) {
        return (states.isEmpty() ? Stream.of(BatchState.values()) : states.stream())
                .map(state -> after == null ? inState(state) : inState(state).tailMap(after, false))
                .flatMap(view -> view.values().stream().limit(atMost))
                .sorted(Comparator.comparing(MemoryBatches::position, NEWEST_FIRST))
                .limit(atMost)
                .toList();
    }

    Map<BatchState, Integer> count(String owner) {
        Map<BatchState, Integer> counts = new EnumMap<>(BatchState.class);
        for (BatchState state : BatchState.values()) {
            counts.compute(state, (any, none) -> countsByOwnerAndState.get(owner + " " + state));
        }
        return counts;
    }

    Optional<String> chunk(String batchId, int number) {
        return Optional.ofNullable(chunks.get(batchId + " " + number));
    }
}
