package org.hatask.internal.diagnosis;

import static org.hatask.internal.cluster.NodeMarks.ALL_TASKS;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import org.hatask.internal.cluster.Diagnosis;
import org.hatask.internal.cluster.Diagnosis.Account;
import org.hatask.internal.cluster.Diagnosis.Owner;
import org.hatask.internal.cluster.Diagnosis.State;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.WorkReport.Counts;
import org.jspecify.annotations.Nullable;

/**
 * Derives the next table from the last table and the counts of one round. A failure adds a point, and a success takes two away. A node
 * gets points only while the task works elsewhere. This is a cumulative sum, as in Page's CUSUM test: the points rise only while over two
 * thirds of the calls fail, and a burst cannot add many.
 *
 * <p>An instance serves one call of {@link #next}.
 */
final class DiagnosisRules {

    static final Duration ROUND = Duration.ofSeconds(10);

    static final int POINTS_PER_SUCCESS = 2;

    private static final int CALLS_PER_ROUND = 3;
    private static final int TASK_THRESHOLD = 20;
    private static final int NODE_THRESHOLD = 12;

    /** Points that have begun to fall are dropped after so many rounds without a failure, because a rare task has few successes. */
    private static final long QUIET_ROUNDS = Duration.ofMinutes(5).dividedBy(ROUND);

    /** A recovered account stays in the table so long, and holds back the end of its alert, in case the fault returns. */
    private static final long RECOVERED_ROUNDS = Duration.ofMinutes(5).dividedBy(ROUND);

    private static final long ROUNDS_UNTIL_DORMANT = Duration.ofHours(1).dividedBy(ROUND);

    /** Keeps the member record small. */
    private static final int MAX_ACCOUNTS = 200;

    /** The calls of one round that count for one account. */
    private static final class Evidence {

        double successes;
        double failures;
        double waitingFailures;

        /** Null unless an attempt has failed. */
        @Nullable
        String how;

        final Set<String> failedOn = new TreeSet<>();
    }

    private final List<Node> members;
    private final Map<Owner, Account> accounts = new LinkedHashMap<>();
    private final Map<Owner, Evidence> evidence = new HashMap<>();

    private DiagnosisRules(List<Node> members) {
        this.members = members;
    }

    /** @param counts by task name and incarnation */
    static Diagnosis next(Diagnosis last, Map<String, Map<String, Counts>> counts, List<Node> members) {
        DiagnosisRules rules = new DiagnosisRules(members);
        last.accounts().stream()
                .filter(rules::stillApplies)
                .forEach(account -> rules.accounts.put(account.owner(), account));
        members.stream().filter(rules::hasOneAccount).forEach(rules::mergeAccounts);
        Set<String> tasks = new TreeSet<>(counts.keySet());
        rules.accounts.keySet().forEach(owner -> tasks.add(owner.task()));
        tasks.remove(ALL_TASKS);
        for (String task : tasks) {
            Map<String, Counts> byIncarnation = counts.getOrDefault(task, Map.of());
            rules.weighTask(task, byIncarnation);
            members.forEach(node -> rules.weighNode(node, task, byIncarnation));
        }
        return rules.table();
    }

    /** A restarted node inherits no points, and a task that a release has removed cannot recover. */
    private boolean stillApplies(Account account) {
        Owner owner = account.owner();
        return members.stream()
                .anyMatch(node -> owner.node() == null ? node.mayHaveTask(owner.task()) : owner.is(node));
    }

    /** A node that is marked for all tasks shares its few trials among them, so that no account of one task would reach the threshold. */
    private boolean hasOneAccount(Node node) {
        return node.marks().failing().containsKey(ALL_TASKS) || accounts.containsKey(Owner.ofNode(node, ALL_TASKS));
    }

    /** Moves the points of the node to its one account. Its waiting failures stay with their tasks. */
    private void mergeAccounts(Node node) {
        Owner all = Owner.ofNode(node, ALL_TASKS);
        for (Account part : List.copyOf(accounts.values())) {
            if (part.owner().is(node) && !part.owner().equals(all) && part.points() > 0) {
                Account sum = account(all);
                State state = part.hasConcern() ? part.state() : sum.state();
                double points = sum.points() + part.points();
                accounts.put(all, new Account(all, state, points, 0, false, 0, part.how(), List.of()));
                accounts.put(
                        part.owner(),
                        new Account(
                                part.owner(),
                                State.SUSPECT,
                                0,
                                part.waitingFailures(),
                                false,
                                0,
                                part.how(),
                                List.of()));
            }
        }
    }

    private void weighTask(String task, Map<String, Counts> byIncarnation) {
        Evidence sum = evidence(Owner.ofTask(task));
        int stuckNodes = 0;
        double failedRetries = 0;
        for (Node node : members) {
            Counts counts = byIncarnation.get(node.incarnation());
            if (counts == null
                    || (!counts.sole() && account(pointsOwner(node, task)).hasConcern())) {
                continue;
            }
            sum.successes += counts.successes();
            sum.failures += counts.failures();
            failedRetries += counts.failedRetries();
            // One overdue call may be a long one, so a hang needs two nodes, or two calls if there is no other node.
            stuckNodes += Math.min(counts.stuckCalls(), counts.sole() ? 2 : 1);
            if (counts.how() != null) {
                sum.how = counts.how();
                sum.failedOn.add(node.id());
            }
        }
        // The failures of a burst that one round cannot count wait for their retries
        // to fail too. A success refutes them.
        double waiting = sum.successes > 0 ? 0 : account(Owner.ofTask(task)).waitingFailures();
        double confirmed = Math.min(waiting, failedRetries);
        sum.failures += confirmed;
        double excess = Math.max(0, sum.failures - POINTS_PER_SUCCESS * sum.successes - CALLS_PER_ROUND);
        sum.waitingFailures = Math.min(waiting - confirmed + excess, TASK_THRESHOLD);
        sum.failures += stuckNodes >= 2 ? CALLS_PER_ROUND : 0;
    }

