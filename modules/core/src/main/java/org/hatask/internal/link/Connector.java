package org.hatask.internal.link;

import java.net.ConnectException;
import java.net.URI;
import java.util.concurrent.ExecutionException;

/** How a node opens connections to others. Thread-safe. */
interface Connector {

    /** Makes what a first connection needs, which may take a while. */
    void prepare();

    /**
     * Opens a connection and joins it to our end; returns when it is open. To interrupt the thread ends the try.
     *
     * @param uri where to
     * @param tls for {@code wss}
     * @param greeting the value of {@link Handshake#HEADER}
     * @param end what the connection is to be joined to
     * @throws ExecutionException why there is none, with a cause that {@link DialError} understands
     * @throws ConnectException the same, where nobody listens
     */
    void connect(URI uri, ClientTls tls, String greeting, LinkEndpoint end)
            throws InterruptedException, ExecutionException, ConnectException;

    /**
     * Finds out whether somebody listens there.
     *
     * @throws ConnectException when not; whatever else is wrong {@link #connect} finds out itself
     */
    void probe(URI uri) throws ConnectException;

    /** No other node is to come in by it any more. */
    void close();
}
