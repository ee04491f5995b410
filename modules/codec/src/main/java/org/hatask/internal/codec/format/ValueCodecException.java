package org.hatask.internal.codec.format;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown if a value cannot be serialized or deserialized. The message starts with the path to the part of the value
 * that failed, such as {@code order.items[3]}. The reason continues that sentence, for example with "is a bean". The
 * path grows while this exception propagates to the outer values.
 *
 * <p>If the failed part is inside an exception that is being serialized, this class also records the fields that
 * {@link ExceptionWritePlan} can omit.
 */
public class ValueCodecException extends IOException {

    private final String reason;
    private String path = "";

    /** The innermost field on the path, if that field is within an exception. */
    private transient @Nullable StateField innermostField;

    /**
     * The innermost field on the path that the serialized exception itself declares, as opposed to an object inside it.
     */
    private transient @Nullable StateField exceptionField;

    public ValueCodecException(String reason) {
        this(reason, null);
    }

    public ValueCodecException(String reason, @Nullable Throwable cause) {
        super(reason, cause);
        this.reason = reason;
    }

    /** Prepends a member, such as {@code name} or {@code [3]}, to the path. Returns this exception. */
    public ValueCodecException prependPath(String member) {
        path = path.isEmpty() || path.startsWith("[") ? member + path : member + "." + path;
        return this;
    }

    /** Records a field on the path that is within an exception. Called for the innermost field first. */
    void recordOmittableField(StateField field, boolean isOfException) {
        innermostField = innermostField == null ? field : innermostField;
        exceptionField = exceptionField == null && isOfException ? field : exceptionField;
    }

    /** Returns the field without which writing may succeed, or null if the problem is not in a field of an exception. */
    public @Nullable StateField omittableField(boolean wholeField) {
        return wholeField ? exceptionField : innermostField;
    }

    /** Returns the path followed by the reason, as a sentence without a final period. */
    @Override
    public String getMessage() {
        return path.isEmpty() ? reason : path + " " + reason;
    }
}
