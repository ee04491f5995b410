package org.hatask.internal.node;

import java.util.List;
import java.util.Objects;
import org.hatask.internal.codec.KnownBeans;
import org.hatask.internal.context.AuthenticationCodec;
import org.hatask.internal.context.CallerContext;
import org.hatask.internal.context.UserContext;
import org.hatask.internal.intercept.CallerCheck;
import org.hatask.internal.intercept.PageHelperSupport;
import org.hatask.internal.tracing.PropagatedContext;
import org.hatask.internal.tracing.ScopedBean;
import org.hatask.internal.tracing.ThreadLocalValue;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/**
 * Propagates the caller's registered values to tasks, the caller's user if Spring Security is on the class path, and the page of the next
 * query if PageHelper is.
 *
 * @param values the part of the context for the registered values
 */
record CallerContexts(CallerContext context, PropagatedContext values, List<CallerCheck> checks) {

    static CallerContexts detect(EngineSettings settings, ConfigurableListableBeanFactory beans) {
        ClassLoader loader = Objects.requireNonNull(beans.getBeanClassLoader());
        boolean hasRegistry = isPresent("io.micrometer.context.ContextRegistry");
        PropagatedContext values = new PropagatedContext(
                ScopedBean.findAll(beans),
                hasRegistry ? ThreadLocalValue::findAll : List::of,
                settings.applicationPackages(),
                loader);
        CallerContext context = values;
        List<CallerCheck> checks = List.of();
        if (ClassUtils.isPresent(PageHelperSupport.HOLDER, loader)) {
            PageHelperSupport paging = new PageHelperSupport(loader);
            context = paging.addTo(context);
            checks = List.of(paging);
        }
        if (isPresent("org.springframework.security.core.context.SecurityContextHolderStrategy")) {
            AuthenticationCodec codec =
                    new AuthenticationCodec(settings.applicationPackages(), loader, beans.getBean(KnownBeans.class));
            context = new UserContext(context, codec, beans, settings.propagateUser());
        }
        return new CallerContexts(context, values, checks);
    }

    private static boolean isPresent(String className) {
        return ClassUtils.isPresent(className, CallerContexts.class.getClassLoader());
    }
}
