package org.hatask.internal.actuator.endpoint;

import java.io.ByteArrayOutputStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.core.io.buffer.DataBufferUtils;
import org.springframework.http.HttpStatus;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.MediaType;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpRequestDecorator;
import org.springframework.http.server.reactive.ServerHttpResponse;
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
    private final boolean behindProxy;

    /**
     * Creates the filter for the endpoint at this path.
     *
     * @param behindProxy whether the application removes the headers that identify a proxied request
     */
    public ReactiveEndpointGuard(EndpointGuard guard, String path, boolean behindProxy) {
        this.guard = guard;
        this.pattern = PathPatternParser.defaultInstance.parse(path + "/**");
        this.behindProxy = behindProxy;
    }

    @Override
    public Mono<Void> filter(ServerWebExchange exchange, WebFilterChain chain) {
        ServerHttpRequest request = exchange.getRequest();
        if (!pattern.matches(request.getPath().pathWithinApplication())) {
            return chain.filter(exchange);
        }
        return exchange.getPrincipal()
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
            return refuse(exchange, TOO_LARGE, EndpointGuard.TOO_LARGE);
        }
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        // The excess is discarded before the response, because an earlier response to a chunked request can end in a
        // reset connection.
        return request.getBody()
                .map(ReactiveEndpointGuard::copyAndRelease)
                .scan(0L, (before, bytes) -> {
                    long size = before + bytes.length;
                    if (size <= EndpointGuard.MAX_BODY_BYTES) {
                        body.writeBytes(bytes);
                    }
                    return size;
                })
                .takeUntil(size -> size > EndpointGuard.MAX_DISCARDED_BYTES)
                .last()
                .flatMap(size -> size > EndpointGuard.MAX_BODY_BYTES
                        ? refuse(exchange, TOO_LARGE, EndpointGuard.TOO_LARGE)
                        : chain.filter(withBody(exchange, body.toByteArray())));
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
        ServerHttpResponse response = exchange.getResponse();
        response.setStatusCode(status);
        response.getHeaders().setContentType(MediaType.APPLICATION_JSON);
        byte[] body = json.getBytes(StandardCharsets.UTF_8);
        return response.writeWith(Mono.just(response.bufferFactory().wrap(body)));
    }

    private EndpointGuard.EndpointRequest toGuardRequest(ServerHttpRequest request, boolean loggedIn) {
        InetSocketAddress local = request.getLocalAddress();
        return new EndpointGuard.EndpointRequest(
                request.getPath().value(),
                !EndpointGuard.READ_METHODS.contains(request.getMethod().name()),
                loggedIn,
                behindProxy || local == null || local.isUnresolved()
                        ? null
                        : local.getAddress().getHostAddress(),
                request.getHeaders().getFirst("Host"),
                request.getHeaders().toSingleValueMap().keySet().stream());
    }
}
