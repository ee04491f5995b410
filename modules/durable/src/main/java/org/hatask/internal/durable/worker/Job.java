package org.hatask.internal.durable.worker;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.hatask.internal.durable.worker.Job.Trait.SCANS;
import static org.hatask.internal.durable.worker.Job.Trait.SLEEPS;
import static org.hatask.internal.durable.worker.JobThread.BATCHES;
import static org.hatask.internal.durable.worker.JobThread.CLAIMS;
import static org.hatask.internal.durable.worker.JobThread.HOUSEKEEPING;
import static org.hatask.internal.durable.worker.JobThread.LEASE;
import static org.hatask.internal.durable.worker.JobThread.POLLS;
import static org.hatask.internal.durable.worker.JobThread.RECOVERY;
import static org.hatask.internal.durable.worker.JobThread.REVIEW;
import static org.hatask.internal.durable.worker.JobThread.SCHEDULES;
import static org.hatask.internal.durable.worker.JobThread.TICK;

import java.time.Duration;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import org.hatask.internal.text.Durations;
import org.jspecify.annotations.Nullable;

/**
 * The table of all background jobs of a node with a task store: name, thread and interval. The interval is the pause between two runs. A
 * job without an interval runs once at its start, and then on request. {@link BackgroundJobs} runs the jobs.
 */
@SuppressWarnings("ImmutableEnumChecker") // The functions have no state, and the sets are unmodifiable.
public enum Job {
    RENEW_THE_LEASE(LEASE, settings -> WorkerLease.tickInterval(settings.lease())),

    CLAIM_DUE_TASKS(CLAIMS, WorkerSettings::pollInterval),
    CLAIM_FURTHER_TASKS(CLAIMS),
    START_WAITING_TASKS(CLAIMS),
    COMPARE_CLAIMS_WITH_THE_STORE(CLAIMS, ofSeconds(1), SCANS),
    FIND_CANCELLED_TASKS(CLAIMS, ofSeconds(1)),
    RECORD_THE_SHUTDOWN(CLAIMS, ofSeconds(1)),

    CHECK_CLAIMED_TASKS(TICK, ofMillis(250)),

    RECOVER_TASKS_OF_LOST_NODES(
            RECOVERY, settings -> Durations.min(settings.lease().dividedBy(5), ofSeconds(3))),

    UPDATE_DECLARED_SCHEDULES(SCHEDULES, ofSeconds(1), SLEEPS),
    SUBMIT_SCHEDULED_RUNS(SCHEDULES, ofSeconds(1), SLEEPS),

    POLL_BATCHES(BATCHES, ofSeconds(1), SLEEPS),
    CHECK_BATCHES(BATCHES),
    CONTINUE_BATCHES(BATCHES),

    POLL_AWAITED_RESULTS(POLLS, ofMillis(100), SLEEPS),
    READ_SIGNALLED_RESULTS(POLLS),
    START_AWAITED_TASKS(POLLS, ofMillis(100), SLEEPS),
    READ_CHANGED_LIMITS(POLLS, ofSeconds(1)),
    COUNT_FAILURES(POLLS, ofSeconds(2), SLEEPS),
    FIND_OLD_TRANSACTIONS(POLLS, ofSeconds(4)),
    // These four jobs report work that nothing does.
    // They never sleep, because their reports must not depend on a wake-up.
    COUNT_BLOCKED_TASKS(POLLS, ofSeconds(10), SCANS),
    FIND_STALLED_SCHEDULES(POLLS, ofSeconds(10)),
    FIND_STUCK_BATCHES(POLLS, ofSeconds(10)),
    FIND_WORKERS_THAT_ARE_NOT_MEMBERS(POLLS, ofSeconds(10)),

    REVIEW_UNREADABLE_TASKS(REVIEW, ofSeconds(1), SCANS, SLEEPS),
    SAMPLE_WAITING_WORK(REVIEW, ofSeconds(5), SCANS),

