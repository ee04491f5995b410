package org.hatask.internal.console;

import java.nio.charset.StandardCharsets;
import java.util.function.Function;
import org.hatask.internal.console.ConsolePage.CsrfHeader;
import org.springframework.core.io.buffer.DataBuffer;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.http.server.reactive.ServerHttpResponse;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebHandler;
import reactor.core.publisher.Mono;

/** Serves the {@link ConsolePage} in WebFlux applications. */
public final class ReactiveConsoleHandler implements WebHandler {

    private static final MediaType HTML = new MediaType(MediaType.TEXT_HTML, StandardCharsets.UTF_8);

    private final ConsolePage page;
    private final Function<ServerWebExchange, Mono<CsrfHeader>> csrfHeaderLookup;

    /**
     * Creates the handler.
     *
     * @param csrfHeaderLookup returns the header with the CSRF token of a request, or empty. Called only if
     *     commands are enabled, because the call may create an HTTP session
     */
    public ReactiveConsoleHandler(ConsolePage page, Function<ServerWebExchange, Mono<CsrfHeader>> csrfHeaderLookup) {
        this.page = page;
        this.csrfHeaderLookup = csrfHeaderLookup;
    }

    @Override
    public Mono<Void> handle(ServerWebExchange exchange) {
        Mono<CsrfHeader> token = page.acceptsCommands() ? csrfHeaderLookup.apply(exchange) : Mono.empty();
        return token.map(page::html)
                .switchIfEmpty(Mono.fromSupplier(() -> page.html(null)))
                .flatMap(html -> write(exchange.getResponse(), html.getBytes(StandardCharsets.UTF_8)));
    }

    private static Mono<Void> write(ServerHttpResponse response, byte[] html) {
        HttpHeaders headers = response.getHeaders();
        headers.setContentType(HTML);
        headers.setContentLength(html.length);
        ConsolePage.HEADERS.forEach(headers::set);
        DataBuffer body = response.bufferFactory().wrap(html);
        return response.writeWith(Mono.just(body));
    }
}
