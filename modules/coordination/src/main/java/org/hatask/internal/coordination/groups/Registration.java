package org.hatask.internal.coordination.groups;

import java.util.List;
import java.util.Map;
import org.hatask.internal.cluster.Assignment.Leader;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.coordination.Answer;
import org.hatask.internal.coordination.Store;
import org.hatask.internal.coordination.StoreSession;
import org.hatask.internal.coordination.Write;
import org.jspecify.annotations.Nullable;

/**
 * This node's record as one that can be master of groups. Each is made once, under a name that never comes again: so whoever finds it
 * missing in a store that has forgotten nothing knows that it is gone for good, and with it all that its owner was master of. Belongs to the loop.
 */
final class Registration {

    private final Store store;
    private final Node self;
    private final Runnable changed;
    private @Nullable StoreSession session;
    private @Nullable Leader leader;

    /** The one that was asked for, as long as it is not known what came of that. */
    private @Nullable Leader asked;

    private int number;
    private byte[] content = {};

    /**
     * @param changed told on the loop when there is a record, or another one
     */
    Registration(Store store, Node self, Runnable changed) {
        this.store = store;
        this.self = self;
        this.changed = changed;
    }

    /**
     * Says what stands in the record.
     *
     * @param groups that this node knows, with the number of their partitions
     */
    void declare(Map<String, Integer> groups) {
        content = GroupRecords.write(groups);
    }

    /** Under which name this node is master, or null while it cannot be. */
    @Nullable
    Leader leader() {
        return leader;
    }

    /** That session is over, or its record: what comes next is another. */
    void end() {
        leader = null;
        asked = null;
        session = null;
    }

    /** Sees to it that there is one, with this session. */
    void enter(StoreSession current) {
        if (leader != null || asked != null && session == current) {
            return;
        }
        session = current;
        Leader next = new Leader(self.id(), self.incarnation(), ++number);
        asked = next;
        current.write(List.of(Write.createOwned(store.paths().leader(next), content)))
                .thenAcceptAsync(answer -> entered(current, next, answer), store.loop())
                .whenComplete(store.loop()::reportFailure);
    }

    private void entered(StoreSession current, Leader next, Answer answer) {
        if (!next.equals(asked)) {
            return;
        }
        switch (answer.result()) {
            case DONE -> {
                asked = null;
                leader = next;
                changed.run();
            }
            // It may stand there, and would be given partitions that nobody leads.
            case UNKNOWN -> look(current, next);
            case MISSING -> {
                asked = null;
                var unused = current.createMissing(store.paths().persistent()); // Somebody has emptied the store.
            }
            case REFUSED, EXISTS, CHANGED, SESSION_ENDED -> asked = null; // The next tick tries again.
        }
    }

    private void look(StoreSession current, Leader next) {
        current.read(List.of(store.paths().leader(next)))
                .thenAcceptAsync(
                        read -> {
                            if (!next.equals(asked)) {
                                return;
                            }
                            if (read.entry(0) != null) {
                                entered(current, next, Answer.done(null));
                            } else if (read.isMissing(0) || read.result() == Answer.Result.SESSION_ENDED) {
                                asked = null;
                            } else {
                                store.loop().schedule(store.sessionTimeout().dividedBy(4), () -> look(current, next));
                            }
                        },
                        store.loop())
                .whenComplete(store.loop()::reportFailure);
    }

    /** This node leads nothing any more and wants nothing. */
    void leave() {
        Leader last = leader;
        StoreSession current = session;
        end();
        if (last != null && current != null) {
            var unused = current.write(List.of(Write.delete(store.paths().leader(last), Write.ANY)));
        }
    }
}
