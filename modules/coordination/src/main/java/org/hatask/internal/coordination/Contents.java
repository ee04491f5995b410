package org.hatask.internal.coordination;

import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.hatask.internal.coordination.Answer.Result;
import org.jspecify.annotations.Nullable;

/**
 * All records of a cluster at one moment, for a store that keeps them as one: they are few and small. Immutable.
 *
 * @param revision another one after every change, and a higher one
 */
public record Contents(long revision, SortedMap<String, Entry> records) {

    /** Before the first. */
    public static final Contents NOTHING = new Contents(0, Collections.emptySortedMap());

    /**
     * What some writes would make of them.
     *
     * @param result DONE, or why nothing may be done
     * @param failed index of the write whose condition does not hold, or -1
     * @param changes whether any record is another one then
     * @param signs whether a record is written again as it is, whatever its version: that is a sign of life
     */
    public record Outcome(Result result, int failed, Contents contents, boolean changes, boolean signs) {}

    /** The record at this path, or null. */
    public @Nullable Entry get(String path) {
        return records.get(path);
    }

    /** All records below this path. */
    public List<Entry> below(String parent) {
        return List.copyOf(records.subMap(parent + "/", parent + "0").values());
    }

    /** Without what belongs to sessions that have ended. */
    public Contents ofLiving(Set<Long> sessions) {
        TreeMap<String, Entry> living = new TreeMap<>(records);
        living.values().removeIf(entry -> entry.owner() != 0 && !sessions.contains(entry.owner()));
        return new Contents(revision, living);
    }

    /** Paths of the records that are not the same in both. */
    public Set<String> differences(Contents other) {
        Set<String> differing = new HashSet<>(records.keySet());
        differing.addAll(other.records.keySet());
        differing.removeIf(path -> {
            Entry here = get(path);
            Entry there = other.get(path);
            return here != null && there != null && here.revision() == there.revision();
        });
        return differing;
    }

    /**
     * @param session of who writes
     * @param next the revision after it
     * @param at the store's time
     */
    public Outcome after(List<Write> writes, long session, long next, Instant at) {
        TreeMap<String, Entry> after = new TreeMap<>(records);
        boolean changes = false;
        boolean signs = false;
        for (int i = 0; i < writes.size(); i++) {
            Write write = writes.get(i);
            Entry before = after.get(write.path());
            Result result = judge(write, before, after);
            if (result != Result.DONE) {
                return new Outcome(result, i, this, false, false);
            }
            int version = before == null ? 0 : before.version() + 1;
            long owner = before == null ? 0 : before.owner();
            switch (write.kind()) {
                case CHECK -> {}
                case CREATE -> after.put(write.path(), new Entry(write.path(), write.value(), 0, 0, next, at));
                case CREATE_OWNED ->
                    after.put(write.path(), new Entry(write.path(), write.value(), 0, session, next, at));
                case DELETE -> after.remove(write.path());
                case SET -> {
                    if (write.version() == Write.ANY
                            && before != null
                            && Arrays.equals(before.value(), write.value())) {
                        signs = true;
                        after.put(
                                write.path(),
                                new Entry(write.path(), write.value(), before.version(), owner, before.revision(), at));
                        continue;
                    }
                    after.put(write.path(), new Entry(write.path(), write.value(), version, owner, next, at));
                }
            }
            changes |= write.kind() != Write.Kind.CHECK;
        }
        return new Outcome(Result.DONE, -1, new Contents(next, after), changes, signs);
    }

    private static Result judge(Write write, @Nullable Entry before, SortedMap<String, Entry> all) {
        return switch (write.kind()) {
            case CREATE, CREATE_OWNED -> {
                String parent = write.path().substring(0, write.path().lastIndexOf('/'));
                boolean hasParent = parent.isEmpty() || all.containsKey(parent);
                yield !hasParent ? Result.MISSING : before != null ? Result.EXISTS : Result.DONE;
            }
            case CHECK, SET, DELETE -> {
                if (before == null) {
                    yield Result.MISSING;
                }
                boolean fits = write.version() == Write.ANY || write.version() == before.version();
                yield fits ? Result.DONE : Result.CHANGED;
            }
        };
    }
}
