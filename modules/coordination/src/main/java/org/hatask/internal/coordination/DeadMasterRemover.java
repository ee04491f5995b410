package org.hatask.internal.coordination;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.ClusterView;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.Node;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deposes a master whose process is gone, without waiting for its session: who sees it leaves a witness below {@code /gone},
 * and when there are enough, all that the dead one left goes in one transaction, guarded by its epoch, so that the next one
 * can take over. With three or more members it takes two witnesses, so that no single broken line deposes anybody.
 *
 * <p>Should the deposed one live after all, behind a firewall that rejects, then it notices by the watch on its candidacy and by
 * the record of the master, stops what runs for the master and stands anew; its epoch is stale everywhere. Until then two
 * nodes may act as master, for as long as the store needs to tell it, or its lease lasts where it is cut off from the store as
 * well: this is the price, and what {@code ha.election.crash-takeover=false} saves.
 *
 * <p>Belongs to the loop.
 */
final class DeadMasterRemover {

    private static final Logger log = LoggerFactory.getLogger(DeadMasterRemover.class);
    private static final int ENOUGH = 2;

    /** The first of a removal, of epoch and master; the records of those that follow may have gone by themselves. */
    private static final int ESSENTIAL_WRITES = 2;

    /** So many witness at once; the others only if it takes longer, each time twice as many. */
    private static final int FIRST_WITNESSES = 4;

    private static final Duration TURN = Duration.ofMillis(100);
    private static final byte[] NOTHING = {};

    /** Between epoch and node id in the name of a witness. */
    private static final char SEPARATOR = '~';

    private final Store store;
    private final Loop loop;
    private final StorePaths paths;
    private final ClusterState state;

    private @Nullable Master suspect;

    /** Told of each change of the witnesses; one for each suspect, as the store tells each only once. */
    private Runnable witnessesChanged = () -> {};

    /** Our witnesses that may be there, for all that we know. */
    private final List<EphemeralRecord> witnesses = new ArrayList<>();

    DeadMasterRemover(Store store, ClusterState state) {
        this.store = store;
        this.loop = store.loop();
        this.paths = store.paths();
        this.state = state;
        state.addObserver(() -> loop.execute(this::forget));
        store.followSession(session -> resume(), () -> {});
    }

    /** Also after an interruption: what was written before it may have got lost with its answer. */
    private void resume() {
        Master missed = suspect;
        if (missed == null) {
            tidy();
        } else if (missed.equals(state.view().master())) {
            witness(missed);
        }
    }

    /** This node saw that nobody listens any more where the master did. */
    void reportDead(Master master) {
        if (!master.equals(state.view().master()) || master.equals(suspect)) {
            return;
        }
        suspect = master;
        witnessesChanged = () -> loop.execute(() -> {
            if (master.equals(suspect)) {
                count(master);
            }
        });
        log.info(
                "[{}] the process of master {} of epoch {} is gone: MASTER tasks wait for the next master",
                store.cluster(),
                master.nodeId(),
                master.epoch());
        Duration turn = ownTurn(master);
        if (turn.isZero()) {
            witness(master);
        } else {
            loop.schedule(turn, this::resume);
        }
    }

    private Duration ownTurn(Master master) {
        ClusterView view = state.view();
        return witnessDelay(view.members().stream()
                .map(Node::id)
                .filter(id -> id.compareTo(view.self().id()) < 0 && !id.equals(master.nodeId()))
                .count());
    }

    /** Reads and works out what a deposition does, and writes nothing: the first time is slow, and calls would wait for it. */
    void warmUp() {
        Master master = state.view().master();
        if (master != null) {
            ownTurn(master);
            isEnough(List.of(), master);
            count(master);
        }
    }

    /**
     * When it is a node's turn to witness. All see the end of the master at the same moment, and each reads what the others have
     * written: were all of many to write at once, that would grow with the square of their number.
     *
     * @param before how many have theirs earlier
     */
    static Duration witnessDelay(long before) {
        int round = Long.SIZE - 1 - Long.numberOfLeadingZeros(before / FIRST_WITNESSES + 1);
        return TURN.multipliedBy(round);
    }

    /** This node has reached the master after all. */
    void reportAlive(Master master) {
        if (master.equals(suspect)) {
            log.info("[{}] master {} of epoch {} is there after all", store.cluster(), master.nodeId(), master.epoch());
            withdraw();
        }
    }

    /** The witness stays until there is another master, who writes it into the history. */
    private void forget() {
        Master known = state.view().master();
        if (suspect != null && known != null && !known.equals(suspect)) {
            withdraw();
        }
    }

    private void withdraw() {
        suspect = null;
        witnesses.forEach(witness -> witness.setDesired(null));
        tidy();
    }

