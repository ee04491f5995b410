package org.hatask.sample.cluster;

import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.hatask.sample.cluster.Load.Call;

/** Shows how the death of a node affected its own accounts and those of the other nodes. */
final class AccountReport {

    private final String victim;

    /** The last booking of each account before the kill. */
    private final Map<String, Call> before = new TreeMap<>();

    private final Map<String, List<Call>> after = new TreeMap<>();

    /** @param until when the node was restarted; from then on it can receive accounts again */
    AccountReport(Collection<Call> calls, String victim, Instant killed, Instant until) {
        this.victim = victim;
        calls.stream()
                .filter(call -> call.kind() == Load.Kind.BOOK && !call.failed())
                .sorted(Comparator.comparing(Call::end))
                .forEach(call -> {
                    if (call.end().isBefore(killed)) {
                        before.put(call.account(), call);
                    } else if (call.end().isBefore(until)) {
                        after.computeIfAbsent(call.account(), account -> new ArrayList<>())
                                .add(call);
                    }
                });
    }

    private boolean belongedToVictim(String account) {
        return before.get(account).ranOn().equals(victim);
    }

    private List<String> accounts(boolean ofVictim) {
        return before.keySet().stream()
                .filter(account -> belongedToVictim(account) == ofVictim)
                .toList();
    }

    private List<Call> bookings(String account) {
        return after.getOrDefault(account, List.of());
    }

    private Duration longest(boolean ofVictim) {
        return accounts(ofVictim).stream()
                .flatMap(account -> bookings(account).stream())
                .map(Call::duration)
                .max(Comparator.naturalOrder())
                .orElse(Duration.ZERO);
    }

    void print(PrintStream out) {
        out.println();
        out.printf("%-24s %8s %16s%n", "Accounts after the kill", "number", "longest booking");
        print(out, "of " + victim + " (killed)", true);
        print(out, "of the other nodes", false);
    }

    private void print(PrintStream out, String label, boolean ofVictim) {
        out.printf("  %-22s %8d %16s%n", label, accounts(ofVictim).size(), Timeline.seconds(longest(ofVictim)));
    }

    void verify(Verdict verdict) {
        Predicate<String> kept = account -> bookings(account).stream()
                .allMatch(call -> call.ranOn().equals(before.get(account).ranOn())
                        && call.epoch() == before.get(account).epoch());
        List<String> others = accounts(false);
        List<String> moved = others.stream().filter(kept.negate()).toList();
        verdict.check(
                moved.isEmpty(),
                "the accounts of the other nodes kept their master",
                moved.isEmpty() ? others.size() + " of " + before.size() + " accounts" : "moved: " + moved);
    }
}
