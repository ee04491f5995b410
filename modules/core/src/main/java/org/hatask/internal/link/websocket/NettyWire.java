package org.hatask.internal.link.websocket;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import java.nio.ByteBuffer;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.hatask.internal.link.Wire;
import org.hatask.internal.link.protocol.CloseCode;
import org.jspecify.annotations.Nullable;
import reactor.netty.http.websocket.WebsocketOutbound;

/** A {@link Wire} over an accepted WebSocket of Reactor Netty. */
final class NettyWire implements Wire {

    /** The longest wait for the peer's close frame. */
    private static final long CLOSE_SECONDS = 1;

    private final Channel channel;
    private final WebsocketOutbound out;

    NettyWire(Channel channel, WebsocketOutbound out) {
        this.channel = channel;
        this.out = out;
    }

    @Override
    public void send(ByteBuffer message, Consumer<@Nullable Throwable> done) {
        channel.writeAndFlush(new BinaryWebSocketFrame(Unpooled.wrappedBuffer(message)))
                .addListener(sent -> done.accept(sent.cause()));
    }

    @Override
    public void close(CloseCode code) {
        if (!channel.isActive()) {
            return;
        }
        try {
            out.sendClose(code.number(), "").subscribe(null, problem -> channel.close());
            channel.eventLoop().schedule(() -> channel.close(), CLOSE_SECONDS, TimeUnit.SECONDS);
        } catch (RejectedExecutionException e) {
            // The server has stopped and has closed all of its connections.
        }
    }
}
