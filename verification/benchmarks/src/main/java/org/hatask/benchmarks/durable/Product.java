package org.hatask.benchmarks.durable;

import java.time.Duration;
import java.util.Arrays;
import java.util.function.Supplier;

/** The measured libraries with their option names, in the order of the result tables. */
enum Product {
    HA_TASK("ha-task", "HA Task", HaTaskApplication::plain, Duration.ofMillis(500), 10_000),
    TRANSACTIONAL(
            "transactional",
            "HA Task, @Transactional",
            HaTaskApplication::transactional,
            Duration.ofMillis(500),
            10_000),
    APPLIED("applied", "HA Task, applied table", HaTaskApplication::withAppliedTable, Duration.ofMillis(500), 10_000),
    DB_SCHEDULER("db-scheduler", "db-scheduler", DbScheduler::new, DbScheduler.POLL_INTERVAL, 10_000),
    JOBRUNR("jobrunr", "JobRunr", JobRunrJobs::new, JobRunrJobs.POLL_INTERVAL, 10_000),
    DBOS("dbos", "DBOS Transact", DbosWorkflows::new, DbosWorkflows.POLL_INTERVAL, 3000),
    QUARTZ("quartz", "Quartz", QuartzCluster::new, QuartzCluster.POLL_INTERVAL, 1000);

    private final String option;
    private final String title;
    private final Supplier<DurableContender> factory;
    private final Duration pollInterval;
    private final int maxBacklog;

    Product(String option, String title, Supplier<DurableContender> factory, Duration pollInterval, int maxBacklog) {
        this.option = option;
        this.title = title;
        this.factory = factory;
        this.pollInterval = pollInterval;
        this.maxBacklog = maxBacklog;
    }

    static Product of(String option) {
        return Arrays.stream(values())
                .filter(product -> product.option.equals(option))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("--only must be a selection from "
                        + Arrays.stream(values()).map(Product::option).toList() + "."));
    }

    String option() {
        return option;
    }

    String title() {
        return title;
    }

    DurableContender create() {
        return factory.get();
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
}
