package org.hatask.test;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.execute.Attempt;
import org.hatask.internal.execute.Outcome;
import org.hatask.internal.execute.TaskDefinition;
import org.hatask.internal.execute.TaskObserver;
import org.jspecify.annotations.Nullable;

/** What was executed where, in the order in which it began. Thread-safe. */
final class RunRecorder {

    private final List<HaTestCluster.Run> all = new CopyOnWriteArrayList<>();

    /** Tasks whose next node dies when the method has returned. */
    private final Set<String> killAfterTasks = ConcurrentHashMap.newKeySet();

    /** What has begun of those. */
    private final List<FatalRun> fatalRuns = new CopyOnWriteArrayList<>();

    /** Completed when an execution begins that a test has called for, by its id. */
    private final Map<String, CompletableFuture<?>> awaited = new ConcurrentHashMap<>();

    /** What the caller on this thread waits for. */
    private final ThreadLocal<@Nullable CompletableFuture<?>> caller = new ThreadLocal<>();

    /** Of all nodes that there ever were. */
    private final Set<String> names = new ConcurrentSkipListSet<>();

    /** A node with hundreds of tasks does not tell their names. */
    private volatile boolean hasAllNames = true;

    void registerTaskNames(Node started) {
        Map<String, Integer> tasks = started.tasks();
        if (tasks == null) {
            hasAllNames = false;
        } else {
            names.addAll(tasks.keySet());
        }
    }

    /** With a wrong name nobody would die and nothing would have run, and the test would pass for that. */
    private void requireKnown(String task) {
        if (hasAllNames && !names.contains(task)) {
            throw new IllegalArgumentException("There is no task " + task + ", but " + names);
        }
    }

    List<HaTestCluster.Run> runsOf(String task) {
        requireKnown(task);
        return all.stream().filter(run -> run.task().equals(task)).toList();
    }

    void killAfter(String task) {
        requireKnown(task);
        killAfterTasks.add(task);
    }

    void verifyKills() {
        if (!killAfterTasks.isEmpty()) {
            throw new AssertionError("No node has died, as none has begun " + killAfterTasks
                    + " since killAfter: call the task through its bean, and wait for it");
        }
        for (FatalRun last : fatalRuns) {
            if (last.nodeRuns()) {
                throw new AssertionError("Node " + last.run().node() + " has not died, as "
                        + last.run().task()
                        + " has not ended there: wait for it, or kill the node in the middle of it");
            }
        }
    }

    /** From now on this completes when a task begins that this thread calls. */
    void notifyOnStart(CompletableFuture<?> begun) {
        caller.set(begun);
    }

    /** @param process completes when the node has started */
    TaskObserver observer(String nodeId, CompletableFuture<NodeProcess> process) {
        return new TaskObserver() {
            @Override
            public CallObserver callStarted(TaskDefinition task, String taskId) {
                CompletableFuture<?> begun = caller.get();
                if (begun != null) {
                    awaited.put(taskId, begun);
                }
                return CallObserver.NONE;
            }

            @Override
            public TaskObserver.RunObserver runStarted(Attempt attempt, AttemptOrigin origin) {
                String task = attempt.task().name();
                HaTestCluster.Run run = new HaTestCluster.Run(task, nodeId, attempt.taskId(), attempt.number());
                TaskObserver.RunObserver observed =
                        killAfterTasks.remove(task) ? newFatalRun(run, process) : TaskObserver.RunObserver.NONE;
                all.add(run);
                CompletableFuture<?> begun = awaited.remove(attempt.taskId());
                if (begun != null) {
                    begun.complete(null);
                }
                return observed;
            }
        };
    }

    private FatalRun newFatalRun(HaTestCluster.Run run, CompletableFuture<NodeProcess> process) {
        FatalRun last = new FatalRun(run, process);
        fatalRuns.add(last);
        return last;
    }

    private record FatalRun(HaTestCluster.Run run, CompletableFuture<NodeProcess> process)
            implements TaskObserver.RunObserver {

        boolean nodeRuns() {
            return process.isDone() && !process.join().isDead();
        }

        /**
         * Before anybody is answered; and not when the method returns, which may be with a future. A task may end while its node still
         * starts. It waits for that, but not for ever: the start may be waiting for the task.
         */
        @Override
        public void finished(Outcome outcome, long tookNanos) {
            process.thenAccept(NodeProcess::kill)
                    .copy()
                    .completeOnTimeout(null, HaTestCluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                    .join();
        }
    }
}
