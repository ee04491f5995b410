package org.hatask.internal.console;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;
import org.hatask.internal.console.ConsolePage.CsrfHeader;
import org.jspecify.annotations.Nullable;
import org.springframework.http.MediaType;
import org.springframework.web.HttpRequestHandler;

/** Serves the {@link ConsolePage} in Spring MVC applications. */
public final class ConsoleHandler implements HttpRequestHandler {

    private final ConsolePage page;
    private final Function<HttpServletRequest, @Nullable CsrfHeader> csrfHeaderLookup;

    /**
     * Creates the handler.
     *
     * @param csrfHeaderLookup returns the header with the CSRF token of a request, or null. Called only if commands
     *     are enabled, because the call may create an HTTP session
     */
    public ConsoleHandler(ConsolePage page, Function<HttpServletRequest, @Nullable CsrfHeader> csrfHeaderLookup) {
        this.page = page;
        this.csrfHeaderLookup = csrfHeaderLookup;
    }

    @Override
    public void handleRequest(HttpServletRequest request, HttpServletResponse response) throws IOException {
        byte[] html = page.html(page.acceptsCommands() ? csrfHeaderLookup.apply(request) : null)
                .getBytes(StandardCharsets.UTF_8);
        response.setContentType(MediaType.TEXT_HTML_VALUE);
        response.setCharacterEncoding(StandardCharsets.UTF_8.name());
        response.setContentLength(html.length);
        ConsolePage.HEADERS.forEach(response::setHeader);
        response.getOutputStream().write(html);
    }
}
