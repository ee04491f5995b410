package org.hatask.internal.actuator.endpoint;

import java.io.ByteArrayOutputStream;
import java.lang.reflect.Method;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferUtils;
import org.springframework.http.HttpStatus;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.MediaType;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpRequestDecorator;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.util.ReflectionUtils;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import org.springframework.web.util.pattern.PathPattern;
import org.springframework.web.util.pattern.PathPatternParser;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Applies the {@link EndpointGuard} in WebFlux. The filter has no order, so it runs last, after authentication. Thread-safe. */
public final class ReactiveEndpointGuard implements WebFilter {

    /** Spring 6 and 7 have different names for this status. */
    private static final HttpStatusCode TOO_LARGE = HttpStatusCode.valueOf(413);

    private final EndpointGuard guard;
    private final PathPattern pattern;

    /** Creates the filter for the endpoint at this path. */
    public ReactiveEndpointGuard(EndpointGuard guard, String path) {
        this.guard = guard;
        this.pattern = PathPatternParser.defaultInstance.parse(path + "/**");
    }

    @Override
    public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
        ServerHttpRequest request = exchange.getRequest();
        if (!pattern.matches(request.getPath().pathWithinApplication())) {
            return chain.filter(exchange);
        }
        return exchange.getPrincipal()
                .filter(EndpointAccess::isLogin)
                .hasElement()
                .map(loggedIn -> guard.decide(toGuardRequest(request, loggedIn)))
                .flatMap(decision -> switch (decision) {
                    case ALLOW -> limitBody(exchange, chain);
                    case NOT_FOUND -> Mono.error(new ResponseStatusException(HttpStatus.NOT_FOUND));
                    case FORBIDDEN -> refuse(exchange, HttpStatus.FORBIDDEN, EndpointGuard.LOGIN_REQUIRED);
                });
    }

    /** Reads the body of a command here, because the limit of the codecs is the application's and applies to all of its requests. */
    private static Mono<Void> limitBody(ServerWebExchange exchange, WebFilterChain chain) {
        ServerHttpRequest request = exchange.getRequest();
        if (EndpointGuard.READ_METHODS.contains(request.getMethod().name())) {
            return chain.filter(exchange);
        }
        if (request.getHeaders().getContentLength() > EndpointGuard.MAX_BODY_BYTES) {
            return refuseAndDiscard(exchange);
        }
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        // The excess is discarded before the response, because an earlier response to a chunked request can end in a
        // reset connection.
        return receive(request, body)
                .last()
                .flatMap(size -> size > EndpointGuard.MAX_BODY_BYTES
                        ? refuse(exchange, TOO_LARGE, EndpointGuard.TOO_LARGE)
                        : chain.filter(withBody(exchange, body.toByteArray())));
    }

    /** Responds at once, but ends the exchange after the body. A client that is still sending would otherwise get a reset connection. */
    private static Mono<Void> refuseAndDiscard(ServerWebExchange exchange) {
        Mono<Mono<DataBuffer>> discarded = receive(exchange.getRequest(), new ByteArrayOutputStream())
                .onErrorComplete() // The client may stop sending when it has the response.
                .then(Mono.empty());
        return exchange.getResponse()
                .writeAndFlushWith(Flux.concat(
                        Mono.just(prepareRefusal(exchange, TOO_LARGE, EndpointGuard.TOO_LARGE)), discarded));
    }

    /** Keeps the body up to the limit, discards the excess, and emits the number of bytes so far. */
    private static Flux<Long> receive(ServerHttpRequest request, ByteArrayOutputStream kept) {
        return request.getBody()
                .map(ReactiveEndpointGuard::copyAndRelease)
                .scan(0L, (before, bytes) -> {
                    long size = before + bytes.length;
                    if (size <= EndpointGuard.MAX_BODY_BYTES) {
                        kept.writeBytes(bytes);
                    }
                    return size;
                })
                .takeUntil(size -> size > EndpointGuard.MAX_DISCARDED_BYTES);
    }

    private static byte[] copyAndRelease(DataBuffer buffer) {
        byte[] bytes = new byte[buffer.readableByteCount()];
        buffer.read(bytes);
        DataBufferUtils.release(buffer);
        return bytes;
    }

    private static ServerWebExchange withBody(ServerWebExchange exchange, byte[] body) {
        ServerHttpRequest request = new ServerHttpRequestDecorator(exchange.getRequest()) {
            @Override
            public Flux<DataBuffer> getBody() {
                return body.length == 0
                        ? Flux.empty()
                        : Flux.just(body).map(exchange.getResponse().bufferFactory()::wrap);
            }
        };
        return exchange.mutate().request(request).build();
    }

    private static Mono<Void> refuse(ServerWebExchange exchange, HttpStatusCode status, String json) {
        return exchange.getResponse().writeWith(prepareRefusal(exchange, status, json));
    }

    /** Sets the status and the headers, and returns the body. */
    private static Mono<DataBuffer> prepareRefusal(ServerWebExchange exchange, HttpStatusCode status, String json) {
        ServerHttpResponse response = exchange.getResponse();
        byte[] body = json.getBytes(StandardCharsets.UTF_8);
        response.setStatusCode(status);
        response.getHeaders().setContentType(MediaType.APPLICATION_JSON);
        response.getHeaders().setContentLength(body.length);
        return Mono.just(response.bufferFactory().wrap(body));
    }

    private static EndpointGuard.EndpointRequest toGuardRequest(ServerHttpRequest request, boolean loggedIn) {
        return new EndpointGuard.EndpointRequest(
                request.getPath().value(),
                !EndpointGuard.READ_METHODS.contains(request.getMethod().name()),
                loggedIn,
                protocolOf(request),
                addressOf(request.getLocalAddress()),
                addressOf(request.getRemoteAddress()),
                request.getHeaders().getFirst("Host"),
                request.getHeaders().toSingleValueMap().keySet().stream());
    }

    private static @Nullable String addressOf(@Nullable InetSocketAddress socket) {
        return socket == null || socket.isUnresolved()
                ? null
                : socket.getAddress().getHostAddress();
    }

    /** WebFlux does not expose the protocol, so this method asks the request of Reactor Netty or of the servlet container. */
    private static @Nullable String protocolOf(ServerHttpRequest request) {
        try {
            Object received = ServerHttpRequestDecorator.getNativeRequest(request);
            for (String name : List.of("protocol", "getProtocol")) {
                Method getter = ReflectionUtils.findMethod(received.getClass(), name);
                if (getter != null) {
                    ReflectionUtils.makeAccessible(getter);
                    return String.valueOf(ReflectionUtils.invokeMethod(getter, received));
                }
            }
            return null;
        } catch (IllegalArgumentException | IllegalStateException e) {
            return null; // The request of a test has no server.
        }
    }
}
