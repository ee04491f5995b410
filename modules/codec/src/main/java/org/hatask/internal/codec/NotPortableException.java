package org.hatask.internal.codec;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A value cannot travel. Says where in the value the reason lies. */
public final class NotPortableException extends IOException {

    private final String reason;
    private String path = "";

    /** The innermost field on the path, if it is within an exception. */
    private transient @Nullable StateField innermost;

    /** The innermost field on the path that an exception declares. */
    private transient @Nullable StateField ofException;

    NotPortableException(String reason) {
        this(reason, null);
    }

    NotPortableException(String reason, @Nullable Throwable cause) {
        super(reason, cause);
        this.reason = reason;
    }

    /** The same, seen from whatever has this as its member, such as <code>name</code> or <code>[3]</code>. */
    NotPortableException in(String member) {
        path = path.isEmpty() || path.startsWith("[") ? member + path : member + "." + path;
        return this;
    }

    /** Records a field on the path that is within an exception. Called from the inside out. */
    void mayOmit(StateField field, boolean isOfException) {
        innermost = innermost == null ? field : innermost;
        ofException = ofException == null && isOfException ? field : ofException;
    }

    /** Returns the field without which writing may succeed, or null if the problem is not in a field of an exception. */
    @Nullable
    StateField omittable(boolean wholeField) {
        return wholeField ? ofException : innermost;
    }

    /** As a sentence without its end: where, and what is wrong there. */
    @Override
    public String getMessage() {
        return path.isEmpty() ? reason : path + " " + reason;
    }
}
