package org.hatask.internal.health;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A mark that an operator should see. The component names are JSON keys.
 *
 * @param node the id of the marked node
 * @param task the failing task; null if the mark applies to all tasks
 * @param reason a clause for messages
 * @param since when this node first saw the mark
 */
public record VisibleMark(String node, Kind kind, @Nullable String task, String reason, Instant since) {

    /** The kinds of marks. */
    public enum Kind {
        STARTING,
        UNFIT,
        FAILING
    }
}
