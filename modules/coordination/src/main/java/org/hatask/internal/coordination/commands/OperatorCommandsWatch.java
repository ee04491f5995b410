package org.hatask.internal.coordination.commands;

import java.util.List;
import java.util.Optional;
import org.hatask.internal.cluster.OperatorCommands;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.RecordCache;
import org.hatask.internal.coordination.store.RecordCodec;
import org.hatask.internal.coordination.store.StoreRecord;
import org.hatask.internal.coordination.store.StoreSession;
import org.hatask.internal.coordination.store.StoreWrite;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches the {@link OperatorCommands}, which all nodes follow, from the store's record {@code /assigned}. An unreadable record is ignored.
 * A record that is empty after a data loss in the store is restored from the last known commands, so that a drained node stays drained and
 * no node is promoted by accident. The coordination thread (the {@code Loop}) owns the state.
 */
public final class OperatorCommandsWatch {

    private static final Logger log = LoggerFactory.getLogger(OperatorCommandsWatch.class);

    private final CoordinationStore store;
    private final String path;
    private final Runnable changed;
    private final RecordCache cache;
    private OperatorCommands lastKnownCommands = OperatorCommands.NONE;

    /** @param changed called on the loop after the record has changed */
    public OperatorCommandsWatch(CoordinationStore store, Runnable changed) {
        this.store = store;
        this.path = store.paths().assigned();
        this.changed = changed;
        this.cache = new RecordCache(store, path, false, this::refresh);
    }

    /** Returns the write that stores the commands, on condition that the record still has their version. */
    public static StoreWrite write(String path, OperatorCommands commands) {
        // The store keeps the version, so the version in the content is always 0.
        return StoreWrite.set(path, RecordCodec.write(commands.withVersion(0)), commands.version());
    }

    private void refresh() {
        read();
        changed.run();
    }

    public void start() {
        cache.start();
    }

    /** Returns whether the record has been read at least once. */
    public boolean isLoaded() {
        return cache.isLoaded();
    }

    public OperatorCommands commands() {
        return lastKnownCommands;
    }

    /** Reads the cached record. Also called periodically, because an attempt to restore the record may have failed. */
    public void read() {
        Optional<StoreRecord> data = cache.get(path);
        if (data.isEmpty() || !cache.isLoaded()) {
            // The store may have been emptied. The cache triggers a refresh when a node recreates the record.
            return;
        }
        int version = data.get().version();
        Optional<OperatorCommands> read =
                RecordCodec.readCommands(data.get().value()).map(commands -> commands.withVersion(version));
        if (read.isEmpty()) {
            store.problems()
                    .logInvalidRecord(
                            data.get(),
                            "cannot be read. Earlier operator commands stay in force, and the next command"
                                    + " replaces the record");
            lastKnownCommands = lastKnownCommands.withVersion(version);
        } else if (data.get().value().length == 0 && !lastKnownCommands.hasNoEffect()) {
            restore(version);
        } else {
            lastKnownCommands = read.get();
        }
    }

    private void restore(int version) {
        StoreSession current = store.session();
        if (current != null) {
            log.warn(
                    "[{}] The record {} in the coordination store has lost its content; this node restores the last known"
                            + " promotion and drains. Check whether the store lost data or another client changed the record",
                    store.cluster(),
                    path);
            var _ = current.write(List.of(write(path, lastKnownCommands.withVersion(version))));
        }
    }

    public void close() {
        cache.close();
    }
}
