package org.hatask.benchmarks.durable;

import java.time.Duration;
import java.util.Locale;

/**
 * The resources that a {@link Deployment} has used.
 *
 * @param statements the top-level SQL statements, including BEGIN and COMMIT
 * @param commits the transactions and subtransactions that wrote or locked a row
 * @param submitterCpu without the JIT compilers
 * @param workerCpu of all workers, without the JIT compilers
 * @param compilerCpu of the JIT compilers in the submitter and the workers
 * @param allocatedBytes on the heaps of the submitter and the workers
 */
record Usage(
        long walBytes,
        long statements,
        long commits,
        Duration submitterCpu,
        Duration workerCpu,
        Duration databaseCpu,
        Duration compilerCpu,
        long allocatedBytes) {

    Usage minus(Usage before) {
        return new Usage(
                walBytes - before.walBytes,
                statements - before.statements,
                commits - before.commits,
                submitterCpu.minus(before.submitterCpu),
                workerCpu.minus(before.workerCpu),
                databaseCpu.minus(before.databaseCpu),
                compilerCpu.minus(before.compilerCpu),
                allocatedBytes - before.allocatedBytes);
    }

    /** Adds the figures to a table, divided by a number of tasks or of seconds. */
    void addTo(ResultTable table, String subject, double divisor) {
        table.add(subject, "WAL bytes", walBytes / divisor);
        table.add(subject, "statements", statements / divisor);
        table.add(subject, "commits", commits / divisor);
        table.add(subject, "submitter, CPU µs", micros(submitterCpu) / divisor);
        table.add(subject, "workers, CPU µs", micros(workerCpu) / divisor);
        table.add(subject, "database, CPU µs", micros(databaseCpu) / divisor);
        table.add(subject, "JIT compilers, CPU µs", micros(compilerCpu) / divisor);
        table.add(subject, "allocated kB", allocatedBytes / 1e3 / divisor);
    }

    /** Returns the CPU time of the nodes and the database, without the JIT compilers. */
    double cpuMicros() {
        return micros(submitterCpu.plus(workerCpu).plus(databaseCpu));
    }

    String describe(int tasks) {
        return String.format(
                Locale.ROOT,
                "CPU µs for each task: submitter %.0f, workers %.0f, database %.0f, compilers %.0f; %.1f kB",
                micros(submitterCpu) / tasks,
                micros(workerCpu) / tasks,
                micros(databaseCpu) / tasks,
                micros(compilerCpu) / tasks,
                allocatedBytes / 1e3 / tasks);
    }

    /** Linux counts CPU time in ticks of 10 ms, so the difference for an almost idle process can be negative. */
    private static double micros(Duration cpu) {
        return Math.max(0, cpu.toNanos()) / 1e3;
    }
}
