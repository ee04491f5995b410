package org.hatask.internal.coordination.store;

/**
 * One write of a transaction in the coordination {@link CoordinationStore}. If the condition of any write fails, the whole transaction fails.
 *
 * @param path the path of the record
 * @param value the new content; empty for checks and deletions
 * @param version the version that the record must have, or {@link #ANY_VERSION}
 */
@SuppressWarnings("ArrayRecordComponent")
public record StoreWrite(WriteKind kind, String path, byte[] value, int version) {

    /** Requires only that the record exists. */
    public static final int ANY_VERSION = -1;

    private static final byte[] EMPTY = {};

    /** The operation of a write. */
    public enum WriteKind {
        /** Only checks the record's existence and version. */
        CHECK,
        /** Creates a persistent record, which must not exist yet. */
        CREATE,
        /** Creates a record that is deleted when the session ends. The record must not exist yet. */
        CREATE_EPHEMERAL,
        SET,
        DELETE
    }

    public static StoreWrite check(String path, int version) {
        return new StoreWrite(WriteKind.CHECK, path, EMPTY, version);
    }

    public static StoreWrite exists(String path) {
        return check(path, ANY_VERSION);
    }

    public static StoreWrite create(String path, byte[] value) {
        return new StoreWrite(WriteKind.CREATE, path, value, ANY_VERSION);
    }

    public static StoreWrite createEphemeral(String path, byte[] value) {
        return new StoreWrite(WriteKind.CREATE_EPHEMERAL, path, value, ANY_VERSION);
    }

    public static StoreWrite set(String path, byte[] value, int version) {
        return new StoreWrite(WriteKind.SET, path, value, version);
    }

    public static StoreWrite delete(String path, int version) {
        return new StoreWrite(WriteKind.DELETE, path, EMPTY, version);
    }
}
