package org.hatask.internal.autoconfigure;

import jakarta.websocket.server.ServerContainer;
import org.hatask.internal.link.websocket.LinkServer;
import org.hatask.internal.link.websocket.ReactiveLinkServer;
import org.hatask.internal.node.Engine;
import org.hatask.internal.node.LinkClosing;
import org.hatask.internal.node.LinkServerAdapter;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.web.servlet.ServletRegistrationBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.util.StringUtils;
import org.springframework.web.context.WebApplicationContext;

/** Lets the application's web server accept links, unless they are turned off or run in memory. */
@AutoConfiguration(after = HaAutoConfiguration.class)
public class HaLinkAutoConfiguration {

    @Bean
    LinkClosing haLinkClosing(Engine engine, ObjectProvider<LinkServerAdapter> server) {
        return engine.memoryPort() == null && server.getIfAvailable() instanceof LinkServerAdapter.NettyAdapter
                ? LinkClosing.beforeRequestsEnd(engine.transport())
                : LinkClosing.afterRequests(engine.transport());
    }

    private static boolean acceptsLinks(Engine engine, HaProperties properties) {
        return properties.link().enabled() && engine.memoryPort() == null;
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    @ConditionalOnClass(ServerContainer.class)
    static class ServletLinkConfiguration {

        @Bean
        ServletLinks haLinkServer(
                Engine engine,
                HaProperties properties,
                ObjectProvider<ServletRegistrationBean<?>> servlets,
                WebApplicationContext context) {
            ServletLinks links =
                    new ServletLinks(new LinkServer(engine.transport()), servlets.orderedStream(), context);
            links.setEnabled(acceptsLinks(engine, properties));
            return links;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    @ConditionalOnClass(name = "reactor.netty.http.server.HttpServer")
    static class ReactiveLinkConfiguration {

        /** Returns null if links are off. A condition would be fixed at build time by Spring AOT. */
        @Bean
        @Nullable
        ReactiveLinkServer haLinkServer(Engine engine, ApplicationContext context, HaProperties properties) {
            return acceptsLinks(engine, properties) ? new ReactiveLinkServer(engine.transport(), context) : null;
        }

        @Bean
        LinkServerAdapter haLinkServerAdapter(@Value("${spring.webflux.base-path:}") String base) {
            // Normalize the path as WebFlux does: a leading slash and no trailing slash.
            String bare = StringUtils.trimTrailingCharacter(StringUtils.trimLeadingCharacter(base.strip(), '/'), '/');
            return new LinkServerAdapter.NettyAdapter(bare.isEmpty() ? "" : "/" + bare);
        }
    }
}
