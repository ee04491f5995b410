package org.hatask.internal.actuator.endpoint;

import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/** Applies the {@link EndpointGuard} to servlet requests. Thread-safe. */
public final class ServletEndpointGuard {

    private static final Pattern JSON = Pattern.compile("(?i)application/([\\w.-]+\\+)?json\\s*(;.*)?");

    private final EndpointGuard guard;

    public ServletEndpointGuard(EndpointGuard guard) {
        this.guard = guard;
    }

    /** Returns a filter that guards the endpoint at this path in Jersey. */
    public Filter filter(Supplier<String> path) {
        return (request, response, chain) -> {
            HttpServletRequest http = (HttpServletRequest) request;
            HttpServletResponse answer = (HttpServletResponse) response;
            if (!isBelow(path.get() + "/", http) || (admits(http, answer) && admitsContentType(http, answer))) {
                chain.doFilter(request, response);
            }
        };
    }

    /**
     * Requires JSON for a command, as Spring MVC and WebFlux do. Jersey also accepts a request without a type, which any
     * web page can make a browser send.
     */
    private static boolean admitsContentType(HttpServletRequest request, HttpServletResponse response)
            throws IOException {
        if (EndpointGuard.READ_METHODS.contains(request.getMethod())
                || JSON.matcher(String.valueOf(request.getContentType())).matches()) {
            return true;
        }
        response.sendError(HttpServletResponse.SC_UNSUPPORTED_MEDIA_TYPE);
        return false;
    }

    /**
     * Returns whether the request is for the path or below. If Jersey runs as a filter, there is no path info, and
     * the servlet path starts with Jersey's application path. The path may then appear anywhere.
     */
    private static boolean isBelow(String path, HttpServletRequest request) {
        String pathInfo = request.getPathInfo();
        return pathInfo == null ? (request.getServletPath() + "/").contains(path) : (pathInfo + "/").startsWith(path);
    }

    /** Returns whether the request may continue. Otherwise an error has been sent. */
    public boolean admits(HttpServletRequest request, HttpServletResponse response) throws IOException {
        EndpointGuard.AccessDecision decision = guard.decide(toGuardRequest(request));
        switch (decision) {
            case ALLOW -> {}
            case NOT_FOUND -> response.sendError(HttpServletResponse.SC_NOT_FOUND);
            case FORBIDDEN -> {
                response.setStatus(HttpServletResponse.SC_FORBIDDEN);
                response.setContentType("application/json");
                response.getOutputStream().write(EndpointGuard.LOGIN_REQUIRED.getBytes(StandardCharsets.UTF_8));
            }
        }
        return decision == EndpointGuard.AccessDecision.ALLOW;
    }

    private static EndpointGuard.EndpointRequest toGuardRequest(HttpServletRequest request) {
        HttpServletRequest received = received(request);
        return new EndpointGuard.EndpointRequest(
                request.getRequestURI(),
                !EndpointGuard.READ_METHODS.contains(request.getMethod()),
                request.getUserPrincipal() != null,
                received.getProtocol(),
                received.getLocalAddr(),
                received.getRemoteAddr(),
                received.getHeader("Host"),
                Collections.list(received.getHeaderNames()).stream());
    }

    /** Unwraps the request, because Spring's {@code ForwardedHeaderFilter} hides the headers of proxies. */
    private static HttpServletRequest received(HttpServletRequest request) {
        return request instanceof HttpServletRequestWrapper wrapper
                ? received((HttpServletRequest) wrapper.getRequest())
                : request;
    }
}
