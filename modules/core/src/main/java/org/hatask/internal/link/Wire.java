package org.hatask.internal.link;

import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.hatask.internal.link.protocol.CloseCode;
import org.jspecify.annotations.Nullable;

/** The socket of a {@link Link}, with one implementation per WebSocket library. Implementations are thread-safe. */
public interface Wire {

    /**
     * Sends a message without blocking.
     *
     * @param done called once with the error, or with null when the socket has accepted the whole message; may be called on any thread,
     *     even before this method returns
     */
    void send(ByteBuffer message, Consumer<@Nullable Throwable> done);

    /** Closes the socket asynchronously. Has no effect if the socket is already closed. */
    void close(CloseCode code);
}
