package org.hatask.integration.durable.bulk;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Records the runs of one test, and lets them misbehave. The node decides which tasks it joins, so a test does not choose its bad item
 * in advance: the <em>joined run</em> is the first run with at least three items, and the <em>bad item</em> is in its middle.
 */
final class Script {

    interface Action {
        void run(List<Integer> items) throws Exception;
    }

    final List<List<Integer>> runs = new CopyOnWriteArrayList<>();
    final List<String> batches = new CopyOnWriteArrayList<>();
    final CompletableFuture<List<Integer>> joined = new CompletableFuture<>();
    final CompletableFuture<Void> olderNodeRuns = new CompletableFuture<>();

    /** Ends the runs that hang. */
    final CompletableFuture<Void> released = new CompletableFuture<>();

    volatile Action inEachRun = _ -> {};
    volatile Action inJoinedRun = _ -> {};
    volatile Action withBadItem = _ -> {};

    void run(List<Integer> items) throws Exception {
        runs.add(List.copyOf(items));
        boolean isJoinedRun = items.size() >= 3 && joined.complete(List.copyOf(items));
        inEachRun.run(items);
        if (isJoinedRun) {
            inJoinedRun.run(items);
        }
        if (joined.isDone() && items.contains(badItem())) {
            withBadItem.run(items);
        }
    }

    int badItem() {
        List<Integer> items = joined.join();
        return items.get(items.size() / 2);
    }

    List<List<Integer>> runsWith(int item) {
        return runs.stream().filter(run -> run.contains(item)).toList();
    }

    void hang() throws Exception {
        released.get();
    }

    void hangAndIgnoreInterrupts() {
        released.join();
    }
}
