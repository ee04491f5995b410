package org.hatask.internal.attempt;

import java.util.Map;

/**
 * The tracing context of an attempt, which connects the execution on any node to the trace of the call. HA Task only
 * transports the context, and does not interpret the content.
 */
public interface Trace {

    /** The trace of an attempt that is not traced. */
    Trace NONE = Map::of;

    /**
     * Returns the HTTP-style headers to send to another node, such as {@code traceparent}. The map is empty without
     * tracing. The connection between the nodes drops headers that are too long or contain invalid characters.
     */
    Map<String, String> headers();

    /** Returns the trace for headers that were received from another node. */
    static Trace of(Map<String, String> headers) {
        return headers.isEmpty() ? NONE : () -> headers;
    }
}
