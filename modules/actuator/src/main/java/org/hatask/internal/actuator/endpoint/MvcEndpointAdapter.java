package org.hatask.internal.actuator.endpoint;

import static org.springframework.http.MediaType.APPLICATION_JSON_VALUE;

import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import org.hatask.internal.actuator.stored.StoreRequests;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.ResponseEntity;
import org.springframework.web.ErrorResponse;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletWebRequest;
import org.springframework.web.method.HandlerMethod;
import org.springframework.web.method.support.InvocableHandlerMethod;
import org.springframework.web.servlet.HandlerMapping;
import org.springframework.web.servlet.ModelAndView;
import org.springframework.web.servlet.mvc.method.AbstractHandlerMethodAdapter;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.type.TypeReference;

/**
 * Calls Spring Boot's handlers of {@link HaEndpoint} in Spring MVC, and reads and writes their JSON. Spring's own adapter would apply the
 * application's message converters and advices. Filters, the mapping of requests, CORS and interceptors precede every adapter, and so still
 * apply. Thread-safe.
 */
public final class MvcEndpointAdapter extends AbstractHandlerMethodAdapter {

    private static final Logger log = LoggerFactory.getLogger(MvcEndpointAdapter.class);

    /** Spring Boot's handler of an operation takes the request and its body. */
    private static final Class<?>[] HANDLER_PARAMETERS = {HttpServletRequest.class, Map.class};

    private final String path;

    /** @param path the path of the endpoint, such as {@code /actuator/ha} */
    public MvcEndpointAdapter(String path) {
        this.path = path;
        setOrder(HIGHEST_PRECEDENCE);
    }

    @Override
    protected boolean supportsInternal(HandlerMethod handler) {
        return Arrays.equals(handler.getMethod().getParameterTypes(), HANDLER_PARAMETERS)
                && RequestContextHolder.currentRequestAttributes()
                                .getAttribute(
                                        HandlerMapping.BEST_MATCHING_PATTERN_ATTRIBUTE, RequestAttributes.SCOPE_REQUEST)
                        instanceof String pattern
                && (pattern.equals(path) || pattern.equals(path + "/**"));
    }

    @Override
    protected @Nullable ModelAndView handleInternal(
            HttpServletRequest request, HttpServletResponse response, HandlerMethod handler) throws Exception {
        byte[] body = readWithinLimit(request);
        if (body == null) {
            refuseLargeBody(request, response);
            return null;
        }
        ResponseEntity<?> result = invoke(handler, request, body);
        response.setStatus(result.getStatusCode().value());
        if (result.hasBody()) {
            // The mapping has selected the endpoint's media types that the client accepts.
            Collection<?> types = (Collection<?>) request.getAttribute(HandlerMapping.PRODUCIBLE_MEDIA_TYPES_ATTRIBUTE);
            boolean wantsPlainJson = String.valueOf(request.getHeader("Accept")).contains(APPLICATION_JSON_VALUE);
            response.setContentType(
                    wantsPlainJson
                            ? APPLICATION_JSON_VALUE
                            : types.iterator().next().toString());
            response.getOutputStream().write(EndpointJson.MAPPER.obtain().writeValueAsBytes(result.getBody()));
        }
        return null;
    }

    /** Returns the body, or null if the body is too large. A request need not declare its length. */
    private static byte @Nullable [] readWithinLimit(HttpServletRequest request) throws IOException {
        if (request.getContentLengthLong() > EndpointGuard.MAX_BODY_BYTES) {
            return null;
        }
        byte[] body = request.getInputStream().readNBytes(EndpointGuard.MAX_BODY_BYTES + 1);
        return body.length > EndpointGuard.MAX_BODY_BYTES ? null : body;
    }

    /**
     * Responds at once, and then discards the body. Many clients read the response only after they have sent the whole body, and Tomcat
     * would reset their connection after 2 MB.
     */
    private static void refuseLargeBody(HttpServletRequest request, HttpServletResponse response) throws IOException {
        byte[] message = EndpointGuard.TOO_LARGE.getBytes(StandardCharsets.UTF_8);
        response.setStatus(HttpServletResponse.SC_REQUEST_ENTITY_TOO_LARGE);
        response.setContentType(APPLICATION_JSON_VALUE);
        response.setContentLength(message.length);
        response.getOutputStream().write(message);
        response.flushBuffer();
        try {
            InputStream body = request.getInputStream();
            byte[] buffer = new byte[8192];
            long discarded = 0;
            int read;
            while (discarded < EndpointGuard.MAX_DISCARDED_BYTES && (read = body.read(buffer)) >= 0) {
                discarded += read;
            }
        } catch (IOException e) {
            log.debug("The client has stopped sending a refused command", e);
        }
    }

    private static ResponseEntity<?> invoke(HandlerMethod handler, HttpServletRequest request, byte[] body)
            throws Exception {
        Map<String, String> parameters;
        try {
            parameters = parse(body);
        } catch (JacksonException e) {
            return error(
                    400, "The body must be one JSON object whose values are texts or numbers. Nothing was changed.");
        }
        try {
            Object result = new InvocableHandlerMethod(handler)
                    .invokeForRequest(new ServletWebRequest(request), null, request, parameters);
            return result instanceof ResponseEntity<?> entity ? entity : ResponseEntity.ok(result);
        } catch (RuntimeException e) {
            if (e instanceof ErrorResponse || e.getClass().getName().startsWith("org.springframework.security.")) {
                throw e; // An access rule of the application has refused the request.
            }
            // An exception handler of the application could respond with 200, which means that a command is done.
            log.error("The request to {} has failed", StoreRequests.sanitize(request.getRequestURI()), e);
            return error(500, "The request has failed. The log of this node has the cause.");
        }
    }

    private static Map<String, String> parse(byte[] body) {
        try (JsonParser parser = EndpointJson.MAPPER.obtain().createParser(body)) {
            return parser.nextToken() == null
                    ? Map.of()
                    : Objects.requireNonNullElse(
                            EndpointJson.MAPPER.obtain().readValue(parser, new TypeReference<Map<String, String>>() {}),
                            Map.of());
        }
    }

    private static ResponseEntity<?> error(int status, String message) {
        return ResponseEntity.status(status).body(new StoreRequests.Message(message));
    }

    /** Spring 6 requires this method, and Spring 7 has removed it. */
    @Override
    @SuppressWarnings("deprecation")
    protected long getLastModifiedInternal(HttpServletRequest request, HandlerMethod handler) {
        return -1;
    }
}
