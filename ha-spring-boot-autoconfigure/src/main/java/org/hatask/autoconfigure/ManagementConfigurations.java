package org.hatask.autoconfigure;

import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Map;
import java.util.stream.Stream;
import org.hatask.internal.actuator.endpoint.EndpointGuard;
import org.hatask.internal.actuator.endpoint.HaEndpoint;
import org.hatask.internal.actuator.endpoint.MvcEndpointAdapter;
import org.hatask.internal.actuator.endpoint.ReactiveEndpointGuard;
import org.hatask.internal.actuator.endpoint.ServletEndpointGuard;
import org.hatask.internal.autoconfigure.properties.ConsoleProperties;
import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.hatask.internal.autoconfigure.startup.HaDefaults;
import org.hatask.internal.autoconfigure.web.EndpointExposure;
import org.hatask.internal.console.ConsoleFiles;
import org.hatask.internal.console.ConsoleHandler;
import org.hatask.internal.console.ConsolePage;
import org.hatask.internal.console.ReactiveConsoleFiles;
import org.hatask.internal.console.ReactiveConsoleHandler;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.actuate.autoconfigure.web.ManagementContextConfiguration;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.EndpointAccessResolver;
import org.springframework.boot.actuate.endpoint.web.PathMappedEndpoints;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.web.server.adapter.WebHttpHandlerBuilder;
import org.springframework.web.servlet.DispatcherServlet;
import org.springframework.web.servlet.HandlerInterceptor;
import org.springframework.web.servlet.HandlerMapping;
import org.springframework.web.servlet.handler.MappedInterceptor;
import org.springframework.web.servlet.handler.SimpleUrlHandlerMapping;

/**
 * Installs the {@link EndpointGuard} and the console in each web stack. Spring Boot adds these configurations to the
 * management context if there is a management port, and otherwise to the application context.
 */
final class ManagementConfigurations {

    /** Precedes the application's handlers, which may match every path. */
    private static final int CONSOLE_ORDER = -1;

    private ManagementConfigurations() {}

    @ManagementContextConfiguration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    @ConditionalOnClass(DispatcherServlet.class)
    static class Mvc {

        /**
         * Uses an interceptor, because Spring MVC matches its path exactly like the endpoint's path and calls
         * interceptors after authentication.
         */
        @Bean
        @ConditionalOnAvailableEndpoint(endpoint = HaEndpoint.class)
        MappedInterceptor haEndpointInterceptor(ApplicationContext context) {
            ServletEndpointGuard guard = new ServletEndpointGuard(guard(context));
            String path = path(context);
            return new MappedInterceptor(new String[] {path, path + "/**"}, new HandlerInterceptor() {
                @Override
                public boolean preHandle(HttpServletRequest request, HttpServletResponse response, Object handler)
                        throws IOException {
                    return guard.admits(request, response);
                }
            });
        }

        @Bean
        @ConditionalOnAvailableEndpoint(endpoint = HaEndpoint.class)
        MvcEndpointAdapter haEndpointAdapter(ApplicationContext context) {
            return new MvcEndpointAdapter(path(context));
        }

        @Bean
        @Nullable
        HandlerMapping haConsoleMapping(ApplicationContext context) {
            ConsolePage page = consolePage(context);
            return page == null
                    ? null
                    : new SimpleUrlHandlerMapping(
                            routes(new ConsoleHandler(page), new ConsoleFiles(), context), CONSOLE_ORDER);
        }
    }

    /** Jersey serves the endpoints in a servlet application without a {@code DispatcherServlet}. */
    @ManagementContextConfiguration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    @ConditionalOnMissingBean(type = "org.springframework.web.servlet.DispatcherServlet")
    @ConditionalOnAvailableEndpoint(endpoint = HaEndpoint.class)
    static class Jersey {

        /** After Spring Security, and before Jersey if Jersey runs as a filter. */
        private static final int ORDER = -1;

