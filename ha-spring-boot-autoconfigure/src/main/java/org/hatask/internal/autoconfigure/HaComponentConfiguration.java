package org.hatask.internal.autoconfigure;

import org.hatask.internal.component.ComponentHost;
import org.hatask.internal.component.ComponentMonitor;
import org.hatask.internal.component.ComponentScanner;
import org.hatask.internal.component.MarkedBeans;
import org.hatask.internal.component.MasterComponents;
import org.hatask.internal.component.MessageListeners;
import org.hatask.internal.node.ClusterParts;
import org.hatask.internal.node.Engine;
import org.hatask.internal.node.NodeLifecycle;
import org.hatask.internal.node.ShutdownDeadline;
import org.hatask.internal.standby.MasterOnlyBeans;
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
    static MarkedBeans haMarkedBeans(ConfigurableListableBeanFactory beans) {
        return new MarkedBeans(beans);
    }

    @Bean
    static MessageListeners haMessageListeners(ConfigurableListableBeanFactory beans, MarkedBeans marked) {
        return new MessageListeners((AbstractBeanFactory) beans, marked);
    }

    @Bean
    MasterComponents haMasterComponents(
            ConfigurableApplicationContext context,
            MarkedBeans marked,
            ObjectProvider<MasterOnlyBeans> coldStandby,
            ClusterParts parts,
            HaProperties properties) {
        MasterOnlyBeans deferred = coldStandby.getIfAvailable();
        return new MasterComponents(
                new ComponentScanner(
                        context.getBeanFactory(),
                        marked,
                        () -> context.getBean(Engine.class).tasks(),
                        properties.partitions(),
                        deferred != null),
                new ComponentHost(
                        context,
                        marked,
                        name -> deferred == null ? context.getBean(name) : deferred.instance(name),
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
