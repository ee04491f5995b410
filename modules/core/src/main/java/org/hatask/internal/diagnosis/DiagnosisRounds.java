package org.hatask.internal.diagnosis;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.hatask.Role;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Diagnosis;
import org.hatask.internal.cluster.Diagnosis.Account;
import org.hatask.internal.cluster.Diagnosis.Owner;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeMarks;
import org.hatask.internal.cluster.WorkReport;
import org.hatask.internal.cluster.WorkReport.Counts;
import org.hatask.internal.cluster.WorkReport.Round;
import org.hatask.internal.definition.EligibleNodes;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.RunningAttempts.StartedAttempt;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds this node's copy of the table, and decides what the node publishes. The table outlasts its publisher, because every member has a
 * copy with which it can continue. A node that sees no publisher, such as one without its coordination store, computes the table for
 * itself. Times are monotonic nanoseconds. Not thread-safe.
 */
public final class DiagnosisRounds {

    private static final Logger log = LoggerFactory.getLogger(DiagnosisRounds.class);

    /** A publisher keeps its job until it stops, so that a member which has never seen the table cannot replace it. */
    private static final Comparator<Node> PUBLISHER_FIRST = Comparator.comparing(Node::stops)
            .thenComparing(node -> node.work().diagnosis() == null)
            .thenComparing(Node.OLDEST_FIRST);

    /** If more nodes run a task, each collects its counts for several rounds, because every member reads each write. */
    private static final int WRITERS_PER_ROUND = 10;

    private final TaskCounter counter;
    private long roundEnd;
    private long roundNumber;
    private @Nullable Round ownRound;
    private Diagnosis table = Diagnosis.NONE;

    /** The table in this node's member record, or null. */
    private @Nullable Diagnosis published;

    /** The counts that the table does not contain yet, by task name and incarnation. */
    private final Map<String, Map<String, Counts>> newCounts = new HashMap<>();

    /** The last sequence number that was read from each other member, by incarnation. */
    private Map<String, Long> sequences = Map.of();

    public DiagnosisRounds(TaskCounter counter, long now) {
        this.counter = counter;
        this.roundEnd = now + DiagnosisRules.ROUND.toNanos();
    }

    /**
     * Reads the member records, and ends the round if its time is over. Must be called at least once in each round.
     *
     * @param connected whether the member records in the view are current
     */
    public void update(ClusterView view, boolean connected, List<StartedAttempt> running, long now) {
        Node self = view.self();
        readCounts(view);
        Optional<Node> other = view.otherMembers().filter(node -> connected).min(PUBLISHER_FIRST);
        boolean isPublisher = connected
                && other.filter(node -> PUBLISHER_FIRST.compare(node, self) < 0).isEmpty();
        if (connected && (!isPublisher || published == null)) {
            copyTable(view);
        }
        if (now - roundEnd >= 0) {
            roundEnd += DiagnosisRules.ROUND.toNanos() * (1 + (now - roundEnd) / DiagnosisRules.ROUND.toNanos());
            roundNumber++;
            endOwnRound(view, connected, running, now);
            if (isPublisher || other.map(node -> node.work().diagnosis()).isEmpty()) {
                List<Node> members = Stream.concat(view.otherMembers(), Stream.of(self))
                        .sorted(Comparator.comparing(Node::id))
                        .toList();
                setTable(DiagnosisRules.next(table, newCounts, members));
            }
            newCounts.clear();
        }
        // An empty table is published only to replace another one.
        boolean hasNews = published != null || !table.accounts().isEmpty();
        published = isPublisher && hasNews ? table.withoutRounds() : null;
    }

    private void readCounts(ClusterView view) {
        Map<String, Long> before = sequences;
        sequences = new HashMap<>();
        view.otherMembers().forEach(node -> {
            Round round = node.work().round();
            Long known = before.get(node.incarnation());
            sequences.put(node.incarnation(), round == null ? 0 : round.sequence());
            // The counts that this node finds when it joins may be days old.
            if (round != null && known != null && round.sequence() != known) {
                addCounts(node, round);
            }
        });
    }

    private void addCounts(Node node, Round round) {
        round.tasks()
                .forEach((task, counts) -> newCounts
                        .computeIfAbsent(task, any -> new TreeMap<>())
                        .merge(node.incarnation(), counts, Counts::plus));
    }

