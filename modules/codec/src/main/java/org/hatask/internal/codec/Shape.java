package org.hatask.internal.codec;

import java.io.IOException;
import java.util.Map;

/** How the values of one class are written and read, at one kind of place. Thread-safe. */
abstract class Shape {

    /** Longer than numbers, times and names of constants. */
    static final long SHORT = 1024;

    /** By which the bytes tell it, where the declared type does not. */
    private final String name;

    private final Class<?> type;

    private final boolean isAlwaysAllowed;

    Shape(String name, Class<?> type) {
        this.name = name;
        this.type = type;
        this.isAlwaysAllowed = type.isArray() || JdkTypes.isOfJdk(type);
    }

    final String name() {
        return name;
    }

    /** What reading it gives, or a supertype of that. */
    final Class<?> type() {
        return type;
    }

    /** Returns whether a value that has this shape by its declared type needs no check. Array elements are checked one by one. */
    final boolean isAlwaysAllowed() {
        return isAlwaysAllowed;
    }

    /** Whether it is written as members of a JSON object, among which there is place for its name; else as one JSON value. */
    boolean hasMembers() {
        return false;
    }

    /** Whether an object that is held twice must be one object afterwards. Only what is written as array or object can have one. */
    boolean hasIdentity() {
        return true;
    }

    /** Whether JSON alone tells the value where no type is declared. */
    boolean isNatural(Object value) {
        return false;
    }

    /** What it consists of, as far as that is declared: by the name of a field, or <code>[]</code>. */
    Map<String, Place> held() {
        return Map.of();
    }

    /**
     * Subtracts an upper bound for the written length of an immutable value. Stops when no room is left, since shared references can
     * make a value exponentially long.
     *
     * @return the remaining bytes; negative if the value may be too long, or cannot be written
     */
    long roomAfter(Object value, long room) throws NotPortableException {
        return room - SHORT;
    }

    /** Writes one JSON value, or members. */
    abstract void write(StateWriter out, Object value) throws IOException;

    /**
     * Reads from the first token of the value, or from the name of the first member, to its last token.
     *
     * @param number under which others refer to the object
     * @return the object, or a {@link Later} when it holds what is not there yet
     */
    abstract Object read(StateReader in, int number) throws IOException;
}
