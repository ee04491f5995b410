package org.hatask.internal.coordination;

/**
 * One of the writes that are done all or none. A condition that does not hold fails them all.
 *
 * @param path of the record
 * @param value the new content; nothing where there is none
 * @param version that the record must have, or {@link #ANY_VERSION}
 */
@SuppressWarnings("ArrayRecordComponent")
public record StoreWrite(WriteKind kind, String path, byte[] value, int version) {

    /** It must exist, and that is all. */
    public static final int ANY_VERSION = -1;

    private static final byte[] NOTHING = {};

    /** What is done. */
    public enum WriteKind {
        /** Nothing, but the record must be as said. */
        CHECK,
        /** A record that stays until it is deleted; must not exist. */
        CREATE,
        /** A record that ends with the session; must not exist. */
        CREATE_EPHEMERAL,
        SET,
        DELETE
    }

    public static StoreWrite check(String path, int version) {
        return new StoreWrite(WriteKind.CHECK, path, NOTHING, version);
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
        return new StoreWrite(WriteKind.DELETE, path, NOTHING, version);
    }
}
