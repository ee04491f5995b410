package org.hatask.autoconfigure;

import java.util.stream.Stream;
import org.hatask.internal.node.Engine;
import org.hatask.spi.CandidateSupplier;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.SearchStrategy;
import org.springframework.cloud.loadbalancer.core.ReactorLoadBalancer;
import org.springframework.cloud.loadbalancer.core.ReactorServiceInstanceLoadBalancer;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;

/**
 * Configures Spring Cloud LoadBalancer's child context for the service {@code ha-task}, whose instances are the nodes
 * that may execute a call. This class is not a {@code @Configuration} and is never scanned, because its beans would
 * otherwise apply to all load-balanced clients of the application. An application's configuration for the same service
 * is registered first.
 */
class HaLoadBalancerConfiguration {

    /** Is primary, so that it also wins over a primary supplier in the application's own context. */
    @Bean
    @Primary
    @ConditionalOnMissingBean(value = ServiceInstanceListSupplier.class, search = SearchStrategy.CURRENT)
    ServiceInstanceListSupplier candidateSupplier() {
        return new CandidateSupplier();
    }

    /**
     * Backs off if the application defines a balancer in a configuration for {@code @LoadBalancerClient("ha-task")}.
     * Such a bean is often declared with the wider type {@code ReactorLoadBalancer}, like Spring's own.
     */
    @Bean
    @ConditionalOnMissingBean(value = ReactorLoadBalancer.class, search = SearchStrategy.CURRENT)
    ReactorServiceInstanceLoadBalancer taskLoadBalancer(Engine engine, BeanFactory beans) {
        // Unlike an injection, this lookup prefers the chain in this context to any supplier in the application's own.
        return engine.newLoadBalancer(beans.getBean(ServiceInstanceListSupplier.class));
    }

    /** Overrules the application's defaults for all services. Their beans are defined after this one, which must stay last. */
    @Bean
    static BeanFactoryPostProcessor ignoreDefaults() {
        return beans -> Stream.of(beans.getBeanDefinitionNames())
                .dropWhile(name -> !name.equals("ignoreDefaults"))
                .filter(name -> beans.isTypeMatch(name, ServiceInstanceListSupplier.class)
                        || beans.isTypeMatch(name, ReactorLoadBalancer.class))
                .map(beans::getBeanDefinition)
                .forEach(definition -> {
                    definition.setPrimary(false);
                    definition.setFallback(true);
                });
    }
}
