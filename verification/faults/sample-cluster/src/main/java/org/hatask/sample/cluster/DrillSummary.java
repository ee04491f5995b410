package org.hatask.sample.cluster;

import java.io.PrintStream;
import java.time.Duration;

/**
 * Prints the end of the drill's output: a few sentences if all checks have passed, and otherwise the failed checks.
 *
 * @param allChecks whether to print the statistics and the passed checks too
 */
record DrillSummary(PrintStream out, boolean allChecks) {

    void print(Drill.Result result, Verdict verdict, Duration elapsed) {
        if (allChecks) {
            out.print(result.statistics());
        }
        printChecks(verdict);
        out.println();
        if (!verdict.passed()) {
            out.println("FAILED: " + verdict.failures().size() + " of " + verdict.size() + " checks.");
            return;
        }
        out.println("PASSED: all " + verdict.size() + " checks, in " + elapsed.toSeconds() + " s."
                + (allChecks ? "" : " The option --all-checks lists them."));
        result.summary().forEach(sentence -> out.println("- " + sentence));
    }

    /** Prints the end of a drill that could not continue. */
    void printAbort(String reason, Verdict verdict) {
        printChecks(verdict);
        out.println();
        out.println("FAILED: " + reason);
    }

    private void printChecks(Verdict verdict) {
        if (allChecks) {
            out.println();
            verdict.printAll(out);
        } else {
            verdict.printFailures(out);
        }
    }
}