    private void copyTable(ClusterView view) {
        view.otherMembers()
                .filter(node -> node.work().diagnosis() != null)
                .min(PUBLISHER_FIRST)
                .map(node -> node.work().diagnosis())
                .filter(found -> !found.equals(table.withoutRounds()))
                .ifPresent(found -> {
                    setTable(found);
                    newCounts.clear();
                });
    }

    private boolean isTurnToWrite(ClusterView view, TaskDefinition task) {
        long roundsPerWrite = 1 + countOtherNodes(view, task) / WRITERS_PER_ROUND;
        // Nodes that have started together must not write in the same round.
        long position = view.members().stream()
                .takeWhile(node -> !node.isSameProcessAs(view.self()))
                .count();
        return (roundNumber + position) % roundsPerWrite == 0;
    }

    private void endOwnRound(ClusterView view, boolean connected, List<StartedAttempt> running, long now) {
        Map<String, Counts> tasks = new HashMap<>();
        Predicate<TaskDefinition> isDue = task -> !connected || isTurnToWrite(view, task);
        Predicate<TaskDefinition> isSole = task -> !connected || countOtherNodes(view, task) == 0;
        counter.endRound(running, isDue, isSole, now).forEach((task, counts) -> {
            if (tasks.size() < WorkReport.MAX_TASKS && isWorthAWrite(view.self(), task, counts)) {
                tasks.put(task.name(), counts);
            }
        });
        if (!tasks.isEmpty()) {
            ownRound = new Round(ownRound == null ? 1 : ownRound.sequence() + 1, tasks);
            addCounts(view.self(), ownRound);
        }
    }

    /** Counts the other nodes that may run the task now. */
    private static long countOtherNodes(ClusterView view, TaskDefinition task) {
        if (task.placement().role() != Role.MASTER) {
            return EligibleNodes.others(view, task).count();
        }
        return view.assignment().groups().getOrDefault(task.placement().group(), List.of()).stream()
                .map(partition -> partition.master())
                .filter(master -> master != null && !master.is(view.self()))
                .map(master -> Objects.requireNonNull(master).nodeId())
                .distinct()
                .count();
    }

    /** Returns whether the counts can change the table. */
    private boolean isWorthAWrite(Node self, TaskDefinition task, Counts counts) {
        if (counts.stuckCalls() > 0 || counts.failures() > DiagnosisRules.POINTS_PER_SUCCESS * counts.successes()) {
            return true;
        }
        Owner allTasks = Owner.ofNode(self, NodeMarks.ALL_TASKS);
        boolean hasCalls = counts.successes() + counts.failures() > 0;
        for (Account account : table.accounts()) {
            Owner owner = account.owner();
            if (!owner.task().equals(task.name())
                    && !(owner.equals(allTasks) && task.placement().hasChoiceOfNodes())) {
                continue;
            }
            // The points of another node can last for ever, for example if it is drained,
            // and must cause no writes here.
            boolean isAffected = owner.node() == null || owner.is(self);
            boolean needsRetries =
                    (isAffected && account.hasConcern()) || (owner.node() == null && account.waitingFailures() > 0);
            if ((hasCalls && (account.waitingFailures() > 0 || (isAffected && account.points() > 0)))
                    || (needsRetries && counts.failedRetries() > 0)) {
                return true;
            }
        }
        return false;
    }

    private void setTable(Diagnosis next) {
        Set<Owner> wereOpen = table.accounts().stream()
                .filter(Account::hasConcern)
                .map(Account::owner)
                .collect(Collectors.toSet());
        table = next;
        for (Account account : next.accounts()) {
            boolean wasOpen = wereOpen.contains(account.owner());
            String node = account.owner().node();
            if (account.state() == Diagnosis.State.RECOVERED && wasOpen) {
                log.info("{} has recovered. The fault was: {}", subject(account), account.describe());
            } else if (account.state() == Diagnosis.State.FAILING && !wasOpen) {
                log.warn(
                        "{} is failing: {}. {}",
                        subject(account),
                        account.describe(),
                        node == null
                                ? "Check the latest release, and the services that the task uses"
                                : "The task works on other nodes, so check the log, the disks and the version of that node");
            }
        }
    }

    private static String subject(Account account) {
        return account.owner().node() == null
                ? "A task"
                : "Node " + account.owner().node();
    }

    /** Returns the table that this node shows. */
    public Diagnosis table() {
        return table;
    }

    /** Returns the report for this node's member record, with the given lists of {@link WorkReport}. */
    public WorkReport report(List<String> overdue, List<String> notStopping) {
        return new WorkReport(ownRound, published, overdue, notStopping);
    }
}
