package org.hatask.internal.link;

import java.util.Arrays;
import java.util.Optional;
import org.hatask.internal.text.OneLine;

/**
 * The last of a series of failed attempts to open a link to one node.
 *
 * @param target the incarnation of the dialled node
 * @param cause selects the remedy
 * @param reachedBefore whether an earlier dial to this incarnation succeeded, which proves that its address is correct
 * @param error what happened, on one line
 */
record FailedDial(String target, DialCause cause, boolean reachedBefore, String error) {

    private static final int MAX_ERROR_LENGTH = 300;

    FailedDial {
        error = OneLine.of(error, MAX_ERROR_LENGTH);
    }

    /** Returns the line that represents this failure in the coordination store. */
    String format() {
        return target + " " + cause + " " + reachedBefore + " " + error;
    }

    /** Parses an untrusted line. A cause that only a newer version defines becomes {@link DialCause#OTHER}. */
    static Optional<FailedDial> parse(String line) {
        String[] fields = line.split(" ", 4);
        if (fields.length < 4) {
            return Optional.empty();
        }
        DialCause cause = Arrays.stream(DialCause.values())
                .filter(known -> known.name().equals(fields[1]))
                .findFirst()
                .orElse(DialCause.OTHER);
        return Optional.of(new FailedDial(fields[0], cause, Boolean.parseBoolean(fields[2]), fields[3]));
    }
}