    SAVE_THE_ACTIVITY(HOUSEKEEPING, ofSeconds(1)),
    EXPIRE_AND_DELETE_OLD_TASKS(HOUSEKEEPING, ofSeconds(5), SCANS),
    CHECK_THE_VERSION_OF_THE_TABLES(HOUSEKEEPING, ofSeconds(10)),
    DETECT_LONG_RUNS(HOUSEKEEPING, ofSeconds(10), SCANS);

    /** The interval of a sleeping job, and the time for which a job stays awake after a reason. */
    public static final Duration SLEEP_INTERVAL = ofSeconds(5);

    /** A reason for a longer pause than the interval. */
    enum Trait {
        /** An old transaction in the database makes the job slow. A {@link ScanBudget} then limits its runs. */
        SCANS,

        /** The job runs only at the {@link Job#SLEEP_INTERVAL} while nothing {@linkplain BackgroundJobs#wake wakes} it. */
        SLEEPS
    }

    final JobThread thread;
    final @Nullable Function<WorkerSettings, Duration> interval;
    final Set<Trait> traits;

    Job(JobThread thread) {
        this(thread, (Function<WorkerSettings, Duration>) null);
    }

    Job(JobThread thread, Duration interval, Trait... traits) {
        this(thread, settings -> interval, traits);
    }

    Job(JobThread thread, @Nullable Function<WorkerSettings, Duration> interval, Trait... traits) {
        this.thread = thread;
        this.interval = interval;
        this.traits = Set.of(traits);
    }

    /** Returns whether the job also runs while this version may not use the tables. Running tasks need these jobs to finish. */
    boolean runsWithoutVersion() {
        return switch (this) {
            case CLAIM_DUE_TASKS, CLAIM_FURTHER_TASKS -> false;
            case CHECK_THE_VERSION_OF_THE_TABLES, POLL_AWAITED_RESULTS, READ_SIGNALLED_RESULTS -> true;
            default -> thread == LEASE || thread == CLAIMS || thread == TICK;
        };
    }

    /** Returns whether a client runs the job. The switch has no default, so that each new job needs a decision. */
    boolean runsInClient() {
        return switch (this) {
            // A client recovers lost tasks, which needs a lease. Its claims find nothing, but they confirm its
            // registration on a new database server. No worker could claim a task without that confirmation.
            case RENEW_THE_LEASE, RECOVER_TASKS_OF_LOST_NODES, CLAIM_DUE_TASKS, CHECK_CLAIMED_TASKS -> true;
            // These jobs serve the client's own submissions. It advances a batch only until the release.
            case POLL_AWAITED_RESULTS, READ_SIGNALLED_RESULTS, CHECK_BATCHES, CONTINUE_BATCHES, POLL_BATCHES -> true;
            // These jobs serve the status.
            case READ_CHANGED_LIMITS,
                    COUNT_FAILURES,
                    FIND_OLD_TRANSACTIONS,
                    COUNT_BLOCKED_TASKS,
                    FIND_STALLED_SCHEDULES,
                    FIND_STUCK_BATCHES,
                    FIND_WORKERS_THAT_ARE_NOT_MEMBERS,
                    SAVE_THE_ACTIVITY,
                    CHECK_THE_VERSION_OF_THE_TABLES -> true;
            // These jobs would fail, end or delete the workers' data by the settings of the client.
            case UPDATE_DECLARED_SCHEDULES, SUBMIT_SCHEDULED_RUNS, EXPIRE_AND_DELETE_OLD_TASKS -> false;
            // These jobs serve only the execution of tasks.
            case CLAIM_FURTHER_TASKS,
                    START_WAITING_TASKS,
                    COMPARE_CLAIMS_WITH_THE_STORE,
                    FIND_CANCELLED_TASKS,
                    RECORD_THE_SHUTDOWN,
                    START_AWAITED_TASKS,
                    REVIEW_UNREADABLE_TASKS,
                    SAMPLE_WAITING_WORK,
                    DETECT_LONG_RUNS -> false;
        };
    }

    /** Returns the name for the log, such as "claim due tasks". */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}
