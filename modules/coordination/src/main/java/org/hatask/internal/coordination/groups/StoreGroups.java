package org.hatask.internal.coordination.groups;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.Assignment.Leader;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.FenceFloors;
import org.hatask.internal.cluster.Mastership;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.Partition;
import org.hatask.internal.coordination.Answer;
import org.hatask.internal.coordination.Answer.Result;
import org.hatask.internal.coordination.Entry;
import org.hatask.internal.coordination.Loop;
import org.hatask.internal.coordination.Paths;
import org.hatask.internal.coordination.Records;
import org.hatask.internal.coordination.Store;
import org.hatask.internal.coordination.StoreSession;
import org.hatask.internal.coordination.Write;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The masters of groups, over a {@link Store}. One record says who is master of which partition. The master of the cluster writes there
 * who is to have what nobody has, and to whom a living master is to hand over; that one does it itself when nothing runs any more. So
 * however many there are, a node has one session and one lease, and nothing is written while nothing changes.
 *
 * <p>A node that is killed or paused loses all it was master of with its session, or as soon as others have seen that its process is gone.
 * While there is no master of the cluster, all keep what they have.
 *
 * <p>Belongs to the loop, but for what {@link Mastership} says.
 */
public final class StoreGroups implements Mastership, AutoCloseable {

    /** An epoch says in which one of the cluster's it began, so that it never comes back, not even when the store has forgotten all. */
    private static final long EPOCHS = 1_000_000;

    private static final Logger log = LoggerFactory.getLogger(StoreGroups.class);

    private static final int TICKS_PER_SESSION = 12;
    private static final int TICKS_PER_WARM_WRITE = 3;
    private static final Duration ORDER_PAUSE = Duration.ofMillis(250);
    private static final Duration CLOSE_WAIT = Duration.ofSeconds(1);

    private final Store store;
    private final Loop loop;
    private final Paths paths;
    private final ClusterState state;
    private final Mastership cluster;
    private final Supplier<Map<String, Integer>> groups;
    private final AssignmentWatch watch;
    private final Store.Copy leaders;
    private final Registration registration;
    private final Holdings holdings;

    // All below belongs to the loop.
    private @Nullable StoreSession session;
    private long startNanos;
    private long ticks;
    private boolean started;
    private boolean hasGroups;
    private boolean watching;
    private boolean filled;
    private boolean assigning;

    /** Whether the last assignment could not be written. */
    private boolean again;

    private boolean handingOver;
    private boolean closed;

    /** Completed when this node is master of nothing any more; null as long as it does not want to leave. */
    private @Nullable CompletableFuture<Void> leaving;

    /**
     * @param cluster the mastership of the cluster
     * @param groups gives this node's groups with their partition counts; called by {@link #start()}. A node without groups still assigns
     *     the groups of other nodes while it is master of the cluster
     */
    public StoreGroups(
            Store store,
            ClusterState state,
            Mastership cluster,
            Supplier<Map<String, Integer>> groups,
            GroupListener listener) {
        this.store = store;
        this.loop = store.loop();
        this.paths = store.paths();
        this.state = state;
        this.cluster = cluster;
        this.watch = new AssignmentWatch(store, state, this::follow);
        this.leaders = store.copy(
                paths.leaders(),
                true,
                () -> {
                    filled = true;
                    assign();
                },
                this::assign);
        this.groups = groups;
        this.registration = new Registration(store, state.view().self(), this::follow);
        this.holdings = new Holdings(loop, listener, this::handOver);
        store.followSession(this::onConnected, this::onSessionLost);
    }

    // ---- what others ask

    @Override
    public long heldEpoch() {
        return cluster.heldEpoch();
    }

    @Override
    public Duration left() {
        return cluster.left();
    }

    @Override
    public long heldEpoch(Partition partition) {
        return partition.isCluster() ? cluster.heldEpoch() : holdings.heldEpoch(partition);
    }

    @Override
    public boolean keeps(Partition partition) {
        return partition.isCluster() || holdings.keeps(partition);
    }

