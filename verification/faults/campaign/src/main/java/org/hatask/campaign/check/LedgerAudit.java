package org.hatask.campaign.check;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Checks the ledger, whose tasks must each commit exactly once.
 *
 * @param unfinished the state of each task that has not succeeded, by its id
 */
public record LedgerAudit(Map<String, String> unfinished, List<Account> accounts) {

    /** The kind of tasks that post to an account, with the balance after all of them. */
    public enum Kind {
        /** Three independent tasks add 1, 10 and 100. */
        PLAIN(111),
        /** Four tasks of one key each append a digit. */
        ORDERED(1234),
        /** One task adds 1 to each of five digits, with a transaction and a checkpoint for each. */
        PAGED(11_111),
        /** The parent adds 1000, its three children add 111, and the final task adds 10,000 for each child. */
        BATCH(31_111);

        private final long balance;

        Kind(long balance) {
            this.balance = balance;
        }
    }

    /** One row of the ledger. */
    public record Account(String name, Kind kind, long balance) {}

    /** Returns whether there is nothing left to wait for. */
    public boolean isSettled() {
        return unfinished.isEmpty() && accounts.stream().allMatch(account -> account.balance >= account.kind.balance);
    }

    public List<Finding> findings() {
        List<String> problems = new ArrayList<>();
        for (Account account : accounts) {
            if (account.balance != account.kind.balance) {
                problems.add(account.kind + " account " + account.name + " has " + account.balance + " instead of "
                        + account.kind.balance);
            }
        }
        unfinished.forEach((id, state) -> problems.add("task " + id + " is " + state));
        for (Kind kind : Kind.values()) {
            if (accounts.stream().noneMatch(account -> account.kind == kind)) {
                problems.add("no " + kind + " account was opened");
            }
        }
        return problems.stream()
                .map(problem -> new Finding(Finding.Rule.LEDGER, Long.MAX_VALUE, problem))
                .toList();
    }
}
