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

/** What a node knows of the {@link StoreContents} of its store, and who wants to be told of changes. Belongs to the loop. */
public final class ContentsWatcher {

    private final Loop loop;
    private final List<PathView> copies = new ArrayList<>();

    /** Told once of a change of the names below a path, and once of the end of a record. */
    private final Map<String, Set<Runnable>> names = new HashMap<>();

    private final Map<String, Set<Runnable>> ends = new HashMap<>();
    private StoreContents contents = StoreContents.EMPTY;
    private boolean filled;

    public ContentsWatcher(Loop loop) {
        this.loop = loop;
    }

    /** As they were last learned. */
    public StoreContents contents() {
        return contents;
    }

    /**
     * They are this now.
     *
     * @return whether there was anything new
     */
    public boolean update(StoreContents now) {
        StoreContents before = contents;
        contents = now;
        Set<String> differences = before.differences(now);
        for (String path : differences) {
            boolean ended = now.get(path) == null;
            if (ended) {
                tell(ends.remove(path));
            }
            if (ended || before.get(path) == null) {
                tell(names.remove(path.substring(0, path.lastIndexOf('/'))));
            }
        }
        filled = true;
        copies.forEach(copy -> copy.onUpdate(differences));
        return !differences.isEmpty();
    }

    private void tell(@Nullable Set<Runnable> all) {
        if (all != null) {
            all.forEach(loop::execute);
        }
    }

    /** As {@link StoreSession#listChildren}. */
    public void watchChildren(String parent, Runnable changed) {
        names.computeIfAbsent(parent, any -> new LinkedHashSet<>()).add(changed);
    }

    /** As {@link StoreSession#watchDeletion}. */
    public void watchDeletion(String path, Runnable ended) {
        if (contents.get(path) == null) {
            loop.execute(ended);
        } else {
            ends.computeIfAbsent(path, any -> new LinkedHashSet<>()).add(ended);
        }
    }

    /** As {@link Store#localCopy}. */
    public LocalCopy localCopy(String path, boolean below, Runnable toldFilled, Runnable toldChanged) {
        return new PathView(path, below, toldFilled, toldChanged);
    }

    /** A part of what is known. */
    private final class PathView implements LocalCopy {

        private final String path;
        private final boolean below;
        private final Runnable toldFilled;
        private final Runnable toldChanged;
        private boolean complete;

        PathView(String path, boolean below, Runnable toldFilled, Runnable toldChanged) {
            this.path = path;
            this.below = below;
            this.toldFilled = toldFilled;
            this.toldChanged = toldChanged;
        }

        @Override
        public void start() {
            copies.add(this);
            onUpdate(Set.of());
        }

        private void onUpdate(Set<String> differences) {
            if (filled && !complete) {
                complete = true;
                loop.execute(toldFilled);
            } else if (differences.stream().anyMatch(this::contains)) {
                loop.execute(toldChanged);
            }
        }

        private boolean contains(String which) {
            return below ? which.startsWith(path + "/") : which.equals(path);
        }

        @Override
        public Optional<StoreRecord> get(String wanted) {
            return Optional.ofNullable(complete && contains(wanted) ? contents.get(wanted) : null);
        }

        @Override
        public List<StoreRecord> all() {
            return !complete
                    ? List.of()
                    : below ? contents.below(path) : get(path).stream().toList();
        }

        @Override
        public void close() {
            copies.remove(this);
        }
    }
}
