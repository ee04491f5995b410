package org.hatask.internal.autoconfigure;

import org.hatask.StandbyException;
import org.hatask.internal.masteronly.ColdStandby;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionMessage;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.http.HttpStatus;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.server.WebExceptionHandler;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.ModelAndView;
import reactor.core.publisher.Mono;

/**
 * Configures cold standby, in which {@code @MasterOnly} beans exist only on the primary, which is the master of the
 * primary-backup topology. On the other nodes, using such a bean throws a {@link StandbyException}.
 */
@AutoConfiguration(after = HaAutoConfiguration.class)
@ConditionalOnProperty(prefix = "ha", name = "standalone", havingValue = "false", matchIfMissing = true)
@Conditional(HaStandbyAutoConfiguration.OnColdStandby.class)
public class HaStandbyAutoConfiguration {

    @Bean
    static ColdStandby haColdStandby(ConfigurableListableBeanFactory beans) {
        return new ColdStandby(beans);
    }

    /**
     * Responds with 503 to a request that needs a bean of the primary, unless the application handles the exception.
     */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(HandlerExceptionResolver.class)
    static class ServletStandbyConfiguration {

        @Bean
        HandlerExceptionResolver haStandbyExceptionResolver() {
            return (request, response, handler, error) -> {
                if (!(error instanceof StandbyException) || response.isCommitted()) {
                    return null;
                }
                try {
                    response.sendError(503, error.getMessage());
                } catch (java.io.IOException e) {
                    return null;
                }
                return new ModelAndView();
            };
        }
    }

    /** Responds with 503 to a WebFlux request that needs a bean of the primary. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    static class ReactiveStandbyConfiguration {

        /** Runs before Spring Boot's default handler, which renders an error page for every exception. */
        @Bean
        @Order(-2)
        WebExceptionHandler haStandbyExceptionHandler() {
            return (exchange, error) -> error instanceof StandbyException
                    ? Mono.error(new ResponseStatusException(HttpStatus.SERVICE_UNAVAILABLE, error.getMessage(), error))
                    : Mono.error(error);
        }
    }

    /**
     * Matches cold standby. Conditions run before beans exist, so this class reads the environment directly. {@link
     * HaProperties} validates the values later.
     */
    static final class OnColdStandby extends SpringBootCondition {

        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            ConditionMessage.Builder message = ConditionMessage.forCondition("cold standby");
            try {
                return isConfigured(context.getEnvironment())
                        ? ConditionOutcome.match(message.because("the backup's beans are not started"))
                        : ConditionOutcome.noMatch(message.because("cold standby is not configured"));
            } catch (BindException e) {
                return ConditionOutcome.noMatch(message.because("ha.topology or ha.standby is invalid"));
            }
        }

        /**
         * Returns whether cold standby is configured.
         *
         * @throws BindException if {@code ha.topology} or {@code ha.standby} is invalid
         */
        static boolean isConfigured(Environment environment) {
            Binder binder = Binder.get(environment);
            return binder.bind("ha.topology", HaProperties.Topology.class).orElse(HaProperties.Topology.CLUSTER)
                            == HaProperties.Topology.PRIMARY_BACKUP
                    && binder.bind("ha.standby", HaProperties.Standby.class).orElse(HaProperties.Standby.WARM)
                            == HaProperties.Standby.COLD;
        }
    }
}
