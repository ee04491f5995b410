package org.hatask.internal.console;

import java.util.function.Function;
import org.hatask.internal.console.ConsolePage.CsrfHeader;
import org.springframework.security.web.server.csrf.CsrfToken;
import org.springframework.web.server.ServerWebExchange;
import reactor.core.publisher.Mono;

/**
 * Reads Spring Security's CSRF token from a WebFlux exchange. The {@link ConsolePage} must send the token with every
 * command. The token is absent if CSRF protection is disabled.
 */
public final class ReactiveSecurityTokens implements Function<ServerWebExchange, Mono<CsrfHeader>> {

    @Override
    public Mono<CsrfHeader> apply(ServerWebExchange exchange) {
        return exchange.getAttribute(CsrfToken.class.getName()) instanceof Mono<?> token
                ? token.cast(CsrfToken.class).map(known -> new CsrfHeader(known.getHeaderName(), known.getToken()))
                : Mono.empty();
    }
}
