package org.hatask.internal.coordination.store;

import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.hatask.internal.coordination.store.StoreResponse.ResultCode;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of all records of a cluster, for the implementations of {@link CoordinationStore} that keep the records as one unit, such as a database or
 * memory. Gives them the transaction rules of ZooKeeper. The records are few and small. Immutable.
 *
 * @param revision increases with every change
 */
public record StoreContents(long revision, SortedMap<String, StoreRecord> records) {

    /** The contents before the first write. */
    public static final StoreContents EMPTY = new StoreContents(0, Collections.emptySortedMap());

    /**
     * The result of applying a transaction.
     *
     * @param result DONE, or the reason why nothing was written
     * @param failedIndex the index of the write whose condition failed, or -1
     * @param modified whether any record was created, changed or deleted
     * @param touched whether a record was rewritten with the same value and without a version check, which is a heartbeat
     */
    public record ApplyResult(
            ResultCode result, int failedIndex, StoreContents contents, boolean modified, boolean touched) {}

    /** Returns the record at the path, or null. */
    public @Nullable StoreRecord get(String path) {
        return records.get(path);
    }

    /** Returns all records below the path. */
    public List<StoreRecord> below(String parent) {
        // '0' is the character after '/', so the range has exactly the paths that start with the parent and a slash.
        return List.copyOf(records.subMap(parent + "/", parent + "0").values());
    }

    /** Returns the contents without the ephemeral records of sessions that are not in the given set. */
    public StoreContents retainSessions(Set<Long> sessions) {
        TreeMap<String, StoreRecord> living = new TreeMap<>(records);
        living.values().removeIf(entry -> entry.owner() != 0 && !sessions.contains(entry.owner()));
        return new StoreContents(revision, living);
    }

    /** Returns the paths of the records that differ between the two snapshots. */
    public Set<String> differences(StoreContents other) {
        Set<String> differing = new HashSet<>(records.keySet());
        differing.addAll(other.records.keySet());
        differing.removeIf(path -> {
            StoreRecord here = get(path);
            StoreRecord there = other.get(path);
            return here != null && there != null && here.revision() == there.revision();
        });
        return differing;
    }

    /**
     * Applies all writes, or none if a condition fails.
     *
     * @param session the id of the writing session
     * @param nextRevision the revision of the resulting contents
     * @param at the current time on the store's clock
     */
    public ApplyResult apply(List<StoreWrite> writes, long session, long nextRevision, Instant at) {
        TreeMap<String, StoreRecord> after = new TreeMap<>(records);
        boolean modified = false;
        boolean touched = false;
        for (int i = 0; i < writes.size(); i++) {
            StoreWrite write = writes.get(i);
            String path = write.path();
            byte[] value = write.value();
            StoreRecord before = after.get(path);
            ResultCode result = checkCondition(write, before, after);
            if (result != ResultCode.DONE) {
                return new ApplyResult(result, i, this, false, false);
            }
            int version = before == null ? 0 : before.version() + 1;
            long owner = before == null ? 0 : before.owner();
            switch (write.kind()) {
                case CHECK -> {}
                case CREATE -> after.put(path, new StoreRecord(path, value, 0, 0, nextRevision, at));
                case CREATE_EPHEMERAL -> after.put(path, new StoreRecord(path, value, 0, session, nextRevision, at));
                case DELETE -> after.remove(path);
                case SET -> {
                    if (write.version() == StoreWrite.ANY_VERSION
                            && before != null
                            && Arrays.equals(before.value(), value)) {
                        // A heartbeat only updates the time. The revision stays, so that no watcher is notified.
                        touched = true;
                        after.put(path, new StoreRecord(path, value, before.version(), owner, before.revision(), at));
                        continue;
                    }
                    after.put(path, new StoreRecord(path, value, version, owner, nextRevision, at));
                }
            }
            modified |= write.kind() != StoreWrite.WriteKind.CHECK;
        }
        return new ApplyResult(ResultCode.DONE, -1, new StoreContents(nextRevision, after), modified, touched);
    }

    private static ResultCode checkCondition(
            StoreWrite write, @Nullable StoreRecord before, SortedMap<String, StoreRecord> all) {
        return switch (write.kind()) {
            case CREATE, CREATE_EPHEMERAL -> {
                String parent = write.path().substring(0, write.path().lastIndexOf('/'));
                boolean hasParent = parent.isEmpty() || all.containsKey(parent);
                yield !hasParent ? ResultCode.MISSING : before != null ? ResultCode.EXISTS : ResultCode.DONE;
            }
            case CHECK, SET, DELETE -> {
                if (before == null) {
                    yield ResultCode.MISSING;
                }
                boolean versionMatches =
                        write.version() == StoreWrite.ANY_VERSION || write.version() == before.version();
                yield versionMatches ? ResultCode.DONE : ResultCode.VERSION_CONFLICT;
            }
        };
    }
}
