package org.hatask.internal.autoconfigure;

import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletRequestWrapper;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hatask.internal.actuator.EndpointGuard;
import org.hatask.internal.actuator.HaEndpoint;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.actuate.autoconfigure.web.ManagementContextConfiguration;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.web.PathMappedEndpoints;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.http.HttpStatus;
import org.springframework.http.server.reactive.ServerHttpRequest;
import org.springframework.util.StringUtils;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.server.ServerWebExchange;
import org.springframework.web.server.WebFilter;
import org.springframework.web.server.adapter.WebHttpHandlerBuilder;
import org.springframework.web.servlet.DispatcherServlet;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.handler.MappedInterceptor;
import org.springframework.web.util.pattern.PathPattern;
import org.springframework.web.util.pattern.PathPatternParser;
import reactor.core.publisher.Mono;

/**
 * Installs the {@link EndpointGuard} in front of {@code /actuator/ha} to reject requests from untrusted hosts, on the
 * application's port or on the management port.
 */
@ManagementContextConfiguration(proxyBeanMethods = false)
@ConditionalOnWebApplication
@ConditionalOnAvailableEndpoint(endpoint = HaEndpoint.class)
class HaEndpointGuardConfiguration {

    private static final Set<String> READ_METHODS = Set.of("GET", "HEAD", "OPTIONS");

    @Bean
    EndpointGuard haEndpointGuard(ConfigurableEnvironment environment) {
        return new EndpointGuard(
                HaDefaults.isEndpointExposedByDefault(environment),
                Stream.of("ha.node.host", "server.address", "management.server.address")
                        .map(property -> environment.getProperty(property, ""))
                        .filter(StringUtils::hasText));
    }

    private static String path(PathMappedEndpoints endpoints) {
        String path = endpoints.getPath(EndpointId.of("ha"));
        return path == null ? "/actuator/ha" : path;
    }