    @Override
    public boolean isRejected() {
        return state.isRejected();
    }

    @Override
    public FenceFloors fenceFloors() {
        return state.fenceFloors();
    }

    // ---- what others want

    /** Takes part from now on. Returns at once. */
    public void start() {
        Map<String, Integer> known = groups.get();
        loop.execute(() -> {
            if (started) {
                return;
            }
            started = true;
            hasGroups = !known.isEmpty();
            registration.declare(known);
            startNanos = loop.nanoTime();
            state.addObserver(() -> loop.execute(this::assign));
            StoreSession current = store.session();
            if (current != null) {
                onConnected(current);
            }
            tick();
        });
    }

    /**
     * The process of a master of groups is gone: others get what it had, without waiting for the end of its session. Should it live after
     * all, it stops as soon as the store tells it. Does something on the master of the cluster alone; returns at once.
     */
    public void isGone(Node node) {
        loop.execute(() -> {
            StoreSession current = connected();
            List<Entry> records = leaders.all().stream()
                    .filter(entry -> GroupRecords.leader(name(entry))
                            .filter(leader -> leader.is(node))
                            .isPresent())
                    .toList();
            if (current == null || cluster.heldEpoch() == 0 || records.isEmpty()) {
                return;
            }
            log.info("[{}] the process of {}, master of groups, is gone", store.cluster(), node.id());
            records.forEach(entry -> delete(current, entry));
            // Nor is it a member any more, whose word would be waited for.
            current.read(List.of(paths.member(node.id())))
                    .thenAcceptAsync(
                            read -> {
                                Entry member = read.entry(0);
                                if (member != null && Records.isOf(member, node.incarnation())) {
                                    delete(current, member);
                                }
                            },
                            loop)
                    .whenComplete(loop::reportFailure);
        });
    }

    private void delete(StoreSession current, Entry entry) {
        var unused = current.write(List.of(
                Write.check(paths.epoch(), (int) cluster.heldEpoch()), Write.delete(entry.path(), entry.version())));
    }

    private String name(Entry leader) {
        return leader.path().substring(paths.leaders().length() + 1);
    }

