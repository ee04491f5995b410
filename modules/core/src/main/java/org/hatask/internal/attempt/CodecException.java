package org.hatask.internal.attempt;

import org.hatask.HaException;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;

/** Thrown if a value cannot be deserialized, or if a checkpoint cannot be serialized. */
public class CodecException extends HaException {

    public CodecException(String message, @Nullable Throwable cause) {
        super(OneLine.of(message), cause);
    }
}
