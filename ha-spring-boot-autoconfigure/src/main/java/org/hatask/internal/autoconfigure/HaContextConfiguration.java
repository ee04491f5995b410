package org.hatask.internal.autoconfigure;

import io.micrometer.context.ContextRegistry;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.hatask.internal.codec.KnownBeans;
import org.hatask.internal.dispatch.PageHelperSupport;
import org.hatask.internal.execute.CallerContext;
import org.hatask.internal.security.AuthenticationCodec;
import org.hatask.internal.security.UserContext;
import org.hatask.internal.tracing.PropagatedContext;
import org.hatask.spi.TaskUserResolver;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.security.core.context.SecurityContextHolderStrategy;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * Propagates the caller's thread-locals to tasks if Micrometer's context propagation is on the class path, the
 * caller's user if Spring Security is, and the page of the next query if PageHelper is.
 */
@Configuration(proxyBeanMethods = false)
class HaContextConfiguration {

    @Bean
    @ConditionalOnClass(name = PageHelperSupport.HOLDER)
    PageHelperSupport haPageHelperSupport(ConfigurableListableBeanFactory beans) {
        return new PageHelperSupport(beans.getBeanClassLoader());
    }

    @Bean
    CallerContext haCallerContext(
            HaProperties properties,
            ConfigurableListableBeanFactory beans,
            KnownBeans known,
            ObjectProvider<PageHelperSupport> pageHelper) {
        CallerContext values =
                isPresent("io.micrometer.context.ContextRegistry") ? WithMicrometer.create(beans) : CallerContext.NONE;
        PageHelperSupport paging = pageHelper.getIfAvailable();
        if (paging != null) {
            values = paging.addTo(values);
        }
        return isPresent("org.springframework.security.core.context.SecurityContextHolderStrategy")
                ? WithSecurity.create(values, properties.security().propagateUser(), beans, known)
                : values;
    }

    private static boolean isPresent(String className) {
        return ClassUtils.isPresent(className, HaContextConfiguration.class.getClassLoader());
    }

    /** Loaded only if the library is present. */
    private static final class WithMicrometer {

        static CallerContext create(ConfigurableListableBeanFactory beans) {
            return new PropagatedContext(
                    ContextRegistry.getInstance(),
                    AutoConfigurationPackages.has(beans) ? AutoConfigurationPackages.get(beans) : List.of(),
                    Objects.requireNonNull(beans.getBeanClassLoader()));
        }
    }

    /** Loaded only if the library is present. */
    private static final class WithSecurity {

        static CallerContext create(
                CallerContext values, boolean enabled, ConfigurableListableBeanFactory beans, KnownBeans known) {
            AuthenticationCodec codec = new AuthenticationCodec(
                    AutoConfigurationPackages.has(beans) ? AutoConfigurationPackages.get(beans) : List.of(),
                    Objects.requireNonNull(beans.getBeanClassLoader()),
                    known);
            return new UserContext(
                    values,
                    codec,
                    SingletonSupplier.of(
                            () -> Optional.ofNullable(beans.getBeanProvider(SecurityContextHolderStrategy.class)
                                    .getIfUnique())),
                    beans.getBeanProvider(TaskUserResolver.class),
                    enabled);
        }
    }
}
