package org.hatask.internal.link;

import jakarta.websocket.CloseReason;
import jakarta.websocket.Endpoint;
import jakarta.websocket.EndpointConfig;
import jakarta.websocket.MessageHandler;
import jakarta.websocket.Session;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;

/** Joins a session of a Jakarta WebSocket container, accepted or opened, to our end of it. Public for Jetty, which wants it so. */
public final class JakartaEndpoint extends Endpoint {

    private final LinkEndpoint endpoint;
    private final Executor closer;

    /**
     * @param closer where to close the session, as containers block there
     */
    JakartaEndpoint(LinkEndpoint end, Executor closer) {
        this.endpoint = end;
        this.closer = closer;
    }

    @Override
    public void onOpen(Session opened, EndpointConfig config) {
        opened.setMaxIdleTimeout(0);
        opened.setMaxBinaryMessageBufferSize(Outbox.MAX_MESSAGE);
        // For containers that keep a closing session until the peer has agreed to it: Tomcat, 30 s by default.
        opened.getUserProperties().put("org.apache.tomcat.websocket.SESSION_CLOSE_TIMEOUT", 1000L);
        opened.getUserProperties().put("org.apache.tomcat.websocket.BLOCKING_SEND_TIMEOUT", 1000L);
        opened.addMessageHandler(ByteBuffer.class, (MessageHandler.Partial<ByteBuffer>) endpoint::onBinary);
        opened.addMessageHandler(String.class, (MessageHandler.Partial<String>) (text, last) -> endpoint.onText());
        endpoint.onOpen(new WebSocketWire(opened, closer));
    }

    @Override
    public void onClose(Session closed, CloseReason reason) {
        endpoint.onClose(reason.getCloseCode().getCode());
    }

    @Override
    public void onError(Session broken, Throwable problem) {
        endpoint.onError(problem);
    }
}
