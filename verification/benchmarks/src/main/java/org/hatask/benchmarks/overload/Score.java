package org.hatask.benchmarks.overload;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * The result of a run. The failures cover the whole run, and the other figures cover the peak.
 *
 * @param ideal the successes of an ideal node
 * @param refused the calls that failed as {@code NOT_RUN}
 * @param timeouts includes the results that came later than the timeout
 * @param unfinished the calls that had no outcome when the run ended
 * @param recoveryMillis the time from the end of the peak to the arrival of the last call that did not succeed, or {@link #NEVER}
 * @param medianMillis the median latency of the successes, without the long calls of {@link Load#MIXED}
 * @param lateStartMillis the delay with which the generator started its calls, as the 99th percentile
 */
record Score(
        long successes,
        long ideal,
        long refused,
        long timeouts,
        long otherFailures,
        long unfinished,
        long recoveryMillis,
        long medianMillis,
        long longestMillis,
        long lateStartMillis) {

    static final long NEVER = -1;

    static final String HEADER = """
            | load | contender | share | successes | ideal | refused | timeouts | other failures | unfinished \
            | recovery, s | median, ms | longest, ms | late start, ms | cost of a call, ms |
            |---|---|""" + "---:|".repeat(12);

    static Score parse(String line) {
        long[] n = Arrays.stream(line.split(" ", -1)).mapToLong(Long::parseLong).toArray();
        return new Score(n[0], n[1], n[2], n[3], n[4], n[5], n[6], n[7], n[8], n[9]);
    }

    String toLine() {
        return LongStream.of(
                        successes,
                        ideal,
                        refused,
                        timeouts,
                        otherFailures,
                        unfinished,
                        recoveryMillis,
                        medianMillis,
                        longestMillis,
                        lateStartMillis)
                .mapToObj(Long::toString)
                .collect(Collectors.joining(" "));
    }

    double share() {
        return (double) successes / ideal;
    }

    String toRow(Load load, String contender, long costNanos) {
        String recovery = recoveryMillis == NEVER
                ? "over " + load.timeAfterPeak() / Load.SECOND
                : String.format(Locale.ROOT, "%.1f", recoveryMillis / 1e3);
        return String.format(
                Locale.ROOT,
                "| %s | %s | %.2f | %d | %d | %d | %d | %d | %d | %s | %d | %d | %d | %.2f |",
                load.title(),
                contender,
                share(),
                successes,
                ideal,
                refused,
                timeouts,
                otherFailures,
                unfinished,
                load.kind == Load.Kind.HEALTHY ? "" : recovery,
                medianMillis,
                longestMillis,
                lateStartMillis,
                costNanos / 1e6);
    }
}
