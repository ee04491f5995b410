package org.hatask.internal.coordination.store;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.hatask.internal.coordination.store.CoordinationStore.LocalCopy;
import org.jspecify.annotations.Nullable;

/**
 * Provides the change notifications of a {@link CoordinationStore} that only delivers snapshots of all records, such as a database. Holds this node's
 * last {@link StoreContents}, and compares each new snapshot with the last one. The coordination thread (the {@link Loop}) owns the state.
 */
public final class ContentsWatcher {

    private final Loop loop;
    private final List<PathView> copies = new ArrayList<>();

    /** One-time callbacks by path, for changes of the children and for deletions. */
    private final Map<String, Set<Runnable>> childWatchers = new HashMap<>();

    private final Map<String, Set<Runnable>> deletionWatchers = new HashMap<>();
    private StoreContents contents = StoreContents.EMPTY;
    private boolean loaded;

    public ContentsWatcher(Loop loop) {
        this.loop = loop;
    }

    /** Returns the last known contents. */
    public StoreContents contents() {
        return contents;
    }

    /**
     * Replaces the contents and notifies the affected watchers.
     *
     * @return whether any record has changed
     */
    public boolean update(StoreContents newContents) {
        StoreContents before = contents;
        contents = newContents;
        Set<String> differences = before.differences(newContents);
        for (String path : differences) {
            boolean deleted = newContents.get(path) == null;
            if (deleted) {
                notifyWatchers(deletionWatchers.remove(path));
            }
            if (deleted || before.get(path) == null) {
                notifyWatchers(childWatchers.remove(path.substring(0, path.lastIndexOf('/'))));
            }
        }
        loaded = true;
        copies.forEach(copy -> copy.onUpdate(differences));
        return !differences.isEmpty();
    }

    private void notifyWatchers(@Nullable Set<Runnable> watchers) {
        if (watchers != null) {
            watchers.forEach(loop::execute);
        }
    }

    /** Implements {@link StoreSession#listChildren}. */
    public @Nullable List<String> listChildren(String parent, @Nullable Runnable changed) {
        if (contents.get(parent) == null) {
            return null;
        }
        if (changed != null) {
            childWatchers.computeIfAbsent(parent, any -> new LinkedHashSet<>()).add(changed);
        }
        return contents.below(parent).stream()
                .map(entry -> entry.path().substring(parent.length() + 1))
                .toList();
    }

    /** Implements {@link StoreSession#watchDeletion}. */
    public void watchDeletion(String path, Runnable deleted) {
        if (contents.get(path) == null) {
            loop.execute(deleted);
        } else {
            deletionWatchers.computeIfAbsent(path, any -> new LinkedHashSet<>()).add(deleted);
        }
    }

    /** Implements {@link CoordinationStore#localCopy}. */
    public LocalCopy localCopy(String path, boolean viewsChildren, Runnable onLoaded, Runnable onChanged) {
        return new PathView(path, viewsChildren, onLoaded, onChanged);
    }

    /** A view of one record, or of the records below one path. */
    private final class PathView implements LocalCopy {

        private final String path;
        private final boolean viewsChildren;
        private final Runnable onLoaded;
        private final Runnable onChanged;
        private boolean loadAnnounced;

        PathView(String path, boolean viewsChildren, Runnable onLoaded, Runnable onChanged) {
            this.path = path;
            this.viewsChildren = viewsChildren;
            this.onLoaded = onLoaded;
            this.onChanged = onChanged;
        }

        @Override
        public void start() {
            copies.add(this);
            onUpdate(Set.of());
        }

        private void onUpdate(Set<String> differences) {
            if (loaded && !loadAnnounced) {
                loadAnnounced = true;
                loop.execute(onLoaded);
            } else if (differences.stream().anyMatch(this::contains)) {
                loop.execute(onChanged);
            }
        }

        private boolean contains(String recordPath) {
            return viewsChildren ? recordPath.startsWith(path + "/") : recordPath.equals(path);
        }

        @Override
        public Optional<StoreRecord> get(String requestedPath) {
            return Optional.ofNullable(loadAnnounced && contains(requestedPath) ? contents.get(requestedPath) : null);
        }

        @Override
        public List<StoreRecord> all() {
            return !loadAnnounced
                    ? List.of()
                    : viewsChildren ? contents.below(path) : get(path).stream().toList();
        }

        @Override
        public void close() {
            copies.remove(this);
        }
    }
}
