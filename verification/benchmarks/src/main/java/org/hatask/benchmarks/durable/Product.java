package org.hatask.benchmarks.durable;

import java.time.Duration;
import java.util.List;
import java.util.Locale;

/** The measured libraries, in the order of the result tables. */
enum Product {
    HA_TASK("HA Task", Duration.ofMillis(500), 5000),
    DB_SCHEDULER("db-scheduler", DbScheduler.POLL_INTERVAL, 5000),
    /** The same as {@link #HA_TASK}, so the ratio of the two shows how much of any other ratio may be chance. */
    CONTROL("HA Task again", Duration.ofMillis(500), 5000),
    BARE("bare queue", BareQueue.POLL_INTERVAL, 5000),
    JOBRUNR("JobRunr", JobRunrJobs.POLL_INTERVAL, 10_000),
    DBOS("DBOS Transact", DbosWorkflows.POLL_INTERVAL, 3000),
    QUARTZ("Quartz", QuartzCluster.POLL_INTERVAL, 1000);

    private final String title;
    private final Duration pollInterval;
    private final int maxBacklog;

    Product(String title, Duration pollInterval, int maxBacklog) {
        this.title = title;
        this.pollInterval = pollInterval;
        this.maxBacklog = maxBacklog;
    }

    String title() {
        return title;
    }

    DurableContender create(Database database, List<Load> loads, Declarations declarations) {
        return switch (this) {
            case HA_TASK, CONTROL -> new HaTaskApplication(loads, declarations);
            case DB_SCHEDULER -> new DbScheduler(database);
            case BARE -> new BareQueue();
            case JOBRUNR -> new JobRunrJobs();
            case DBOS -> new DbosWorkflows();
            case QUARTZ -> new QuartzCluster();
        };
    }

    /** Returns whether the benchmark implements a load for this library. */
    boolean supports(Load load) {
        return switch (load) {
            case PLAIN, IN_TRANSACTION -> true;
            case TRANSACTIONAL, BULK, WRITING -> this == HA_TASK || this == CONTROL || this == DB_SCHEDULER;
            case LIMITED -> this == HA_TASK || this == CONTROL;
        };
    }

    /** Extends the duration of a measurement to three poll intervals. Otherwise the wait for the first poll would dominate the result. */
    long measurementMillis(int seconds) {
        return Math.max(seconds * 1000L, 3 * pollInterval.toMillis());
    }

    /**
     * Returns how many tasks may wait before the submitter pauses. The limit bounds the time that a slow library needs for the rest. The
     * limit is more than the library executes in one poll interval, so that the workers do not run out of tasks.
     */
    int maxBacklog() {
        return maxBacklog;
    }

    /** Returns the name on the command line. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
