package org.hatask.internal.coordination.groups;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.hatask.internal.cluster.Assignment;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.coordination.Answer;
import org.hatask.internal.coordination.Entry;
import org.hatask.internal.coordination.Store;
import org.hatask.internal.coordination.StoreSession;
import org.hatask.internal.coordination.Write;

/** The newest assignment that this node knows, and the way to write the next one. Belongs to the loop. */
final class AssignmentWatch {

    private static final Duration PAUSE = Duration.ofMillis(100);

    private final Store store;
    private final ClusterState state;
    private final String path;
    private final Runnable changed;
    private final Store.Copy copy;
    private Assignment known = Assignment.NONE;

    /** Of the record that holds it. */
    private int version;

    private boolean restoring;

    /**
     * @param changed told on the loop when there is another one
     */
    AssignmentWatch(Store store, ClusterState state, Runnable changed) {
        this.store = store;
        this.state = state;
        this.path = store.paths().groups();
        this.changed = changed;
        this.copy = store.copy(path, false, this::look, this::look);
    }

    void start() {
        copy.start();
    }

    void close() {
        copy.close();
    }

    Assignment assignment() {
        return known;
    }

    void look() {
        copy.get(path).ifPresentOrElse(this::learn, () -> learn(Assignment.NONE, version));
    }

    private void learn(Entry entry) {
        if (entry.value().length == 0) {
            learn(Assignment.NONE, entry.version());
            return;
        }
        GroupRecords.read(entry.value()).ifPresentOrElse(found -> learn(found, entry.version()), () -> {
            learn(Assignment.NONE, entry.version());
            store.problems().oddRecords().report(path, entry.revision(), "cannot be read, and is replaced");
        });
    }

    private void learn(Assignment found, int foundVersion) {
        version = foundVersion;
        if (known.isNewerThan(found)) {
            restore();
        } else if (found.isNewerThan(known)) {
            known = found;
            state.setAssignment(found);
            changed.run();
        }
    }

    /**
     * Somebody has emptied the store, or taken it back to where it was: who knows more writes it down at once. A node that has just come
     * would learn of no master, and as master of the cluster make others.
     */
    private void restore() {
        StoreSession session = store.session();
        if (session == null || restoring) {
            return;
        }
        restoring = true;
        write(session, List.of(), known.with(known.groups()))
                .thenAccept(done -> {
                    restoring = false;
                    if (!done) {
                        store.loop().schedule(PAUSE, this::look);
                    }
                })
                .whenComplete(store.loop()::reportFailure);
    }

    /**
     * Writes the one that follows the known one, unless another was written meanwhile.
     *
     * @return completes on the loop, with whether it was certainly done; if not, whatever stands there has been looked at
     */
    CompletableFuture<Boolean> write(StoreSession session, List<Write> guards, Assignment next) {
        List<Write> writes = new ArrayList<>(guards);
        writes.add(Write.set(path, GroupRecords.write(next), version));
        int nextVersion = version + 1;
        return session.write(writes)
                .thenComposeAsync(
                        answer -> {
                            if (answer.isDone()) {
                                learn(next, nextVersion);
                                return CompletableFuture.completedFuture(true);
                            }
                            CompletableFuture<?> there = answer.result() == Answer.Result.MISSING
                                    ? session.createMissing(store.paths().persistent())
                                    : CompletableFuture.completedFuture(null);
                            return there.thenCompose(made -> read(session)).thenApply(told -> false);
                        },
                        store.loop());
    }

    private CompletableFuture<Void> read(StoreSession session) {
        return session.read(List.of(path))
                .thenAcceptAsync(
                        (Answer read) -> {
                            Entry found = read.entry(0);
                            if (found != null) {
                                learn(found);
                            }
                        },
                        store.loop())
                .whenComplete(store.loop()::reportFailure);
    }
}
