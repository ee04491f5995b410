package org.hatask.internal.actuator.endpoint;

import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.WebFilterChain;
import org.springframework.web.util.pattern.PathPattern;
import org.springframework.web.util.pattern.PathPatternParser;
import reactor.core.publisher.Mono;

/** Applies the {@link EndpointGuard} in WebFlux. The filter has no order, so it runs last, after authentication. Thread-safe. */
public final class ReactiveEndpointGuard implements WebFilter {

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
                    case ALLOW -> chain.filter(exchange);
                    case NOT_FOUND -> Mono.error(new ResponseStatusException(HttpStatus.NOT_FOUND));
                    case FORBIDDEN -> requireLogin(exchange.getResponse());
                });
    }

    private static Mono<Void> requireLogin(ServerHttpResponse response) {
        response.setStatusCode(HttpStatus.FORBIDDEN);
        response.getHeaders().setContentType(MediaType.APPLICATION_JSON);
        byte[] body = EndpointGuard.LOGIN_REQUIRED.getBytes(StandardCharsets.UTF_8);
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