    /** The failures of a node wait for the next calls on other nodes, and then count by the share of those calls that succeed. */
    private void weighNode(Node node, String task, Map<String, Counts> byIncarnation) {
        Counts own = byIncarnation.getOrDefault(node.incarnation(), Counts.NONE);
        Account ofTask = account(Owner.ofNode(node, task));
        if (own.equals(Counts.NONE) && ofTask.waitingFailures() == 0) {
            return;
        }
        double successesElsewhere = 0;
        double callsElsewhere = 0;
        for (Map.Entry<String, Counts> other : byIncarnation.entrySet()) {
            if (!other.getKey().equals(node.incarnation())) {
                successesElsewhere += other.getValue().successes();
                callsElsewhere += other.getValue().successes() + failures(other.getValue());
            }
        }
        double failures = own.sole() ? 0 : failures(own) + ofTask.waitingFailures();
        double scale = scale(own.successes(), failures);
        Evidence points = evidence(pointsOwner(node, task));
        points.successes += scale * own.successes();
        if (callsElsewhere > 0) {
            points.failures += scale * failures * successesElsewhere / callsElsewhere;
        } else {
            Evidence waiting = evidence(ofTask.owner());
            waiting.waitingFailures = scale * (failures - POINTS_PER_SUCCESS * own.successes());
            waiting.how = own.how();
        }
        if (own.how() != null) {
            points.how = own.how();
        } else if (points.failures > 0 && points.how == null) {
            points.how = ofTask.how();
        }
    }

    private static int failures(Counts counts) {
        return counts.failures() + (counts.stuckCalls() >= 2 ? CALLS_PER_ROUND : 0);
    }

    /** Returns the factor with which a round counts as a few calls at most, so that a burst is no lasting fault. */
    private static double scale(double successes, double failures) {
        return Math.min(1, CALLS_PER_ROUND / Math.max(1, successes + failures));
    }

    private Diagnosis table() {
        Set<Owner> owners = new TreeSet<>(Comparator.comparing(Owner::task)
                .thenComparing(owner -> Objects.requireNonNullElse(owner.incarnation(), "")));
        owners.addAll(accounts.keySet());
        owners.addAll(evidence.keySet());
        return new Diagnosis(owners.stream()
                .map(owner -> add(account(owner), evidence(owner)))
                .filter(account -> account.points() + account.waitingFailures() > 0 || account.state() != State.SUSPECT)
                .sorted(Comparator.comparing((Account account) -> account.state() == State.SUSPECT)
                        .thenComparing(account -> account.owner().node() != null))
                .limit(MAX_ACCOUNTS)
                .toList());
    }

    private Account add(Account last, Evidence round) {
        int threshold = last.owner().node() == null ? TASK_THRESHOLD : NODE_THRESHOLD;
        double change =
                scale(round.successes, round.failures) * (round.failures - POINTS_PER_SUCCESS * round.successes);
        boolean falling = round.successes + round.failures == 0 ? last.falling() : change < 0;
        int rounds = round.how != null && last.state() != State.RECOVERED ? 0 : last.rounds() + 1;
        double points =
                falling && rounds >= QUIET_ROUNDS ? 0 : Math.max(0, Math.min(last.points() + change, threshold));
        State state = switch (last.state()) {
            case FAILING, DORMANT -> {
                if (points == 0) {
                    yield State.RECOVERED;
                }
                if (last.state() == State.DORMANT) {
                    yield rounds == 0 ? State.FAILING : State.DORMANT;
                }
                yield rounds >= ROUNDS_UNTIL_DORMANT ? State.DORMANT : State.FAILING;
            }
            case SUSPECT -> points == threshold ? State.FAILING : State.SUSPECT;
            case RECOVERED -> {
                if (points == threshold) {
                    yield State.FAILING;
                }
                yield rounds >= RECOVERED_ROUNDS ? State.SUSPECT : State.RECOVERED;
            }
        };
        return new Account(
                last.owner(),
                state,
                points,
                round.waitingFailures,
                falling,
                state == last.state() ? rounds : 0,
                Objects.requireNonNullElse(round.how, last.how()),
                currentMembers(last.failedOn(), round.failedOn));
    }

    private List<String> currentMembers(Collection<String> earlier, Collection<String> added) {
        List<String> ids = new ArrayList<>();
        for (Node node : members) {
            if (earlier.contains(node.id()) || added.contains(node.id())) {
                ids.add(node.id());
            }
        }
        return ids;
    }

    private Owner pointsOwner(Node node, String task) {
        return Owner.ofNode(node, hasOneAccount(node) ? ALL_TASKS : task);
    }

    private Account account(Owner owner) {
        Account known = accounts.get(owner);
        return known != null ? known : new Account(owner, State.SUSPECT, 0, 0, false, 0, "keeps failing", List.of());
    }

    private Evidence evidence(Owner owner) {
        return evidence.computeIfAbsent(owner, any -> new Evidence());
    }
}