    /**
     * Hands over all that this node is master of, and takes nothing more.
     *
     * @return completes when others have it
     */
    public CompletableFuture<Void> resign() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        loop.execute(() -> {
            if (leaving == null) {
                leaving = new CompletableFuture<>();
                follow();
            }
            leaving.thenRun(() -> done.complete(null));
        });
        return done;
    }

    @Override
    public void close() {
        loop.executeAndWait(
                () -> {
                    closed = true;
                    if (watching) {
                        watch.close();
                        leaders.close();
                    }
                    holdings.loseAll("this node has stopped");
                },
                CLOSE_WAIT);
    }

    // ---- for orders of operators

    ClusterView view() {
        return state.view();
    }

    Instant now() {
        return loop.now();
    }

    void execute(Runnable task) {
        loop.execute(task);
    }

    /** When what stands in the way may be over. */
    void later(Runnable task) {
        loop.schedule(ORDER_PAUSE, task);
    }

    Allocator allocator(Assignment now) {
        return new Allocator(now, candidates(), 0);
    }

    /** Writes the next assignment, if {@code now} is still the newest. Completes with whether it did. */
    CompletableFuture<Boolean> write(Assignment now, Assignment next) {
        StoreSession current = connected();
        return current == null || now != watch.assignment()
                ? CompletableFuture.completedFuture(false)
                : watch.write(current, List.of(), next);
    }

    // ---- the session

    private void onConnected(StoreSession current) {
        if (!started || closed) {
            return;
        }
        if (current != session) {
            onSessionLost();
            session = current;
        }
        if (!watching) {
            current.createMissing(paths.persistent())
                    .thenAcceptAsync(this::watch, loop)
                    .whenComplete(loop::reportFailure);
        }
        renew();
    }

    private void watch(Answer made) {
        if (made.isDone() && !watching && !closed) {
            watching = true;
            watch.start();
            leaders.start();
        }
    }

    private void onSessionLost() {
        session = null;
        registration.end();
        holdings.loseAll("the session of this node is over");
        leftIfEmpty();
    }

    private @Nullable StoreSession connected() {
        StoreSession current = session;
        return current != null && current == store.session() && !closed ? current : null;
    }

    /** Everything that could be missed or get lost is looked at again regularly. */
    private void tick() {
        if (closed) {
            return;
        }
        ticks++;
        StoreSession current = connected();
        // Scheduled first, so that an exception below does not end the ticks.
        Duration timeout = current == null ? store.sessionTimeout() : current.timeout();
        loop.schedule(timeout.dividedBy(TICKS_PER_SESSION), this::tick);
        if (current != null) {
            if (!watching) {
                onConnected(current); // An answer got lost.
            }
            enter(current);
            if (!holdings.isEmpty() || ticks % TICKS_PER_WARM_WRITE == 0) {
                renew();
            }
            if (holdings.hasPostponed()) {
                follow();
            }
            handOver();
            if (again || ticks % TICKS_PER_SESSION == 0) {
                again = false;
                watch.look();
                assign();
            }
        }
    }

    /** Who has just started may die at once, and leaves it to others if there are any. */
    private void enter(StoreSession current) {
        boolean isNew = loop.nanoTime() - startNanos < store.sessionTimeout().toNanos();
        if (leaving == null
                && hasGroups
                && filled
                && state.view().isJoined()
                && state.view().self().mayLead()
                && !(isNew && leaders.all().stream().anyMatch(entry -> entry.owner() != 0))) {
            registration.enter(current);
        }
    }

    /** Proves that this session lives, and sees whether this node is still one that can lead. */
    private void renew() {
        StoreSession current = connected();
        Leader self = registration.leader();
        if (current == null || self == null) {
            return;
        }
        current.write(List.of(Write.exists(paths.leader(self))))
                .thenAcceptAsync(
                        answer -> {
                            if (!self.equals(registration.leader())) {
                                return;
                            }
                            if (answer.result() == Result.MISSING) {
                                registration.end();
                                holdings.loseAll("it was deposed: the record of this node is gone");
                            } else {
                                holdings.announce();
                            }
                        },
                        loop)
                .whenComplete(loop::reportFailure);
    }

    // ---- being master

    private void follow() {
        Leader self = registration.leader();
        StoreSession current = session;
        if (self != null && current != null) {
            boolean hadNothing = holdings.isEmpty();
            holdings.follow(
                    watch.assignment(),
                    self,
                    current,
                    leaving != null,
                    state.view().self().mayLead());
            if (hadNothing && !holdings.isEmpty() && !current.holds()) {
                renew();
                loop.schedule(store.proofDelay(), this::renew);
            }
            handOver();
        }
        leftIfEmpty();
        assign();
    }

    private void leftIfEmpty() {
        if (leaving != null && holdings.isEmpty() && !leaving.isDone()) {
            registration.leave();
            leaving.complete(null);
        }
    }

    /** Gives away what has been brought to its end. */
    private void handOver() {
        StoreSession current = connected();
        Leader self = registration.leader();
        List<Partition> ended = holdings.ended();
        if (current == null || self == null || ended.isEmpty() || handingOver) {
            return;
        }
        Assignment now = watch.assignment();
        Assignment next = new Allocator(now, candidates(), 0).handedOver(ended, self, leaving != null, loop.now());
        handingOver = true;
        watch.write(current, guards(now, next), next)
                .thenAccept(done -> {
                    handingOver = false;
                    if (done) {
                        handOver(); // What has ended meanwhile. Else the next tick tries again.
                    }
                })
                .whenComplete(loop::reportFailure);
    }

    /** Nobody gets anything who is not there any more. */
    private List<Write> guards(Assignment now, Assignment next) {
        Set<Leader> masters = new HashSet<>();
        next.groups().forEach((group, states) -> {
            for (int number = 0; number < states.size(); number++) {
                Leader master = states.get(number).master();
                if (master != null
                        && !master.equals(
                                now.state(new Partition(group, number)).master())) {
                    masters.add(master);
                }
            }
        });
        return masters.stream()
                .map(master -> Write.exists(paths.leader(master)))
                .collect(Collectors.toCollection(ArrayList::new));
    }

    // ---- deciding who is, as master of the cluster

    private List<Candidate> candidates() {
        ClusterView view = state.view();
        Map<String, Node> members =
                view.members().stream().collect(Collectors.toMap(Node::incarnation, node -> node, (a, b) -> a));
        List<Candidate> candidates = new ArrayList<>();
        for (Entry entry : leaders.all()) {
            Leader leader = GroupRecords.leader(name(entry)).orElse(null);
            if (leader == null || entry.owner() == 0) {
                store.problems()
                        .oddRecords()
                        .report(entry.path(), entry.revision(), "was made by no node of this cluster and is ignored");
                continue;
            }
            Node node = members.get(leader.incarnation());
            candidates.add(new Candidate(
                    leader,
                    node == null ? 1 : node.weight(),
                    node != null && node.mayLead(),
                    node != null && !node.mayLead(),
                    view.master() != null
                            && leader.incarnation().equals(view.master().incarnation()),
                    GroupRecords.readGroups(entry.value()),
                    drained(leader.nodeId())));
        }
        return candidates;
    }

    private Set<String> drained(String nodeId) {
        Assignment now = watch.assignment();
        return now.drained().keySet().stream()
                .filter(group -> now.isDrained(group, nodeId))
                .collect(Collectors.toSet());
    }

    private void assign() {
        StoreSession current = connected();
        long epoch = cluster.heldEpoch();
        if (current == null || !filled || assigning || epoch == 0) {
            return;
        }
        List<Candidate> candidates = candidates();
        if (candidates.isEmpty() && hasGroups && leaving != null) {
            return; // Removing the groups would hide from the status that they have no master.
        }
        Assignment now = watch.assignment();
        Assignment next = new Allocator(now, candidates, epoch * EPOCHS + 1).next(loop.now());
        if (next == now) {
            return;
        }
        assigning = true;
        Set<Leader> missing = new HashSet<>(now.leaders());
        candidates.forEach(candidate -> missing.remove(candidate.leader()));
        areGone(current, missing, epoch)
                .thenComposeAsync(
                        gone -> {
                            if (!gone || now != watch.assignment()) {
                                return CompletableFuture.completedFuture(false);
                            }
                            List<Write> guards = guards(now, next);
                            guards.add(Write.check(paths.epoch(), (int) epoch));
                            return watch.write(current, guards, next);
                        },
                        loop)
                .thenAccept(done -> {
                    assigning = false;
                    if (done) {
                        assign();
                    } else {
                        again = true;
                    }
                })
                .whenComplete(loop::reportFailure);
    }

    /**
     * Whether nobody leads any more who is named as leader and seems to be missing. What is known here may be late, so the store is asked.
     * And one that came back empty has forgotten leaders that live: after its beginning each may believe in its session for as long as
     * that lasts. Before the first master of the cluster there was none.
     */
    private CompletableFuture<Boolean> areGone(StoreSession current, Set<Leader> missing, long epoch) {
        List<String> records = new ArrayList<>(List.of(paths.leaders(), paths.lease()));
        missing.forEach(leader -> records.add(paths.leader(leader)));
        return current.read(records).thenApply(read -> {
            Entry beginning = read.entry(0);
            Entry sign = read.entry(1);
            boolean remembers = epoch == 1
                    || beginning != null
                            && sign != null
                            && Duration.between(beginning.changedAt(), sign.changedAt())
                                            .compareTo(store.sessionTimeout())
                                    >= 0;
            return remembers && IntStream.range(2, records.size()).allMatch(read::isMissing);
        });
    }
}
