package org.hatask.internal.codec.format;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A field that has a value in the input, but that the reader's version of the class lacks.
 *
 * @param owner the class of the object
 * @param ownerStructure the {@linkplain StateReader number} of the object, or 0 if it has no JSON members
 * @param structure the number of the value, or 0 if the value is a scalar
 * @param isEmptyScalar whether the value is zero, false or an empty string
 */
public record UnknownField(Class<?> owner, int ownerStructure, String name, int structure, boolean isEmptyScalar) {

    private static final Pattern EMPTY_SCALAR = Pattern.compile("(?:0(?:\\.0+)?|false|\\x00)?");

    /** Tells which unknown fields a reader may drop. A field that is null is always dropped. Only {@link #DROP} also tolerates missing fields. */
    public enum Policy {
        DROP,
        /** Drops a field only if it is zero, false or empty. */
        DROP_IF_EMPTY,
        REFUSE
    }

    /** Thrown if an unknown field is the only reason why the input cannot be read. */
    public static final class RefusedException extends ValueCodecException {

        private final @Nullable String removal;

        public RefusedException(UnknownField field, @Nullable String removal) {
            super(describe(field.name()) + " is not declared in "
                    + field.owner().getName() + " and would be lost");
            this.removal = removal;
        }

        /** Returns the Java statement with which a migration removes the field, or null if there is none. */
        public @Nullable String removal() {
            return removal;
        }
    }

    /** Names a field in a message. The name is untrusted input, and is left out if it could forge a log line. */
    static String describe(String name) {
        return name.matches("[\\p{L}\\p{N}_$.]{1,100}") ? "the field " + name : "a field";
    }

    /** Returns whether the text of a scalar stands for zero, false or nothing. */
    public static boolean isEmptyScalar(String text) {
        return EMPTY_SCALAR.matcher(text).matches();
    }
}
