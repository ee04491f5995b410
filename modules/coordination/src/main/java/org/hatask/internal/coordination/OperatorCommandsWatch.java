package org.hatask.internal.coordination;

import java.util.List;
import java.util.Optional;
import org.hatask.internal.cluster.OperatorCommands;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What operators have ordered, as it stands in {@code /assigned}. Belongs to the loop. A record that cannot be
 * read changes nothing; one that was wiped is written anew from what is remembered here, so that a drained node stays
 * drained and nobody is promoted by accident.
 */
final class OperatorCommandsWatch {

    private static final Logger log = LoggerFactory.getLogger(OperatorCommandsWatch.class);

    private final Store store;
    private final String path;
    private final Runnable changed;
    private final RecordCache cache;
    private OperatorCommands known = OperatorCommands.NONE;

    /**
     * @param changed told on the loop when there is something new
     */
    OperatorCommandsWatch(Store store, Runnable changed) {
        this.store = store;
        this.path = store.paths().assigned();
        this.changed = changed;
        this.cache = new RecordCache(store, path, false, this::refresh);
    }

    /** Writes the orders, provided that what stands there still has their version. */
    static StoreWrite write(String path, OperatorCommands orders) {
        return StoreWrite.set(path, RecordCodec.write(orders.withVersion(0)), orders.version());
    }

    private void refresh() {
        read();
        changed.run();
    }

    void start() {
        cache.start();
    }

    /** Whether they are known at all. */
    boolean isLoaded() {
        return cache.isLoaded();
    }

    OperatorCommands commands() {
        return known;
    }

    /** Reads the cached record. Also called periodically, because an attempt to restore the record may have failed. */
    void read() {
        Optional<StoreRecord> data = cache.get(path);
        if (data.isEmpty() || !cache.isLoaded()) {
            return; // Gone with a wiped ensemble: whoever creates it anew is told of below.
        }
        int version = data.get().version();
        Optional<OperatorCommands> read =
                RecordCodec.readCommands(data.get().value()).map(orders -> orders.withVersion(version));
        if (read.isEmpty()) {
            store.problems()
                    .logInvalidRecord(
                            data.get(),
                            "cannot be read; what operators ordered before stays in force. The next order replaces it");
            known = known.withVersion(version);
        } else if (data.get().value().length == 0 && !known.hasNoEffect()) {
            restore(version);
        } else {
            known = read.get();
        }
    }

    private void restore(int version) {
        StoreSession current = store.session();
        if (current != null) {
            log.warn("[{}] {} was wiped: writing it anew as remembered here", store.cluster(), path);
            var unused = current.write(List.of(write(path, known.withVersion(version))));
        }
    }

    void close() {
        cache.close();
    }
}
