package org.hatask.internal.cluster;

import java.util.List;
import java.util.Objects;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;

/**
 * The table that says which tasks and nodes are failing. One member publishes it in its {@link WorkReport}. The package {@code diagnosis}
 * of the core computes it, and defines the terms.
 */
public record Diagnosis(List<Account> accounts) {

    public static final Diagnosis NONE = new Diagnosis(List.of());

    /** These limits keep the member record of the publisher small. */
    private static final int MAX_HOW = 200;

    private static final int MAX_NODES = 10;

    /** The result of an account's points. */
    public enum State {
        /** The points have not reached the threshold. */
        SUSPECT,
        /** The points have reached the threshold, and have not returned to zero. */
        FAILING,
        /** The account was failing, and has had no failure for an hour, but no success either. */
        DORMANT,
        /** The points of a failing account have recently returned to zero. */
        RECOVERED
    }

    /**
     * Names an account.
     *
     * @param task the name of the task, or {@link NodeMarks#ALL_TASKS} for the one account of a node that fails all tasks
     * @param node the id of the node; null for the account of the task itself
     * @param incarnation the incarnation of that node, or null
     */
    public record Owner(
            String task, @Nullable String node, @Nullable String incarnation) {

        public Owner {
            Objects.requireNonNull(task);
        }

        public static Owner ofTask(String task) {
            return new Owner(task, null, null);
        }

        public static Owner ofNode(Node node, String task) {
            return new Owner(task, node.id(), node.incarnation());
        }

        public boolean is(Node member) {
            return member.id().equals(node) && member.incarnation().equals(incarnation);
        }
    }

    /**
     * The evidence against a task, or against a node that runs the task.
     *
     * @param points from zero to the threshold
     * @param waitingFailures the failures that are no points yet. Those of a node wait for calls on other nodes, and those of a burst
     *     wait for failed retries
     * @param falling whether the last round with calls has lowered the points
     * @param rounds the rounds since the last failure, or since the recovery. Is not published, so that time alone causes no write
     * @param how how the task has failed last, as a phrase that follows its name
     * @param failedOn the ids of some of the members on which the task has failed
     */
    public record Account(
            Owner owner,
            State state,
            double points,
            double waitingFailures,
            boolean falling,
            int rounds,
            String how,
            List<String> failedOn) {

        public Account {
            Objects.requireNonNull(owner);
            Objects.requireNonNull(state);
            how = OneLine.of(how, MAX_HOW);
            points = points > 0 && Double.isFinite(points) ? points : 0;
            waitingFailures = waitingFailures > 0 && Double.isFinite(waitingFailures) ? waitingFailures : 0;
            failedOn = List.copyOf(failedOn.subList(0, Math.min(failedOn.size(), MAX_NODES)));
        }

        /** Returns whether the account is a concern of the status. */
        public boolean hasConcern() {
            return state == State.FAILING || state == State.DORMANT;
        }

        /** Returns a clause that starts with the task, and says how it fails. */
        public String describe() {
            return (owner.task().equals(NodeMarks.ALL_TASKS) ? "one task after another" : "task " + owner.task()) + " "
                    + how;
        }

        private Account withoutRounds() {
            return new Account(owner, state, points, waitingFailures, falling, 0, how, failedOn);
        }
    }

    public Diagnosis {
        accounts = List.copyOf(accounts);
    }

    /** Returns whether the task itself has points, so that it may be or become a concern. */
    public boolean suspects(String task) {
        return accounts.stream()
                .anyMatch(account -> account.owner().equals(Owner.ofTask(task)) && account.points() > 0);
    }

    /** Returns the table as it is published. */
    public Diagnosis withoutRounds() {
        return new Diagnosis(accounts.stream().map(Account::withoutRounds).toList());
    }
}
