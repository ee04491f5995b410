package org.hatask.test;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import org.hatask.internal.attempt.Attempt;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.definition.TaskRegistry;
import org.hatask.internal.supervision.Timeouts;

/**
 * Records the attempts on all nodes in the order in which they start, and implements {@link HaTestCluster#killAfter}. Thread-safe.
 */
final class RunRecorder {

    private final List<HaTestCluster.Run> allRuns = new CopyOnWriteArrayList<>();

    /** The names of the tasks whose next attempt kills its node when it finishes. */
    private final Set<String> killAfterTasks = ConcurrentHashMap.newKeySet();

    /** The started attempts that kill their node. */
    private final List<FatalRun> fatalRuns = new CopyOnWriteArrayList<>();

    /** The futures that complete when a called task starts, by task id. */
    private final Map<String, CompletableFuture<?>> startSignalsByTaskId = new ConcurrentHashMap<>();

    /** The future that completes when a task called by the current thread starts. */
    private final ScopedValue<CompletableFuture<?>> callerStartSignal = ScopedValue.newInstance();

    /** The task names of all nodes that were ever started. */
    private final Set<String> taskNames = new ConcurrentSkipListSet<>();

    void registerTaskNames(TaskRegistry started) {
        started.all().forEach(task -> taskNames.add(task.name()));
    }

    /**
     * Rejects an unknown name. Otherwise a misspelled name would kill no node and match no run, and the test could pass by mistake.
     */
    private void requireKnown(String task) {
        if (!taskNames.contains(task)) {
            throw new IllegalArgumentException("There is no task " + task + ". The tasks are " + taskNames);
        }
    }

    List<HaTestCluster.Run> runsOf(String task) {
        requireKnown(task);
        return allRuns.stream().filter(run -> run.task().equals(task)).toList();
    }

    void killAfter(String task) {
        requireKnown(task);
        killAfterTasks.add(task);
    }

    void verifyKills() {
        if (!killAfterTasks.isEmpty()) {
            throw new AssertionError("No node was killed, because no node has started " + killAfterTasks
                    + " since killAfter(). Call the task through its bean and wait for it.");
        }
        for (FatalRun fatalRun : fatalRuns) {
            if (fatalRun.isNodeAlive()) {
                throw new AssertionError(
                        "Node " + fatalRun.run().node() + " was not killed, because "
                                + fatalRun.run().task()
                                + " has not finished there. Wait for the task, or use kill() to kill the node during the task.");
            }
        }
    }

    /** Runs the work, and completes the future when a task that the work calls is started. */
    void notifyOnStart(CompletableFuture<?> startSignal, Runnable work) {
        ScopedValue.where(callerStartSignal, startSignal).run(work);
    }

    /**
     * Creates the observer of one node.
     *
     * @param process completes when the node has started
     */
    TaskObserver observer(String nodeId, CompletableFuture<NodeProcess> process) {
        return new TaskObserver() {
            @Override
            public CallObserver callStarted(TaskDefinition task, String taskId) {
                if (callerStartSignal.isBound()) {
                    startSignalsByTaskId.put(taskId, callerStartSignal.get());
                }
                return CallObserver.NONE;
            }

            @Override
            public TaskObserver.RunObserver runStarted(Attempt attempt, AttemptOrigin origin) {
                String task = attempt.task().name();
                HaTestCluster.Run run = new HaTestCluster.RunValue(task, nodeId, attempt.taskId(), attempt.number());
                TaskObserver.RunObserver observed =
                        killAfterTasks.remove(task) ? newFatalRun(run, process) : TaskObserver.RunObserver.NONE;
                allRuns.add(run);
                CompletableFuture<?> startSignal = startSignalsByTaskId.remove(attempt.taskId());
                if (startSignal != null) {
                    startSignal.complete(null);
                }
                return observed;
            }
        };
    }

    private FatalRun newFatalRun(HaTestCluster.Run run, CompletableFuture<NodeProcess> process) {
        FatalRun fatalRun = new FatalRun(run, process);
        fatalRuns.add(fatalRun);
        return fatalRun;
    }

    private record FatalRun(HaTestCluster.Run run, CompletableFuture<NodeProcess> process)
            implements TaskObserver.RunObserver {

        boolean isNodeAlive() {
            return process.isDone() && !process.join().isDead();
        }

        /**
         * Kills the node after the attempt has finished, including its future, and before the outcome is reported. If the node is
         * still starting, waits for the startup. The wait is limited, because the startup may itself wait for the task.
         */
        @Override
        public void finished(Outcome outcome, long tookNanos) {
            Timeouts.completeAfter(process.thenAccept(NodeProcess::kill).copy(), null, HaTestCluster.TIMEOUT.toNanos())
                    .join();
        }
    }
}
