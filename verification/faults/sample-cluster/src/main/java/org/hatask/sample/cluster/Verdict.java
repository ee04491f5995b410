package org.hatask.sample.cluster;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;

/** The results of a list of checks. */
final class Verdict {

    private record Check(boolean passed, String description, String detail) {}

    private final List<Check> checks = new ArrayList<>();

    void check(boolean passed, String description, String detail) {
        checks.add(new Check(passed, description, detail));
    }

    boolean passed() {
        return !checks.isEmpty() && checks.stream().allMatch(Check::passed);
    }

    List<String> failures() {
        return checks.stream()
                .filter(check -> !check.passed)
                .map(check -> check.description + ": " + check.detail)
                .toList();
    }

    int size() {
        return checks.size();
    }

    void printAll(PrintStream out) {
        checks.forEach(check -> print(out, check));
    }

    void printFailures(PrintStream out) {
        checks.stream().filter(check -> !check.passed).forEach(check -> print(out, check));
    }

    private static void print(PrintStream out, Check check) {
        out.printf("  %-6s  %-58s %s%n", check.passed ? "ok" : "FAILED", check.description, check.detail);
    }
}
