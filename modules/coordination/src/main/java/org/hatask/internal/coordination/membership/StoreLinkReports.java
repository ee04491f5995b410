package org.hatask.internal.coordination.membership;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.hatask.internal.cluster.LinkReports;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.coordination.store.CoordinationStore;
import org.hatask.internal.coordination.store.EphemeralRecord;
import org.hatask.internal.coordination.store.RecordCache;
import org.hatask.internal.coordination.store.StoreRecord;
import org.hatask.internal.coordination.store.StoreSession;
import org.jspecify.annotations.Nullable;

/**
 * Exchanges reports about failed connections through the coordination store, because the affected nodes have no other
 * channel. A report is the ephemeral record {@code /unreachable/<incarnation of the author>} with lines of text, and
 * exists only while its author has something to report. The coordination thread (the {@code Loop}) owns the state, and
 * calls the methods once this node has joined.
 */
public final class StoreLinkReports implements LinkReports {

    /** The number of bytes that are read from a report. */
    private static final int MAX_BYTES = 16 * 1024;

    private final CoordinationStore store;
    private final RecordCache cache;
    private @Nullable EphemeralRecord ownRecord;
    private List<String> ownLines = List.of();

    public StoreLinkReports(CoordinationStore store) {
        this.store = store;
        this.cache = new RecordCache(store, store.paths().unreachable(), true, () -> {});
    }

    @Override
    public void schedule(Duration delay, Runnable check) {
        store.loop().schedule(delay, check);
    }

    @Override
    public long nanoTime() {
        return store.loop().nanoTime();
    }

    @Override
    public @Nullable Duration sessionTimeout() {
        StoreSession session = store.session();
        return session == null ? null : session.timeout();
    }

    @Override
    public void publish(Node self, List<String> lines) {
        if (ownRecord == null) {
            ownRecord = new EphemeralRecord(store, path(self));
        }
        boolean settled = lines.isEmpty() ? ownRecord.isAbsent() : ownRecord.exists();
        if (!settled || !lines.equals(ownLines)) {
            ownLines = List.copyOf(lines);
            ownRecord.setDesired(
                    lines.isEmpty() ? null : String.join("\n", lines).getBytes(StandardCharsets.UTF_8));
        } else if (cache.isLoaded() && cache.get(ownRecord.path()).isPresent() == lines.isEmpty()) {
            ownRecord.verify();
        }
    }

    @Override
    public List<String> of(Node author) {
        cache.start();
        return cache.get(path(author))
                .map(StoreRecord::value)
                .map(bytes -> new String(bytes, 0, Math.min(bytes.length, MAX_BYTES), StandardCharsets.UTF_8))
                .map(text -> text.lines().toList())
                .orElse(List.of());
    }

    private String path(Node author) {
        return store.paths().unreachable() + "/" + author.incarnation();
    }
}
