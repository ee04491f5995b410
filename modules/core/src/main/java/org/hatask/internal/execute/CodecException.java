package org.hatask.internal.execute;

import org.hatask.HaException;
import org.hatask.internal.text.OneLine;
import org.jspecify.annotations.Nullable;

/** What was read is not what was expected; or a checkpoint cannot be written. */
public class CodecException extends HaException {

    public CodecException(String message, @Nullable Throwable cause) {
        super(OneLine.of(message), cause);
    }
}
