package org.hatask.internal.link.websocket;

import jakarta.websocket.CloseReason;
import jakarta.websocket.Endpoint;
import jakarta.websocket.EndpointConfig;
import jakarta.websocket.MessageHandler;
import jakarta.websocket.Session;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import org.hatask.internal.link.LinkEndpoint;
import org.hatask.internal.link.Outbox;

/** Forwards the events of a Jakarta WebSocket session to a {@link LinkEndpoint}. Public because Jetty requires public endpoints. */
public final class JakartaEndpoint extends Endpoint {

    private final LinkEndpoint endpoint;
    private final Executor closer;

    /** Creates an adapter that closes the session on {@code closer}, because closing blocks in servlet containers. */
    JakartaEndpoint(LinkEndpoint endpoint, Executor closer) {
        this.endpoint = endpoint;
        this.closer = closer;
    }

    @Override
    public void onOpen(Session session, EndpointConfig config) {
        session.setMaxIdleTimeout(0);
        session.setMaxBinaryMessageBufferSize(Outbox.MAX_MESSAGE);
        // By default, Tomcat keeps a closing session for 30 s while waiting for the peer's close frame.
        session.getUserProperties().put("org.apache.tomcat.websocket.SESSION_CLOSE_TIMEOUT", 1000L);
        session.getUserProperties().put("org.apache.tomcat.websocket.BLOCKING_SEND_TIMEOUT", 1000L);
        session.addMessageHandler(ByteBuffer.class, (MessageHandler.Partial<ByteBuffer>) endpoint::onBinary);
        session.addMessageHandler(String.class, (MessageHandler.Partial<String>) (text, last) -> endpoint.onText());
        endpoint.onOpen(new WebSocketWire(session, closer));
    }

    @Override
    public void onClose(Session session, CloseReason reason) {
        endpoint.onClose(reason.getCloseCode().getCode());
    }

    @Override
    public void onError(Session session, Throwable problem) {
        endpoint.onError(problem);
    }
}
