package org.hatask.internal.console;

import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.Resource;
import org.springframework.http.MediaType;
import org.springframework.web.servlet.resource.ResourceHttpRequestHandler;

/** Serves the static files of the console (see {@link ConsolePage}) in Spring MVC applications. */
public final class ConsoleFiles extends ResourceHttpRequestHandler {

    public ConsoleFiles() {
        setLocations(List.of(new ClassPathResource(ConsolePage.LOCATION)));
        // A file in a jar may have the same timestamp in two releases, so a browser would keep the outdated file.
        setUseLastModified(false);
    }

    @Override
    protected void setHeaders(HttpServletResponse response, Resource resource, @Nullable MediaType mediaType)
            throws IOException {
        super.setHeaders(response, resource, mediaType);
        ConsolePage.HEADERS.forEach(response::setHeader);
    }
}
