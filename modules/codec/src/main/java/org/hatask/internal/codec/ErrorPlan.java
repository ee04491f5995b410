package org.hatask.internal.codec;

import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Records how the exceptions within one value are written. Writing is repeated with a changed plan until the exceptions can be written
 * and read. Used by one thread.
 */
final class ErrorPlan {

    /** How the message of an exception is written. It matters if <code>getMessage</code> computes from fields that are omitted. */
    enum Message {
        /** The message that was passed to the constructor. */
        OWN,
        /** The result of <code>getMessage</code>, as the constructor's argument. */
        COMPUTED,
        /** Like {@link #OWN}, after {@link #COMPUTED} gave another text, too. */
        DIFFERENT,
        /** The copy's <code>getMessage</code> would throw, so only class name, message and cause are written. */
        TEXT_ONLY
    }

    private final Set<StateField> omitted = new HashSet<>();
    private final Map<Throwable, Message> messages = new IdentityHashMap<>(0);
    private boolean wholeFields;

    boolean omits(StateField field) {
        return omitted.contains(field);
    }

    boolean omitsAny() {
        return !omitted.isEmpty();
    }

    /** Omits the field in which writing failed. Returns false if there is none, or if it was omitted before. */
    boolean omit(NotPortableException problem) {
        StateField field = problem.omittable(wholeFields);
        return field != null && omitted.add(field);
    }

    /** Starts again and omits whole fields of exceptions, since a record may refuse a missing component. Works once. */
    boolean omitWholeFields() {
        if (wholeFields || omitted.isEmpty()) {
            return false;
        }
        wholeFields = true;
        omitted.clear();
        return true;
    }

    Message message(Throwable error) {
        return messages.getOrDefault(error, Message.OWN);
    }

    /** Compares the messages of exceptions and their copies. Returns whether the plan has changed. */
    boolean correctMessages(List<Throwable> originals, List<Throwable> copies) {
        boolean changed = false;
        for (int i = 0; i < Math.min(originals.size(), copies.size()); i++) {
            Throwable original = originals.get(i);
            Message before = message(original);
            if (before == Message.OWN || before == Message.COMPUTED) {
                Message after = corrected(before, original, copies.get(i));
                changed |= after != before;
                messages.put(original, after);
            }
        }
        return changed;
    }

    private static Message corrected(Message before, Throwable original, Throwable copy) {
        try {
            if (Objects.equals(copy.getMessage(), text(original))) {
                return before;
            }
            return before == Message.OWN ? Message.COMPUTED : Message.DIFFERENT;
        } catch (RuntimeException e) {
            return before == Message.OWN ? Message.COMPUTED : Message.TEXT_ONLY;
        }
    }

    /** Returns the message, or null if <code>getMessage</code> throws. */
    static @Nullable String text(Throwable error) {
        try {
            return error.getMessage();
        } catch (RuntimeException e) {
            return null;
        }
    }
}
