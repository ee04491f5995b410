package org.hatask.autoconfigure;

import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.hatask.internal.masteronly.ColdStandby;
import org.hatask.internal.masteronly.ComponentHost;
import org.hatask.internal.masteronly.ComponentMonitor;
import org.hatask.internal.masteronly.ComponentPostProcessor;
import org.hatask.internal.masteronly.ComponentScanner;
import org.hatask.internal.masteronly.MasterComponents;
import org.hatask.internal.masteronly.MessageListeners;
import org.hatask.internal.node.ClusterParts;
import org.hatask.internal.node.Engine;
import org.hatask.internal.node.NodeLifecycle;
import org.hatask.internal.node.ShutdownDeadline;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.AbstractBeanFactory;
import org.springframework.boot.availability.LivenessState;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Runs the {@code @MasterOnly} beans (components) in every topology. */
@Configuration(proxyBeanMethods = false)
class HaComponentConfiguration {

    @Bean
    static ComponentPostProcessor haComponentPostProcessor(ConfigurableListableBeanFactory beans) {
        return new ComponentPostProcessor(beans);
    }

    @Bean
    static MessageListeners haMessageListeners(
            ConfigurableListableBeanFactory beans, ComponentPostProcessor processor) {
        return new MessageListeners((AbstractBeanFactory) beans, processor);
    }

    @Bean
    MasterComponents haMasterComponents(
            ConfigurableApplicationContext context,
            ComponentPostProcessor processor,
            ObjectProvider<ColdStandby> coldStandby,
            ClusterParts parts,
            HaProperties properties) {
        return new MasterComponents(
                new ComponentScanner(
                        context.getBeanFactory(),
                        processor,
                        () -> context.getBean(Engine.class).tasks(),
                        properties.partitions()),
                new ComponentHost(
                        context,
                        processor,
                        coldStandby.getIfAvailable(),
                        parts.state(),
                        parts::groups,
                        ShutdownDeadline.drainTimeout(context.getEnvironment()),
                        properties.masterOnly().startTimeout(),
                        System::nanoTime));
    }

    @Bean
    ComponentMonitor haComponentMonitor(MasterComponents components, ClusterParts parts, ApplicationContext context) {
        return new ComponentMonitor(
                components,
                parts.state(),
                parts.membership()::publishSelf,
                stuck -> NodeLifecycle.publish(context, stuck ? LivenessState.BROKEN : LivenessState.CORRECT),
                System::nanoTime);
    }
}
