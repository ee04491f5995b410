package org.hatask.autoconfigure;

import java.time.Clock;
import java.util.Set;
import org.hatask.internal.actuator.alert.AlertFormat;
import org.hatask.internal.actuator.alert.AlertSender;
import org.hatask.internal.actuator.alert.Webhook;
import org.hatask.internal.actuator.endpoint.CommandParameterCheck;
import org.hatask.internal.actuator.endpoint.EndpointAccess;
import org.hatask.internal.actuator.endpoint.EndpointJson;
import org.hatask.internal.actuator.endpoint.HaEndpoint;
import org.hatask.internal.actuator.endpoint.HaHealth;
import org.hatask.internal.actuator.endpoint.HaOverviewExtension;
import org.hatask.internal.actuator.endpoint.HaReporter;
import org.hatask.internal.actuator.endpoint.RecentEvents;
import org.hatask.internal.actuator.status.ConcernEvents;
import org.hatask.internal.actuator.status.OutageLog;
import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.hatask.internal.autoconfigure.startup.HaDefaults;
import org.hatask.internal.autoconfigure.store.ClusterAccess;
import org.hatask.internal.autoconfigure.web.Architectures;
import org.hatask.internal.autoconfigure.web.EndpointExposure;
import org.hatask.internal.durable.DurableTasks;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.model.TaskStore;
import org.hatask.internal.jdbc.transaction.TransactionalTasks;
import org.hatask.internal.node.ClusterParts;
import org.hatask.internal.node.Engine;
import org.hatask.internal.supervision.Supervisor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.EndpointAccessResolver;
import org.springframework.boot.actuate.endpoint.OperationFilter;
import org.springframework.boot.actuate.endpoint.Show;
import org.springframework.boot.actuate.endpoint.web.WebOperation;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * Configures the endpoint {@code /actuator/ha}, the health report, the outage log and the alerts.
 *
 * <p>Applies if Spring Boot's actuator is on the class path and {@link HaAutoConfiguration} is active.
 */
@AutoConfiguration(
        after = {HaAutoConfiguration.class, HaStandbyAutoConfiguration.class},
        afterName = "org.springframework.boot.actuate.autoconfigure.endpoint.EndpointAutoConfiguration")
@ConditionalOnClass(
        name = {
            "org.springframework.boot.actuate.endpoint.annotation.Endpoint",
            "org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint"
        })
@ConditionalOnBean(Engine.class)
public class HaEndpointAutoConfiguration {

    private static final Logger log = LoggerFactory.getLogger(HaEndpointAutoConfiguration.class);

    private static final Set<String> DEFAULT_ROLES = Set.of("OPERATOR");

    @Bean
    @ConditionalOnAvailableEndpoint
    HaEndpoint haEndpoint(
            HaReporter reporter, ClusterParts parts, TaskManager durable, DurableTasks tasks, HaProperties properties) {
        return new HaEndpoint(
                reporter,
                parts,
                durable,
                tasks,
                properties.taskStore().encrypt(),
                properties.console().showValues());
    }

    /** Explains the 404 that follows a move from the development server, the only store that exposes the endpoint by default. */
    @Bean
    @ConditionalOnWebApplication
    SmartInitializingSingleton haExposureAdvice(HaProperties properties, Environment environment) {
        return () -> {
            boolean isExpected = !properties.standalone() || EndpointExposure.hasConsole(environment);
            if (isExpected && EndpointExposure.of(environment) == EndpointExposure.NONE) {
                log.info("/actuator/ha is not exposed over HTTP. To use it or the console, add ha to"
                        + " management.endpoints.web.exposure.include, as in 'health,ha', and protect the endpoint");
            }
        };
    }

    @Bean
    CommandParameterCheck haCommandParameterCheck() {
        return new CommandParameterCheck();
    }

    /**
     * Each advisor wraps those that were declared before it. This one must follow Spring Boot's cache, which would give a response with
     * details to a reader without the role.
     */
    @Bean
    EndpointAccess haEndpointAccess(Environment environment, ObjectProvider<EndpointAccessResolver> access) {
        Binder binder = Binder.get(environment);
        Bindable<Set<String>> roles = Bindable.setOf(String.class);
        return new EndpointAccess(
                binder.bind("management.endpoint.ha.show-details", Show.class).orElseGet(() -> Show.WHEN_AUTHORIZED),
                binder.bind("management.endpoint.ha.roles", roles).orElseGet(() -> DEFAULT_ROLES),
                binder.bind("management.endpoint.ha.command-roles", roles).orElseGet(() -> DEFAULT_ROLES),
                access.stream()
                        .anyMatch(
                                each -> each.accessFor(EndpointExposure.ID, Access.READ_ONLY) == Access.UNRESTRICTED));
    }

