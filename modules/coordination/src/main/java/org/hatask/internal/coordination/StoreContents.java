package org.hatask.internal.coordination;

import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.hatask.internal.coordination.StoreResponse.ResultCode;
import org.jspecify.annotations.Nullable;

/**
 * All records of a cluster at one moment, for a store that keeps them as one: they are few and small. Immutable.
 *
 * @param revision another one after every change, and a higher one
 */
public record StoreContents(long revision, SortedMap<String, StoreRecord> records) {

    /** Before the first. */
    public static final StoreContents EMPTY = new StoreContents(0, Collections.emptySortedMap());

    /**
     * What some writes would make of them.
     *
     * @param result DONE, or why nothing may be done
     * @param failedIndex index of the write whose condition does not hold, or -1
     * @param modified whether any record is another one then
     * @param touched whether a record is written again as it is, whatever its version: that is a sign of life
     */
    public record ApplyResult(
            ResultCode result, int failedIndex, StoreContents contents, boolean modified, boolean touched) {}

    /** The record at this path, or null. */
    public @Nullable StoreRecord get(String path) {
        return records.get(path);
    }

    /** All records below this path. */
    public List<StoreRecord> below(String parent) {
        return List.copyOf(records.subMap(parent + "/", parent + "0").values());
    }

    /** Without what belongs to sessions that have ended. */
    public StoreContents retainSessions(Set<Long> sessions) {
        TreeMap<String, StoreRecord> living = new TreeMap<>(records);
        living.values().removeIf(entry -> entry.owner() != 0 && !sessions.contains(entry.owner()));
        return new StoreContents(revision, living);
    }

    /** Paths of the records that are not the same in both. */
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
     * @param session of who writes
     * @param next the revision after it
     * @param at the store's time
     */
    public ApplyResult apply(List<StoreWrite> writes, long session, long next, Instant at) {
        TreeMap<String, StoreRecord> after = new TreeMap<>(records);
        boolean changes = false;
        boolean signs = false;
        for (int i = 0; i < writes.size(); i++) {
            StoreWrite write = writes.get(i);
            StoreRecord before = after.get(write.path());
            ResultCode result = judge(write, before, after);
            if (result != ResultCode.DONE) {
                return new ApplyResult(result, i, this, false, false);
            }
            int version = before == null ? 0 : before.version() + 1;
            long owner = before == null ? 0 : before.owner();
            switch (write.kind()) {
                case CHECK -> {}
                case CREATE -> after.put(write.path(), new StoreRecord(write.path(), write.value(), 0, 0, next, at));
                case CREATE_EPHEMERAL ->
                    after.put(write.path(), new StoreRecord(write.path(), write.value(), 0, session, next, at));
                case DELETE -> after.remove(write.path());
                case SET -> {
                    if (write.version() == StoreWrite.ANY_VERSION
                            && before != null
                            && Arrays.equals(before.value(), write.value())) {
                        signs = true;
                        after.put(
                                write.path(),
                                new StoreRecord(
                                        write.path(), write.value(), before.version(), owner, before.revision(), at));
                        continue;
                    }
                    after.put(write.path(), new StoreRecord(write.path(), write.value(), version, owner, next, at));
                }
            }
            changes |= write.kind() != StoreWrite.WriteKind.CHECK;
        }
        return new ApplyResult(ResultCode.DONE, -1, new StoreContents(next, after), changes, signs);
    }

    private static ResultCode judge(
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
                boolean fits = write.version() == StoreWrite.ANY_VERSION || write.version() == before.version();
                yield fits ? ResultCode.DONE : ResultCode.CHANGED;
            }
        };
    }
}
