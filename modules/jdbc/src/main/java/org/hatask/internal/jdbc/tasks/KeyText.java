package org.hatask.internal.jdbc.tasks;

import org.hatask.internal.durable.model.TaskFlow;
import org.jspecify.annotations.Nullable;

/** Converts a {@linkplain TaskFlow#key task key}, or the details of a batch, to and from its column. The character NUL, which PostgreSQL rejects, is escaped. */
final class KeyText {

    static final String COLUMN = "task_key";

    /** Enough for the key of a summary, because a code point takes at most three characters. */
    private static final int SUMMARY_LENGTH = 3 * TaskFlow.MAX_SUMMARY_KEY;

    private KeyText() {}

    static @Nullable String write(@Nullable String key) {
        return key == null ? null : key.replace("%", "%25").replace("\0", "%00");
    }

    static @Nullable String read(@Nullable String written) {
        return written == null ? null : written.replace("%00", "\0").replace("%25", "%");
    }

    static String summary(String written) {
        return written.substring(0, Math.min(written.length(), SUMMARY_LENGTH));
    }
}
