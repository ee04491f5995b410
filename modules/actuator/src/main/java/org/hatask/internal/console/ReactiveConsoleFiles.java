package org.hatask.internal.console;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.Resource;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.web.reactive.resource.ResourceWebHandler;
import org.springframework.web.server.ServerWebExchange;

/** Serves the static files of the console (see {@link ConsolePage}) in WebFlux applications. */
public final class ReactiveConsoleFiles extends ResourceWebHandler {

    public ReactiveConsoleFiles() {
        setLocations(List.of(new ClassPathResource(ConsolePage.LOCATION)));
        // A file in a jar may have the same timestamp in two releases, so a browser would keep the outdated file.
        setUseLastModified(false);
    }

    @Override
    protected void setHeaders(ServerWebExchange exchange, Resource resource, @Nullable MediaType mediaType)
            throws IOException {
        super.setHeaders(exchange, resource, mediaType);
        HttpHeaders headers = exchange.getResponse().getHeaders();
        ConsolePage.HEADERS.forEach(headers::set);
    }
}
