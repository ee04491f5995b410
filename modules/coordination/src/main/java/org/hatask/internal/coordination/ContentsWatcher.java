package org.hatask.internal.coordination;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.hatask.internal.coordination.Store.LocalCopy;
import org.jspecify.annotations.Nullable;

/** Holds a node's last known {@link StoreContents} and notifies watchers of changes. The loop owns the state. */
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
    public boolean update(StoreContents now) {
        StoreContents before = contents;
        contents = now;
        Set<String> differences = before.differences(now);
        for (String path : differences) {
            boolean deleted = now.get(path) == null;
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

    private void notifyWatchers(@Nullable Set<Runnable> all) {
        if (all != null) {
            all.forEach(loop::execute);
        }
    }

    /** Implements the notification of {@link StoreSession#listChildren}. */
    public void watchChildren(String parent, Runnable changed) {
        childWatchers.computeIfAbsent(parent, any -> new LinkedHashSet<>()).add(changed);
    }

    /** Implements {@link StoreSession#watchDeletion}. */
    public void watchDeletion(String path, Runnable deleted) {
        if (contents.get(path) == null) {
            loop.execute(deleted);
        } else {
            deletionWatchers.computeIfAbsent(path, any -> new LinkedHashSet<>()).add(deleted);
        }
    }

    /** Implements {@link Store#localCopy}. */
    public LocalCopy localCopy(String path, boolean children, Runnable onLoaded, Runnable onChanged) {
        return new PathView(path, children, onLoaded, onChanged);
    }

    /** A view of one record, or of the records below one path. */
    private final class PathView implements LocalCopy {

        private final String path;
        private final boolean children;
        private final Runnable onLoaded;
        private final Runnable onChanged;
        private boolean loadAnnounced;

        PathView(String path, boolean children, Runnable onLoaded, Runnable onChanged) {
            this.path = path;
            this.children = children;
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
            return children ? recordPath.startsWith(path + "/") : recordPath.equals(path);
        }

        @Override
        public Optional<StoreRecord> get(String requestedPath) {
            return Optional.ofNullable(loadAnnounced && contains(requestedPath) ? contents.get(requestedPath) : null);
        }

        @Override
        public List<StoreRecord> all() {
            return !loadAnnounced
                    ? List.of()
                    : children ? contents.below(path) : get(path).stream().toList();
        }

        @Override
        public void close() {
            copies.remove(this);
        }
    }
}