    private void tidy() {
        witnesses.removeIf(EphemeralRecord::isAbsent);
        witnesses.forEach(EphemeralRecord::reconcile);
    }

    private void witness(Master master) {
        String path = paths.gone() + "/" + master.epoch() + SEPARATOR
                + state.view().self().id();
        EphemeralRecord witness = witnesses.stream()
                .filter(known -> known.path().equals(path))
                .findFirst()
                .orElseGet(() -> {
                    EphemeralRecord fresh = new EphemeralRecord(store, path);
                    witnesses.add(fresh);
                    return fresh;
                });
        witness.setDesired(NOTHING);
        // Asked in the same breath, and answered after it.
        count(master);
    }

    private void count(Master master) {
        StoreSession session = store.session();
        if (session == null) {
            return; // Without the store nobody is deposed, and nobody could take over.
        }
        CompletableFuture<@Nullable List<String>> names = session.listChildren(paths.gone(), witnessesChanged);
        // Asked at once as well, so that who finds enough witnesses need not ask first.
        session.read(List.of(paths.master(), paths.lease(), paths.member(master.nodeId())))
                .thenAcceptBothAsync(
                        names,
                        (left, found) -> {
                            List<StoreWrite> writes = removal(master, left);
                            if (found != null
                                    && master.equals(suspect)
                                    && isEnough(found, master)
                                    && !writes.isEmpty()) {
                                depose(session, master, writes);
                            }
                        },
                        loop)
                .whenComplete(loop::reportFailure);
    }

    private boolean isEnough(List<String> names, Master master) {
        ClusterView view = state.view();
        Set<String> saw = witnesses(names, master.epoch());
        saw.remove(master.nodeId());
        saw.retainAll(view.members().stream().map(Node::id).toList());
        int others = (int) view.members().stream()
                .filter(node -> !node.id().equals(master.nodeId()))
                .count();
        return !saw.isEmpty() && saw.size() >= Math.min(ENOUGH, others);
    }

    /** Who has witnessed the end of the master of this epoch. */
    static Set<String> witnesses(List<String> names, long epoch) {
        String prefix = Long.toString(epoch) + SEPARATOR;
        Set<String> witnesses = new TreeSet<>();
        names.stream()
                .filter(name -> name.startsWith(prefix))
                .map(name -> name.substring(prefix.length()))
                .filter(RecordCodec::isValidName)
                .forEach(witnesses::add);
        return witnesses;
    }

    private List<StoreWrite> removal(Master master, StoreResponse left) {
        StoreRecord record = left.entry(0);
        StoreRecord lease = left.entry(1);
        if (record == null || lease == null || !isOf(record, master)) {
            return List.of(); // Another one was quicker.
        }
        List<StoreWrite> writes = new ArrayList<>();
        writes.add(StoreWrite.check(paths.epoch(), (int) master.epoch()));
        writes.add(StoreWrite.delete(paths.master(), record.version()));
        RecordCodec.readLease(lease.value())
                .filter(found -> found.epoch() == master.epoch())
                .map(RecordCodec.LeaseRecord::candidate)
                .filter(paths::isCandidate)
                .ifPresent(candidate -> writes.add(StoreWrite.delete(candidate, StoreWrite.ANY_VERSION)));
        StoreRecord member = left.entry(2);
        if (member != null && RecordCodec.isMemberRecordOf(member, master.incarnation())) {
            writes.add(StoreWrite.delete(member.path(), member.version()));
        }
        state.view().assignment().leaders().stream()
                .filter(leader -> leader.nodeId().equals(master.nodeId())
                        && leader.incarnation().equals(master.incarnation()))
                .forEach(leader -> writes.add(StoreWrite.delete(paths.leader(leader), StoreWrite.ANY_VERSION)));
        return writes;
    }

    private static boolean isOf(StoreRecord record, Master master) {
        return RecordCodec.readMaster(record.value())
                .filter(found ->
                        found.epoch() == master.epoch() && found.incarnation().equals(master.incarnation()))
                .isPresent();
    }

    private void depose(StoreSession session, Master master, List<StoreWrite> writes) {
        loop.onResult(session.write(writes), answer -> {
            if (answer.isDone()) {
                log.info(
                        "[{}] deposed {}, master of epoch {}: its process is gone",
                        store.cluster(),
                        master.nodeId(),
                        master.epoch());
            } else if (answer.result() == StoreResponse.ResultCode.MISSING
                    && answer.failedIndex() >= ESSENTIAL_WRITES) {
                writes.remove(answer.failedIndex());
                depose(session, master, writes);
            } else {
                log.debug("[{}] {} was deposed by another: {}", store.cluster(), master.nodeId(), answer.detail());
            }
        });
    }
}
