package org.hatask.internal.coordination;

/**
 * One of the writes that are done all or none. A condition that does not hold fails them all.
 *
 * @param path of the record
 * @param value the new content; nothing where there is none
 * @param version that the record must have, or {@link #ANY}
 */
@SuppressWarnings("ArrayRecordComponent")
public record Write(Kind kind, String path, byte[] value, int version) {

    /** It must exist, and that is all. */
    public static final int ANY = -1;

    private static final byte[] NOTHING = {};

    /** What is done. */
    public enum Kind {
        /** Nothing, but the record must be as said. */
        CHECK,
        /** A record that stays until it is deleted; must not exist. */
        CREATE,
        /** A record that ends with the session; must not exist. */
        CREATE_OWNED,
        SET,
        DELETE
    }

    public static Write check(String path, int version) {
        return new Write(Kind.CHECK, path, NOTHING, version);
    }

    public static Write exists(String path) {
        return check(path, ANY);
    }

    public static Write create(String path, byte[] value) {
        return new Write(Kind.CREATE, path, value, ANY);
    }

    public static Write createOwned(String path, byte[] value) {
        return new Write(Kind.CREATE_OWNED, path, value, ANY);
    }

    public static Write set(String path, byte[] value, int version) {
        return new Write(Kind.SET, path, value, version);
    }

    public static Write delete(String path, int version) {
        return new Write(Kind.DELETE, path, NOTHING, version);
    }
}
