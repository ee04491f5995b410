package org.hatask.internal.link;

import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.util.Map;
import org.hatask.internal.link.websocket.ReactiveLinkServer;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;
import org.springframework.http.HttpStatus;
import org.springframework.http.server.reactive.ContextPathCompositeHandler;
import org.springframework.http.server.reactive.ReactorHttpHandlerAdapter;
import org.springframework.web.server.adapter.WebHttpHandlerBuilder;
import reactor.netty.DisposableServer;
import reactor.netty.http.server.HttpServer;

/** A Reactor Netty server as WebFlux uses it. Responds with 404 to all requests except link requests. */
final class TestNetty implements TestServer {

    private final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
    private final DisposableServer server;

    TestNetty(LinkTransport transport) {
        this(transport, null);
    }

    /** Starts a server that accepts links only for requests of {@code mainContext}. */
    TestNetty(LinkTransport transport, @Nullable ApplicationContext mainContext) {
        var handler = WebHttpHandlerBuilder.webHandler(exchange -> {
                    exchange.getResponse().setStatusCode(HttpStatus.NOT_FOUND);
                    return exchange.getResponse().setComplete();
                })
                .filter(new ReactiveLinkServer(transport, mainContext))
                .build();
        this.server = HttpServer.create()
                .channelGroup(connections)
                .host("localhost")
                .port(0)
                .handle(new ReactorHttpHandlerAdapter(new ContextPathCompositeHandler(Map.of("/app", handler))))
                .bindNow();
    }

    @Override
    public int port() {
        return server.port();
    }

    @Override
    public void stop() {
        server.channel().close().syncUninterruptibly();
        connections.close().syncUninterruptibly();
    }
}
