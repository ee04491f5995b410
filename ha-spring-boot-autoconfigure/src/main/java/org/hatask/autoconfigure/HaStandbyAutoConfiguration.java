package org.hatask.autoconfigure;

import java.io.IOException;
import org.hatask.StandbyException;
import org.hatask.internal.autoconfigure.startup.OnColdStandby;
import org.hatask.internal.masteronly.ColdStandby;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.annotation.Order;
import org.springframework.http.HttpStatus;
import org.springframework.web.server.ResponseStatusException;
import org.springframework.web.server.WebExceptionHandler;
import org.springframework.web.servlet.HandlerExceptionResolver;
import org.springframework.web.servlet.ModelAndView;
import reactor.core.publisher.Mono;

/**
 * Configures cold standby, in which {@link org.hatask.MasterOnly @MasterOnly} beans exist only on the primary. On a
 * backup, using such a bean throws a {@link StandbyException}, and a web request then gets the status 503.
 *
 * <p>Applies with {@code ha.topology=primary-backup} and {@code ha.standby=cold}, unless the node is standalone.
 */
@AutoConfiguration(after = HaAutoConfiguration.class)
@ConditionalOnProperty(prefix = "ha", name = "standalone", havingValue = "false", matchIfMissing = true)
@Conditional(OnColdStandby.class)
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
                } catch (IOException e) {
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
}