    /** Guards the endpoint in Spring MVC applications. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    @ConditionalOnClass(DispatcherServlet.class)
    static class MvcGuardConfiguration {

        /**
         * Uses an interceptor, because Spring MVC matches its path exactly like the endpoint's path and calls
         * interceptors after authentication.
         */
        @Bean
        MappedInterceptor haEndpointInterceptor(EndpointGuard guard, PathMappedEndpoints endpoints) {
            String path = path(endpoints);
            return new MappedInterceptor(new String[] {path, path + "/**"}, new HandlerInterceptor() {
                @Override
                public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler)
                        throws IOException {
                    return ServletGuard.admits(guard, request, response);
                }
            });
        }
    }

    /**
     * Guards the endpoint in Jersey, which serves the endpoints in a servlet application without a {@code
     * DispatcherServlet}.
     */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    @ConditionalOnMissingBean(type = "org.springframework.web.servlet.DispatcherServlet")
    static class JerseyGuardConfiguration {

        /** After Spring Security, and before Jersey if Jersey runs as a filter. */
        private static final int ORDER = -1;

        /** Looks up the endpoints late, because filters are created before the other beans. */
        @Bean
        FilterRegistrationBean<Filter> haEndpointServletFilter(
                EndpointGuard guard, ObjectProvider<PathMappedEndpoints> endpoints) {
            Supplier<String> path = SingletonSupplier.of(() -> path(endpoints.getObject()) + "/");
            FilterRegistrationBean<Filter> registration = new FilterRegistrationBean<>((request, response, chain) -> {
                HttpServletRequest http = (HttpServletRequest) request;
                if (!isBelow(path.get(), http) || ServletGuard.admits(guard, http, (HttpServletResponse) response)) {
                    chain.doFilter(request, response);
                }
            });
            registration.setOrder(ORDER);
            return registration;
        }

        /**
         * Returns whether the request is for the path or below. If Jersey runs as a filter, there is no path info, and
         * the servlet path starts with Jersey's application path. The path may then appear anywhere.
         */
        private static boolean isBelow(String path, HttpServletRequest request) {
            String pathInfo = request.getPathInfo();
            return pathInfo == null
                    ? (request.getServletPath() + "/").contains(path)
                    : (pathInfo + "/").startsWith(path);
        }
    }

    /** Applies the guard to a servlet request. A separate class, because reactive applications lack the servlet API. */
    private static final class ServletGuard {

        /** Returns whether the request may continue. Otherwise an error has been sent. */
        static boolean admits(EndpointGuard guard, HttpServletRequest request, HttpServletResponse response)
                throws IOException {
            return switch (guard.decide(toGuardRequest(request))) {
                case ALLOW -> true;
                case NOT_FOUND -> {
                    response.sendError(HttpServletResponse.SC_NOT_FOUND);
                    yield false;
                }
                case FORBIDDEN -> {
                    response.sendError(HttpServletResponse.SC_FORBIDDEN);
                    yield false;
                }
            };
        }

        /**
         * Describes the request for the guard. An HTTP/1.0 request gets no local address and therefore counts as
         * remote: by default, an nginx proxy uses that version and adds no header.
         */
        private static EndpointGuard.EndpointRequest toGuardRequest(HttpServletRequest request) {
            HttpServletRequest received = received(request);
            return new EndpointGuard.EndpointRequest(
                    !READ_METHODS.contains(request.getMethod()),
                    request.getUserPrincipal() != null,
                    received.getProtocol().equals("HTTP/1.0") ? null : received.getLocalAddr(),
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

    /** Guards the endpoint in WebFlux applications. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    static class ReactiveGuardConfiguration {

        /** Creates the filter without an order, so that the filter runs last, after authentication. */
        @Bean
        WebFilter haEndpointFilter(EndpointGuard guard, PathMappedEndpoints endpoints, BeanFactory beans) {
            PathPattern pattern = PathPatternParser.defaultInstance.parse(path(endpoints) + "/**");
            // This transformer removes the headers that identify a proxied request.
            boolean behindProxy = beans.containsBean(WebHttpHandlerBuilder.FORWARDED_HEADER_TRANSFORMER_BEAN_NAME);
            return (exchange, chain) ->
                    pattern.matches(exchange.getRequest().getPath().pathWithinApplication())
                            ? isLoggedIn(exchange)
                                    .flatMap(loggedIn -> refusal(guard, exchange, loggedIn, behindProxy))
                                    .switchIfEmpty(Mono.defer(() -> chain.filter(exchange)))
                            : chain.filter(exchange);
        }

        private static Mono<Boolean> isLoggedIn(ServerWebExchange exchange) {
            return exchange.getPrincipal().hasElement();
        }

        /** Returns an error signal if the guard rejects the request, and an empty result otherwise. */
        private static Mono<Void> refusal(
                EndpointGuard guard, ServerWebExchange exchange, boolean loggedIn, boolean behindProxy) {
            return switch (guard.decide(toGuardRequest(exchange.getRequest(), loggedIn, behindProxy))) {
                case ALLOW -> Mono.empty();
                case NOT_FOUND -> Mono.error(new ResponseStatusException(HttpStatus.NOT_FOUND));
                case FORBIDDEN -> Mono.error(new ResponseStatusException(HttpStatus.FORBIDDEN));
            };
        }

        private static EndpointGuard.EndpointRequest toGuardRequest(
                ServerHttpRequest request, boolean loggedIn, boolean behindProxy) {
            InetSocketAddress local = request.getLocalAddress();
            return new EndpointGuard.EndpointRequest(
                    !READ_METHODS.contains(request.getMethod().name()),
                    loggedIn,
                    behindProxy || local == null || local.isUnresolved()
                            ? null
                            : local.getAddress().getHostAddress(),
                    request.getHeaders().getFirst("Host"),
                    request.getHeaders().toSingleValueMap().keySet().stream());
        }
    }
}