        /** Looks up the path late, because filters are created before the other beans. */
        @Bean
        FilterRegistrationBean<Filter> haEndpointServletFilter(ApplicationContext context) {
            Filter filter = new ServletEndpointGuard(guard(context)).filter(SingletonSupplier.of(() -> path(context)));
            FilterRegistrationBean<Filter> registration = new FilterRegistrationBean<>(filter);
            registration.setOrder(ORDER);
            return registration;
        }
    }

    @ManagementContextConfiguration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    static class WebFlux {

        @Bean
        @ConditionalOnAvailableEndpoint(endpoint = HaEndpoint.class)
        ReactiveEndpointGuard haEndpointFilter(ApplicationContext context) {
            return new ReactiveEndpointGuard(guard(context), path(context));
        }

        @Bean
        org.springframework.web.reactive.@Nullable HandlerMapping haConsoleMapping(ApplicationContext context) {
            ConsolePage page = consolePage(context);
            return page == null
                    ? null
                    : new org.springframework.web.reactive.handler.SimpleUrlHandlerMapping(
                            routes(new ReactiveConsoleHandler(page), new ReactiveConsoleFiles(), context),
                            CONSOLE_ORDER);
        }
    }

    private static EndpointGuard guard(ApplicationContext context) {
        Environment environment = context.getEnvironment();
        return new EndpointGuard(
                HaDefaults.isEndpointExposedByDefault(environment),
                hidesProxies(context),
                Stream.of("ha.node.host", "server.address", "management.server.address")
                        .map(property -> environment.getProperty(property, ""))
                        .filter(StringUtils::hasText));
    }

    /**
     * Returns whether the headers of proxies may be gone before a filter runs. The properties can come from a source that was added after
     * {@link HaDefaults} had exposed the endpoint. The transformer of WebFlux removes the headers, whereas Spring's filter for servlets only
     * wraps the request.
     */
    private static boolean hidesProxies(ApplicationContext context) {
        return HaDefaults.expectsProxy(context.getEnvironment())
                || context.containsBean(WebHttpHandlerBuilder.FORWARDED_HEADER_TRANSFORMER_BEAN_NAME);
    }

    private static String path(ApplicationContext context) {
        String path = context.getBean(PathMappedEndpoints.class).getPath(EndpointExposure.ID);
        return path == null ? "/actuator/ha" : path;
    }

    /** Returns null if the console is off or HA Task is excluded. A condition would be fixed at build time by Spring AOT. */
    static @Nullable ConsolePage consolePage(ApplicationContext context) {
        HaProperties properties = context.getBeanProvider(HaProperties.class).getIfAvailable();
        if (properties == null || !EndpointExposure.hasConsole(context.getEnvironment())) {
            return null;
        }
        PathMappedEndpoints endpoints = context.getBean(PathMappedEndpoints.class);
        String endpoint = endpoints.getPath(EndpointExposure.ID);
        if (ConsolePage.PATH.equals(endpoint)) {
            throw new InvalidConfigurationPropertyValueException(
                    "management.endpoints.web.base-path",
                    endpoints.getBasePath(),
                    "The endpoint ha would be at " + ConsolePage.PATH
                            + ", which is the path of the console. Choose another base path, or set ha.console.enabled=false.");
        }
        Access access = context.getBean(EndpointAccessResolver.class).accessFor(EndpointExposure.ID, Access.READ_ONLY);
        ConsoleProperties console = properties.console();
        return new ConsolePage(endpoint, access == Access.UNRESTRICTED, console.showValues(), console.logUrl());
    }

    private static Map<String, Object> routes(Object page, Object files, ApplicationContext context) {
        Object initializedFiles = context.getAutowireCapableBeanFactory().initializeBean(files, "haConsoleFiles");
        return Map.of(ConsolePage.PATH, page, ConsolePage.PATH + "/", page, ConsolePage.FILES, initializedFiles);
    }
}
