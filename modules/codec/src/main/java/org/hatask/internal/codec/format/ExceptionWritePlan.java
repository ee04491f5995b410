package org.hatask.internal.codec.format;

import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/**
 * Records which fields of exceptions are omitted, and how their messages are written. An exception should reach the
 * caller even if one of its fields cannot be serialized. {@code StateFormat} therefore writes a value, reads it back if
 * necessary, and repeats this with an adjusted plan until both succeed. A <em>copy</em> is an exception that was
 * read back. An instance is used by one thread.
 */
public final class ExceptionWritePlan {

    /**
     * How the message of an exception is written. The mode matters if {@code getMessage} uses fields that are omitted.
     */
    public enum MessageMode {
        /** Writes the message that was passed to the constructor. */
        OWN,
        /** Writes the result of {@code getMessage} as the constructor's argument. */
        COMPUTED,
        /**
         * Writes the same as {@link #OWN}, and accepts that the copy has a different message. Chosen after both {@link
         * #OWN} and {@link #COMPUTED} have failed to reproduce the message.
         */
        DIFFERENT,
        /**
         * The copy's <code>getMessage</code> would throw or needs a withheld field, so only class name, message, cause
         * and stack trace are written.
         */
        TEXT_ONLY
    }

    private final Predicate<Class<?>> withholdsFieldsOf;

    // Both are created for their first entry, because most values contain no exception.
    private Set<StateField> omittedFields = Set.of();
    private @Nullable IdentityHashMap<Throwable, MessageMode> messageModes;

    private boolean omitsWholeFields;

    /** @param withholdsFieldsOf selects the exception classes whose own fields are never written, except for causes */
    public ExceptionWritePlan(Predicate<Class<?>> withholdsFieldsOf) {
        this.withholdsFieldsOf = withholdsFieldsOf;
    }

    boolean omits(StateField field) {
        return omittedFields.contains(field) || withholds(field);
    }

    private boolean withholds(StateField field) {
        return Throwable.class.isAssignableFrom(field.declaringClass())
                && !Throwable.class.isAssignableFrom(field.position().declared().raw())
                && withholdsFieldsOf.test(field.declaringClass());
    }

    public boolean omitsAny() {
        return !omittedFields.isEmpty();
    }

    /**
     * Omits the field in which writing failed. Returns false if there is no such field, or if the field is already
     * omitted.
     */
    public boolean omit(ValueCodecException problem) {
        StateField field = problem.omittableField(omitsWholeFields);
        omittedFields = omittedFields.isEmpty() ? new HashSet<>() : omittedFields;
        return field != null && omittedFields.add(field);
    }

    /**
     * Switches from omitting the innermost field that fails to omitting the whole field of the exception that contains
     * it, because a record's constructor may reject a missing component. Returns false if the plan has already switched
     * or omits nothing.
     */
    public boolean omitWholeFields() {
        if (omitsWholeFields || omittedFields.isEmpty()) {
            return false;
        }
        omitsWholeFields = true;
        omittedFields.clear();
        return true;
    }

    public MessageMode messageMode(Throwable error) {
        return messageModes == null ? MessageMode.OWN : messageModes.getOrDefault(error, MessageMode.OWN);
    }

    /** Compares the messages of exceptions and their copies. Returns whether the plan has changed. */
    public boolean correctMessages(List<Throwable> originals, List<Throwable> copies) {
        boolean changed = false;
        for (int i = 0; i < Math.min(originals.size(), copies.size()); i++) {
            Throwable original = originals.get(i);
            MessageMode before = messageMode(original);
            if (before == MessageMode.OWN || before == MessageMode.COMPUTED) {
                MessageMode after = nextMode(before, original, copies.get(i));
                changed |= after != before;
                messageModes = messageModes == null ? new IdentityHashMap<>() : messageModes;
                messageModes.put(original, after);
            }
        }
        return changed;
    }

    private MessageMode nextMode(MessageMode before, Throwable original, Throwable copy) {
        try {
            // Futures and loggers print the copy, which must not throw because of a missing field.
            var _ = copy.toString();
            if (Objects.equals(copy.getMessage(), messageOrNull(original))) {
                return before;
            }
            if (before == MessageMode.OWN) {
                return MessageMode.COMPUTED;
            }
            Class<?> messageSource =
                    ClassUtils.getMethod(original.getClass(), "getMessage").getDeclaringClass();
            return withholdsFieldsOf.test(messageSource) ? MessageMode.TEXT_ONLY : MessageMode.DIFFERENT;
        } catch (RuntimeException e) {
            return before == MessageMode.OWN ? MessageMode.COMPUTED : MessageMode.TEXT_ONLY;
        }
    }

    /** Returns the message, or null if <code>getMessage</code> throws. */
    public static @Nullable String messageOrNull(Throwable error) {
        try {
            return error.getMessage();
        } catch (RuntimeException e) {
            return null;
        }
    }
}
