package org.hatask.internal.durable;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.hatask.internal.execute.Attempt;
import org.hatask.internal.execute.Shares;
import org.hatask.internal.execute.TaskExecutor;
import org.jspecify.annotations.Nullable;

/**
 * What this node has in hand, in the order in which it took it, and the places in which that is executed. Its monitor guards all of it.
 *
 * <p>A task is in hand until its last change is written or refused. One that this node took again before it heard that the end of the
 * former attempt is written is there twice for a moment.
 */
final class ClaimedTasks {

    /** For each that runs, how many ends may wait to be written: a store that is slow with them holds the starts up, too. */
    private static final int MAX_ENDING = 4;

    private enum Stage {
        /** For a place. */
        WAITING,
        /** It has a place, and is not with the executor yet. */
        STARTING,
        RUNNING,
        /** Its last change is to be written. */
        ENDING,
        /** It was executed here, and the store did not take its end: not in hand any more, but remembered. */
        REFUSED
    }

    private final int concurrency;
    private final Predicate<String> isScheduled;
    private final TaskExecutor executor;
    private final LongSupplier nanoTime;
    private final Shares places;
    private final Map<ClaimedTask, Stage> tasks = new LinkedHashMap<>();

    /** Places by task that became free since that was asked last. */
    private Map<String, Integer> freed = new HashMap<>();

    private boolean closed;

    /** @param concurrency how many of a task have a place while there are no others */
    ClaimedTasks(int concurrency, Predicate<String> isScheduled, TaskExecutor executor, LongSupplier nanoTime) {
        this.isScheduled = isScheduled;
        this.concurrency = concurrency;
        this.executor = executor;
        this.nanoTime = nanoTime;
        this.places = new Shares(concurrency);
    }

    /** Takes it in hand. Returns false when the node stops, so that it has to be given back. */
    synchronized boolean take(ClaimedTask held) {
        tasks.put(held, closed ? Stage.ENDING : Stage.WAITING);
        return !closed;
    }

    /** The next of those that wait for which there is a place, which it has now; null when there is none. */
    @Nullable
    synchronized ClaimedTask next() {
        if (roomForEnds() <= 0) {
            return null;
        }
        Set<String> full = new HashSet<>();
        for (Map.Entry<ClaimedTask, Stage> each : tasks.entrySet()) {
            String task = each.getKey().task().name();
            if (each.getValue() == Stage.WAITING && !full.contains(task)) {
                if (threads(task) > 0 && freeSlots(task) > 0) {
                    places.add(task);
                    each.setValue(Stage.STARTING);
                    return each.getKey();
                }
                full.add(task);
            }
        }
        return null;
    }

    /** The attempt goes to the executor; false when it must not. Whoever closes the hand either finds it begun or is found here. */
    synchronized boolean begin(ClaimedTask held, Attempt attempt) {
        if (!closed) {
            held.begun(attempt);
            tasks.put(held, Stage.RUNNING);
        }
        return !closed;
    }

    /** It has ended, or is not to begin: its place is free for the next one, which does not wait until that is written. */
    synchronized void leavePlace(ClaimedTask held) {
        String task = held.task().name();
        places.giveBack(task);
        freed.merge(task, 1, Integer::sum);
        tasks.put(held, Stage.ENDING);
    }

    /** Those that wait and are such do so no more, and are to be given back. */
    synchronized List<ClaimedTask> stopWaiting(Predicate<ClaimedTask> which) {
        List<ClaimedTask> stopped = in(Stage.WAITING).stream().filter(which).toList();
        stopped.forEach(held -> tasks.put(held, Stage.ENDING));
        return stopped;
    }

    /** Its last change is written, or came to nothing. */
    synchronized void letGo(ClaimedTask held, boolean written) {
        if (written || held.attempt() == null) {
            tasks.remove(held);
        } else {
            tasks.put(held, Stage.REFUSED);
        }
        notifyAll();
    }

    /** From now on takes nothing in hand that would begin. Returns what waits, which is to be given back. */
    synchronized List<ClaimedTask> close() {
        closed = true;
        return stopWaiting(held -> true);
    }

    synchronized void awaitEmpty(Duration atMost) throws InterruptedException {
        long end = nanoTime.getAsLong() + atMost.toNanos();
        while (!all().isEmpty() && end - nanoTime.getAsLong() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, end - nanoTime.getAsLong());
        }
    }

    synchronized List<ClaimedTask> all() {
        return in(Stage.WAITING, Stage.STARTING, Stage.RUNNING, Stage.ENDING);
    }

    /** Those that were executed here and whose end the store did not take. */
    synchronized List<ClaimedTask> refused() {
        return in(Stage.REFUSED);
    }

    private List<ClaimedTask> in(Stage... stages) {
        List<Stage> wanted = List.of(stages);
        List<ClaimedTask> found = new ArrayList<>();
        tasks.forEach((held, stage) -> {
            if (wanted.contains(stage)) {
                found.add(held);
            }
        });
        return found;
    }

    // For whoever takes more

    /** By task, how many more would begin at once, less than none where some wait; empty when the node stops. */
    synchronized Map<String, Integer> places(Collection<String> names) {
        Map<String, Integer> free = new HashMap<>();
        if (!closed) {
            names.forEach(
                    task -> free.put(task, Math.min(freeSlots(task), threads(task)) - count(task, Stage.WAITING)));
        }
        return free;
    }

    /** How many more may end before the store has taken the ends there are. */
    synchronized int roomForEnds() {
        return MAX_ENDING * concurrency - count(null, Stage.ENDING);
    }

    /** Whether it is time to take more of the task. */
    synchronized boolean isLow(String task) {
        return count(task, Stage.WAITING) <= concurrency / 2 && roomForEnds() > 0;
    }

    /** Places by task that became free since this was asked last. */
    synchronized Map<String, Integer> freed() {
        Map<String, Integer> since = freed;
        freed = new HashMap<>();
        return since;
    }

    /** One scheduled run may always start, even if long durable tasks hold all slots. */
    private int freeSlots(String task) {
        int free = places.room(task);
        boolean extra = free <= 0
                && isScheduled.test(task)
                && in(Stage.STARTING, Stage.RUNNING).stream()
                        .noneMatch(held -> held.task().isPlanned());
        return extra ? 1 : free;
    }

    /** How many more of the task the executor would begin. */
    private int threads(String task) {
        return executor.room(task) - count(task, Stage.STARTING);
    }

    /** @param task null for all */
    private int count(@Nullable String task, Stage stage) {
        int count = 0;
        for (Map.Entry<ClaimedTask, Stage> each : tasks.entrySet()) {
            if (each.getValue() == stage
                    && (task == null || task.equals(each.getKey().task().name()))) {
                count++;
            }
        }
        return count;
    }
}
