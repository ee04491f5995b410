package org.hatask.internal.console;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.ClassPathResource;
import org.springframework.util.ClassUtils;
import org.springframework.web.util.HtmlUtils;

/**
 * Renders the HTML of the console, a web page for operators that displays {@code /actuator/ha} and sends commands to
 * that endpoint. This class serves both Spring MVC and WebFlux. Handlers serve {@link #html} at {@link #PATH} and the
 * files from {@link #LOCATION} at {@link #FILES}, both with {@link #HEADERS}.
 *
 * <p>All URLs in the page are relative, so the console also works behind a context path or a proxy, and on a management
 * port.
 */
public final class ConsolePage {

    public static final String PATH = "/ha";

    /** The target of the redirect from the path with a trailing slash, where the relative URLs of the page would be wrong. */
    static final String WITHOUT_SLASH = ".." + PATH;

    /** The path pattern of the static files. WebFlux would not recognize a plain {@code console.*} as a pattern. */
    public static final String FILES = PATH + "/{file:console[.].*}";

    /** The class path location of the HTML. */
    public static final String TEMPLATE = "org/hatask/internal/console/page.html";

    /** The class path location of the static files. */
    public static final String LOCATION = "org/hatask/internal/console/assets/";

    /** Response headers that forbid framing, inline scripts and styles, and requests to other origins. */
    public static final Map<String, String> HEADERS = Map.of(
            "Content-Security-Policy",
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
                    + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
            "X-Content-Type-Options",
            "nosniff",
            "Referrer-Policy",
            "no-referrer",
            "Cache-Control",
            "no-cache");

    private static final boolean HAS_SPRING_SECURITY =
            ClassUtils.isPresent("org.springframework.security.web.csrf.CsrfToken", ConsolePage.class.getClassLoader());

    private final String template;
    private final boolean acceptsCommands;

    /**
     * Creates the page.
     *
     * @param endpoint the endpoint's path from the same root as {@link #PATH}, such as {@code /actuator/ha}. If null,
     *     the page reports that the endpoint is not exposed
     * @param commands whether the endpoint accepts commands
     * @param showsValues whether the endpoint shows and searches the values of tasks
     * @param logUrl the checked template for the link from an attempt to its log lines; null for no link
     */
    public ConsolePage(@Nullable String endpoint, boolean commands, boolean showsValues, @Nullable String logUrl) {
        // Without the leading slash, the URL is relative to the page.
        String url = endpoint == null ? "" : endpoint.substring(1);
        this.acceptsCommands = commands;
        try {
            this.template = new ClassPathResource(TEMPLATE)
                    .getContentAsString(StandardCharsets.UTF_8)
                    .replace("{endpoint}", HtmlUtils.htmlEscape(url))
                    .replace("{commands}", Boolean.toString(commands))
                    .replace("{values}", Boolean.toString(showsValues))
                    .replace("{log-url}", logUrl == null ? "" : HtmlUtils.htmlEscape(logUrl));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns whether to look up a CSRF token. Only commands need the token, and the lookup may create an HTTP session. */
    boolean needsToken() {
        return acceptsCommands && HAS_SPRING_SECURITY;
    }

    /**
     * Returns the HTML.
     *
     * @param token the CSRF token that commands must carry, or null if none is required
     */
    public String html(@Nullable CsrfHeader token) {
        return template.replace("{token-header}", token == null ? "" : HtmlUtils.htmlEscape(token.header()))
                .replace("{token}", token == null ? "" : HtmlUtils.htmlEscape(token.value()));
    }

    /** The name and value of the header that carries a CSRF token. */
    public record CsrfHeader(String header, String value) {}
}
