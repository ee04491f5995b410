package org.hatask.internal.autoconfigure;

import jakarta.websocket.server.ServerContainer;
import java.util.List;
import java.util.function.Supplier;
import org.hatask.internal.cluster.ClusterState;
import org.hatask.internal.cluster.MasterElection;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.coordination.Store;
import org.hatask.internal.coordination.StoreLinkReports;
import org.hatask.internal.execute.ArgumentCodec;
import org.hatask.internal.execute.TaskExecutor;
import org.hatask.internal.failure.StuckTaskWatchdog;
import org.hatask.internal.link.ClusterKeys;
import org.hatask.internal.link.LinkServer;
import org.hatask.internal.link.LinkSettings;
import org.hatask.internal.link.LinkTransport;
import org.hatask.internal.link.MemoryNetwork;
import org.hatask.internal.link.MemoryPort;
import org.hatask.internal.link.NodeReport;
import org.hatask.internal.link.Reachability;
import org.hatask.internal.link.ReactiveLinkServer;
import org.hatask.internal.link.TaskReceiver;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.boot.web.servlet.ServletRegistrationBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;
import org.springframework.web.context.WebApplicationContext;

/**
 * Configures the links: the authenticated connections that carry calls and heartbeats between nodes. A link is a
 * WebSocket connection to the application's own web server, or a connection in memory for a standalone node and for
 * tests.
 */
@AutoConfiguration(after = HaCoordinationAutoConfiguration.class)
@EnableConfigurationProperties(HaProperties.class)
public class HaLinkAutoConfiguration {

    @Bean
    TaskReceiver haTaskReceiver(TaskRegistrar registrar, ArgumentCodec codec, TaskExecutor executor) {
        return new TaskReceiver(registrar::registry, codec, executor);
    }

    /** Loads the TLS settings lazily, because the configured certificates may not exist where tests run. */
    @Bean
    @Lazy
    LinkTls haLinkTls(HaProperties properties, ObjectProvider<SslBundles> bundles, Environment environment) {
        return LinkTls.of(properties.link().ssl().bundle(), bundles.getIfAvailable(), environment);
    }

    @Bean(destroyMethod = "close")
    LinkTransport haLinkTransport(
            HaProperties properties,
            ClusterName cluster,
            ClusterState state,
            ClusterKeys keys,
            ArgumentCodec codec,
            TaskReceiver receiver,
            TaskExecutor executor,
            StuckTaskWatchdog stuckTasks,
            MasterElection election,
            ObjectProvider<MemoryPort> memory,
            ObjectProvider<LinkTls> tls) {
        Supplier<Node> self = () -> state.view().self();
        Supplier<NodeReport> report = () -> report(executor, stuckTasks.state())
                .withEpoch(election.mastership().heldEpoch());
        LinkSettings settings = settings(properties.link());
        MemoryPort port = memory.getIfAvailable();
        return port != null
                ? new LinkTransport(cluster.value(), self, keys, codec, receiver, report, settings, port)
                : new LinkTransport(cluster.value(), self, keys, codec, receiver, report, settings, tls.getObject());
    }

    @Bean
    Reachability haReachability(Store store, ClusterState state, LinkTransport transport, HaProperties properties) {
        boolean generatedKey = properties.security().keyBytes() == null
                && properties.coordination().type() == HaProperties.CoordinationProperties.CoordinationType.JDBC;
        return new Reachability(new StoreLinkReports(store), state, transport, generatedKey);
    }

    private static NodeReport report(TaskExecutor executor, StuckTaskWatchdog.WatchdogStatus stuck) {
        List<NodeReport.RunningTask> running = executor.running().stream()
                .map(task -> new NodeReport.RunningTask(
                        task.task(), task.taskId(), task.age().toMillis()))
                .toList();
        return NodeReport.capture(executor.inFlight(), running, stuck.suspect(), stuck.overdue());
    }

    private static LinkSettings settings(HaProperties.LinkProperties link) {
        LinkSettings defaults = LinkSettings.defaults();
        int maxMessage = Math.toIntExact(link.maxMessageSize().toBytes());
        return new LinkSettings(
                link.connectTimeout(),
                link.heartbeatInterval(),
                defaults.missedHeartbeats(),
                maxMessage,
                Math.max(defaults.sendQueueSize(), maxMessage),
                link.maxWaiting() == null
                        ? LinkSettings.defaultMaxWaiting(maxMessage)
                        : link.maxWaiting().toBytes(),
                defaults.departedIdle(),
                defaults.maxHandshakes(),
                defaults.maxServed(),
                defaults.flushTimeout(),
                link.useProxy());
    }

    /** Connects nodes within one process, without a network port. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnBean(MemoryNetwork.class)
    static class MemoryLinkConfiguration {

        @Bean(destroyMethod = "close")
        MemoryPort haMemoryPort(MemoryNetwork network) {
            return new MemoryPort(network);
        }

        @Bean
        LinkClosing haLinkClosing(LinkTransport transport) {
            return LinkClosing.afterRequests(transport);
        }
    }

    /** Accepts links in servlet applications. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnMissingBean(MemoryNetwork.class)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    @ConditionalOnClass(ServerContainer.class)
    static class ServletLinkConfiguration {

        @Bean
        LinkServletPath haLinkServletPath(
                ObjectProvider<ServletRegistrationBean<?>> servlets, HaProperties properties) {
            return new LinkServletPath(
                    servlets.orderedStream(), properties.link().enabled());
        }

        /**
         * Runs before all other filters. A link authenticates itself, so the application's security rules need no
         * exception for links.
         */
        @Bean
        FilterRegistrationBean<LinkServer> haLinkServer(
                LinkTransport transport, HaProperties properties, LinkServletPath path) {
            FilterRegistrationBean<LinkServer> registration = new FilterRegistrationBean<>(new LinkServer(transport));
            registration.addUrlPatterns(path.prefix() + LinkServer.PATH);
            registration.setOrder(Ordered.HIGHEST_PRECEDENCE);
            registration.setAsyncSupported(true);
            registration.setEnabled(properties.link().enabled());
            return registration;
        }

        @Bean
        LinkServerAdapter haLinkServerAdapter(WebApplicationContext context, LinkServletPath path) {
            return new LinkServerAdapter.ServletAdapter(context, path.prefix());
        }

        @Bean
        LinkClosing haLinkClosing(LinkTransport transport) {
            return LinkClosing.afterRequests(transport);
        }
    }

    /** Accepts links in WebFlux applications. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnMissingBean(MemoryNetwork.class)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    @ConditionalOnClass(name = "reactor.netty.http.server.HttpServer")
    static class ReactiveLinkConfiguration {

        /** Returns null if links are off. A condition would be fixed at build time by Spring AOT. */
        @Bean
        @Nullable
        ReactiveLinkServer haLinkServer(LinkTransport transport, ApplicationContext context, HaProperties properties) {
            return properties.link().enabled() ? new ReactiveLinkServer(transport, context) : null;
        }

        @Bean
        LinkClosing haLinkClosing(LinkTransport transport) {
            return LinkClosing.beforeRequestsEnd(transport);
        }

        @Bean
        LinkServerAdapter haLinkServerAdapter(@Value("${spring.webflux.base-path:}") String base) {
            // Normalize the path as WebFlux does: a leading slash and no trailing slash.
            String bare = StringUtils.trimTrailingCharacter(StringUtils.trimLeadingCharacter(base.strip(), '/'), '/');
            return new LinkServerAdapter.NettyAdapter(bare.isEmpty() ? "" : "/" + bare);
        }
    }
}
