package org.hatask.internal.link.tcp;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import org.hatask.internal.link.LinkEndpoint;

/**
 * Closes a TLS connection that sends too much before its link is established. Netty would otherwise keep all input in
 * memory while the TLS handshake waits for its thread. Runs on the loop of the connection.
 */
final class TlsInputLimit extends ChannelInboundHandlerAdapter {

    /** Twice the size of the largest certificate chain that the JDK accepts by default. */
    private static final int MAX_BYTES = 64 * 1024;

    private final LinkEndpoint endpoint;
    private long receivedBytes;

    TlsInputLimit(LinkEndpoint endpoint) {
        this.endpoint = endpoint;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object input) {
        receivedBytes += ((ByteBuf) input).readableBytes();
        // Before the check, because a large call can arrive together with the end of the handshake.
        context.fireChannelRead(input);
        if (receivedBytes > MAX_BYTES && !endpoint.isEstablished()) {
            context.close();
        }
    }
}