    /** Must follow the other advisors, so that it also converts their refusals. */
    @Bean
    EndpointJson haEndpointJson() {
        return new EndpointJson();
    }

    @Bean
    @ConditionalOnAvailableEndpoint
    @Conditional(EndpointExposure.OnOverview.class)
    HaOverviewExtension haOverviewExtension(HaReporter reporter) {
        return new HaOverviewExtension(reporter);
    }

    /**
     * Restricts the endpoint if only {@link HaDefaults} has exposed it. All operations are then removed if the guard
     * against remote requests is not exact, and all but the overview unless the exposure is
     * {@link EndpointExposure#FULL}. A removed operation gets no mapping in any web stack, so no request can reach it.
     */
    @Bean
    OperationFilter<WebOperation> haWebOperationFilter(ApplicationContext context) {
        return (operation, endpoint, defaultAccess) -> {
            Environment environment = context.getEnvironment();
            if (!endpoint.equals(EndpointExposure.ID) || !HaDefaults.isEndpointExposedByDefault(environment)) {
                return true;
            }
            return !usesJersey(context)
                    && (EndpointExposure.of(environment) == EndpointExposure.FULL
                            || (context.containsBean("haOverviewExtension")
                                    && HaOverviewExtension.isOverview(operation)));
        };
    }

    /**
     * Returns whether this is a servlet application without a {@code DispatcherServlet} bean, in which Jersey serves the
     * endpoints. {@link ManagementConfigurations} matches paths exactly like WebFlux and Spring MVC, but not like Jersey.
     */
    private static boolean usesJersey(ApplicationContext context) {
        if (!context.containsBean("servletContext")) {
            return false;
        }
        String mvc = "org.springframework.web.servlet.DispatcherServlet";
        ClassLoader loader = context.getClassLoader();
        return !ClassUtils.isPresent(mvc, loader)
                || context.getBeanNamesForType(ClassUtils.resolveClassName(mvc, loader), false, false).length == 0;
    }

    @Bean
    RecentEvents haRecentEvents(ClusterParts parts, Engine engine) {
        Clock clock = Clock.systemUTC();
        // Without a link, only the session tells: it outlasts its node by more than half of its timeout.
        RecentEvents events = new RecentEvents(
                engine.transport()::isLeaving,
                node -> engine.transport()
                        .silentSince(node)
                        .orElseGet(() -> clock.instant()
                                .minus(parts.store().sessionTimeout().dividedBy(2))),
                clock);
        parts.state().addListener(events);
        return events;
    }

    @Bean
    HaReporter haReporter(
            HaProperties properties,
            ClusterAccess access,
            Engine engine,
            RecentEvents events,
            TaskManager durable,
            ListableBeanFactory beans,
            Supervisor supervisor) {
        HaReporter reporter = new HaReporter(
                engine,
                Architectures.of(properties, access),
                events,
                durable.reads()::status,
                durable::countClaims,
                task -> beans.getBeanProvider(TaskStore.class).stream()
                        .anyMatch(store -> new TransactionalTasks(beans, store).includes(task)),
                supervisor,
                Clock.systemUTC());
        engine.transport().setStatisticsSupplier(reporter::statistics);
        return reporter;
    }

    @Bean
    HaHealth haHealth(Engine engine, HaReporter reporter) {
        return new HaHealth(engine.cluster(), engine.components(), reporter);
    }

    @Bean
    OutageLog haOutageLog(HaReporter reporter, ClusterParts parts, AlertSender alerts) {
        return new OutageLog(reporter::evaluate, new ConcernEvents(parts.events()::publish), alerts::onStatus);
    }

    /** Has no condition on the URL, because ahead-of-time processing would evaluate that condition during the build. */
    @Bean
    AlertSender haAlertSender(HaProperties properties, ClusterParts parts, Environment environment) {
        // The tests of an application read its properties.
        // They must not post to the team's chat, and may lack its secret.
        String url = properties.standalone() ? null : properties.alerts().webhookUrl();
        Webhook webhook =
                url == null ? null : new Webhook(url, properties.alerts().body());
        AlertFormat format = new AlertFormat(
                environment.getProperty("spring.application.name", parts.name()),
                properties.taskStore().encrypt());
        return new AlertSender(webhook, format, parts.state(), parts.membership()::publishSelf, System::nanoTime);
    }
}
