package org.hatask.internal.coordination.memory;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.hatask.internal.coordination.Answer;
import org.hatask.internal.coordination.Answer.Result;
import org.hatask.internal.coordination.Contents;
import org.hatask.internal.coordination.Entry;
import org.hatask.internal.coordination.StoreSession;
import org.hatask.internal.coordination.Write;
import org.jspecify.annotations.Nullable;

/** A session with a {@link MemoryServer}, which certainly lives until that says otherwise. */
final class MemorySession implements StoreSession {

    private final MemoryStore store;
    private final long id;
    private volatile boolean open = true;

    MemorySession(MemoryStore store, long id) {
        this.store = store;
        this.id = id;
    }

    MemoryStore store() {
        return store;
    }

    boolean isOpen() {
        return open;
    }

    void over() {
        open = false;
    }

    Answer ended() {
        return Answer.not(Result.SESSION_ENDED, -1, "the session has ended");
    }

    @Override
    public long id() {
        return id;
    }

    @Override
    public Duration timeout() {
        return store.sessionTimeout();
    }

    @Override
    public Duration certain() {
        return open ? timeout().dividedBy(10).multipliedBy(9) : Duration.ZERO;
    }

    @Override
    public boolean isProved() {
        return store.session() == this;
    }

    @Override
    public CompletableFuture<Answer> write(List<Write> writes) {
        return store.ask(this, () -> store.server().write(this, writes), this::ended);
    }

    @Override
    public CompletableFuture<Answer> read(List<String> paths) {
        return store.ask(
                this,
                () -> {
                    Contents now = store.watches().contents();
                    List<@Nullable Entry> found = new ArrayList<>();
                    paths.forEach(path -> found.add(now.get(path)));
                    return Answer.read(found, Set.of());
                },
                this::ended);
    }

    @Override
    public CompletableFuture<@Nullable List<String>> names(String path, @Nullable Runnable changed) {
        return store.ask(this, () -> namesNow(path, changed), () -> null);
    }

    private @Nullable List<String> namesNow(String path, @Nullable Runnable changed) {
        Contents now = store.watches().contents();
        if (now.get(path) == null) {
            return null;
        }
        if (changed != null) {
            store.watches().watchNames(path, changed);
        }
        return now.below(path).stream()
                .map(entry -> entry.path().substring(path.length() + 1))
                .toList();
    }

    @Override
    public void watchEnd(String path, Runnable ended) {
        var unused = store.ask(
                this,
                () -> {
                    store.watches().watchEnd(path, ended);
                    return true;
                },
                () -> false);
    }

    @Override
    public CompletableFuture<Answer> createMissing(List<String> paths) {
        return store.ask(
                this,
                () -> {
                    for (String path : paths) {
                        Answer made = store.server().write(this, List.of(Write.create(path, new byte[0])));
                        if (!made.isDone() && made.result() != Result.EXISTS) {
                            return made;
                        }
                    }
                    return Answer.done(null);
                },
                this::ended);
    }
}
