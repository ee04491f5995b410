package org.hatask.internal.durable.worker;

import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Runs the {@linkplain Job jobs} of this node, and owns their threads. The first run of a job serves all earlier requests. A request is
 * ignored if the thread of its job has stopped. Thread-safe; no method blocks.
 *
 * <p>A job that {@linkplain Job.Trait#SLEEPS sleeps} runs less often on an idle node. It is awake while this node handles tasks, and while
 * its own runs find work or fail. The node that creates work is therefore awake to do that work. If that node dies or leaves, all other
 * nodes wake their jobs. If it freezes, they find the work in their next run, because no job sleeps for ever.
 */
public final class BackgroundJobs {

    /** Jobs that were woken this recently are still awake, so a stream of tasks need not wake them for each task. */
    private static final long MIN_WAKE_GAP_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final Map<JobThread, ScheduledExecutorService> executors = new EnumMap<>(JobThread.class);
    private final Map<Job, JobRunner> runners = new EnumMap<>(Job.class);
    private final boolean isClient;
    private volatile long wokenForTaskNanos = System.nanoTime() - MIN_WAKE_GAP_NANOS;

    /** @param isClient whether to start only the jobs that {@linkplain Job#runsInClient run in a client} */
    public BackgroundJobs(WorkerSettings settings, TaskStoreMonitor storeMonitor, boolean isClient) {
        this.isClient = isClient;
        for (JobThread thread : JobThread.values()) {
            executors.put(thread, thread.newExecutor());
        }
        for (Job job : Job.values()) {
            runners.put(job, new JobRunner(job, settings, executor(job.thread), storeMonitor, System::nanoTime));
        }
    }

    /** Sets the action of a job, and runs it at once if this node {@link #runs} the job. A job with an interval then runs periodically. */
    public void start(Job job, Runnable action) {
        if (runs(job)) {
            runner(job).start(action);
        }
    }

    /** Returns whether this node runs the job. Requests for any other job have no effect. */
    public boolean runs(Job job) {
        return !isClient || job.runsInClient();
    }

    /** Requests an additional run. Requests that arrive before that run starts are merged into one. */
    public void runSoon(Job job) {
        runner(job).runSoon();
    }

    /** Moves the next periodic run of a job, and keeps the job awake. */
    public void runNextAfter(Job job, Duration pause) {
        runner(job).runNextAfter(pause);
    }

    /** Keeps a job awake for the {@link Job#SLEEP_INTERVAL}. If the job was sleeping, it runs at once. */
    public void wake(Job job) {
        runner(job).wake();
    }

    public void wakeAll() {
        runners.values().forEach(JobRunner::wake);
    }

    /** Wakes the jobs to which a task can give work. The declarations of schedules change only with the nodes. */
    public void wakeForTask() {
        long now = System.nanoTime();
        if (now - wokenForTaskNanos < MIN_WAKE_GAP_NANOS) {
            return;
        }
        wokenForTaskNanos = now;
        runners.forEach((job, runner) -> {
            if (job != Job.UPDATE_DECLARED_SCHEDULES) {
                runner.wake();
            }
        });
    }

    /** Runs an action once after a delay. */
    public void schedule(JobThread thread, Runnable action, long delayNanos) {
        executor(thread).schedule(action, delayNanos, TimeUnit.NANOSECONDS);
    }

    /** Returns the executor of a thread, for the actions of a shutdown. */
    public ScheduledExecutorService executor(JobThread thread) {
        return Objects.requireNonNull(executors.get(thread));
    }

    /** Interrupts and stops all other threads. */
    public void stopAllExcept(Set<JobThread> kept) {
        Stream.of(JobThread.values())
                .filter(thread -> !kept.contains(thread))
                .forEach(thread -> executor(thread).shutdownNow());
    }

    private JobRunner runner(Job job) {
        return Objects.requireNonNull(runners.get(job));
    }
}
