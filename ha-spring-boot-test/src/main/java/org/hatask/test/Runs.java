package org.hatask.test;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import org.hatask.cluster.Node;
import org.hatask.execute.Attempt;
import org.hatask.execute.Outcome;
import org.hatask.execute.TaskDefinition;
import org.hatask.execute.TaskObserver;
import org.jspecify.annotations.Nullable;

/** What was executed where, in the order in which it began. Thread-safe. */
final class Runs {

    private final List<HaTestCluster.Run> all = new CopyOnWriteArrayList<>();

    /** Tasks whose next node dies when the method has returned. */
    private final Set<String> deadly = ConcurrentHashMap.newKeySet();

    /** Completed when an execution begins that a test has called for, by its id. */
    private final Map<String, CompletableFuture<?>> awaited = new ConcurrentHashMap<>();

    /** What the caller on this thread waits for. */
    private final ThreadLocal<@Nullable CompletableFuture<?>> caller = new ThreadLocal<>();

    /** Of all nodes that there ever were. */
    private final Set<String> names = new ConcurrentSkipListSet<>();

    /** A node with hundreds of tasks does not tell their names. */
    private volatile boolean knowsAllNames = true;

    void learn(Node started) {
        Map<String, Integer> tasks = started.tasks();
        if (tasks == null) {
            knowsAllNames = false;
        } else {
            names.addAll(tasks.keySet());
        }
    }

    /** With a wrong name nobody would die and nothing would have run, and the test would pass for that. */
    private void requireKnown(String task) {
        if (knowsAllNames && !names.contains(task)) {
            throw new IllegalArgumentException("There is no task " + task + ", but " + names);
        }
    }

    List<HaTestCluster.Run> of(String task) {
        requireKnown(task);
        return all.stream().filter(run -> run.task().equals(task)).toList();
    }

    void killAfter(String task) {
        requireKnown(task);
        deadly.add(task);
    }

    void verifyKills() {
        if (!deadly.isEmpty()) {
            throw new AssertionError("No node has died, as none has begun " + deadly
                    + " since killAfter: call the task through its bean, and wait for it");
        }
    }

    /** From now on this completes when a task begins that this thread calls. */
    void awaitBegin(CompletableFuture<?> begun) {
        caller.set(begun);
    }

    /** @param kill ends the node */
    TaskObserver observer(String nodeId, Runnable kill) {
        return new TaskObserver() {
            @Override
            public Call called(TaskDefinition task, String taskId) {
                CompletableFuture<?> begun = caller.get();
                if (begun != null) {
                    awaited.put(taskId, begun);
                }
                return Call.NONE;
            }

            @Override
            public TaskObserver.Run begun(Attempt attempt, Origin origin) {
                String task = attempt.task().name();
                boolean last = deadly.remove(task);
                all.add(new HaTestCluster.Run(task, nodeId, attempt.taskId(), attempt.number()));
                CompletableFuture<?> begun = awaited.remove(attempt.taskId());
                if (begun != null) {
                    begun.complete(null);
                }
                return last ? new LastRun(kill) : TaskObserver.Run.NONE;
            }
        };
    }

    private record LastRun(Runnable kill) implements TaskObserver.Run {

        /** Before anybody is answered; and not when the method returns, which may be with a future. */
        @Override
        public void ended(Outcome outcome, long tookNanos) {
            kill.run();
        }
    }
}
