package org.hatask.internal.standby;

import org.springframework.aop.scope.ScopedProxyUtils;

/**
 * A bean that is annotated with {@link org.hatask.MasterOnly} and so exists only while this node is the master. Other
 * beans are injected with a proxy, which always exists. The real bean behind the proxy is the <em>target</em>.
 *
 * @param name the bean name, under which the proxy is registered
 * @param type the declared type: the bean's class, or the return type of its {@code @Bean} method
 * @param lazy whether the bean is created at its first use instead of when this node becomes the master
 */
record MarkedBean(String name, Class<?> type, boolean lazy) {

    /** Returns the name of the target bean behind the proxy. */
    String targetName() {
        return ScopedProxyUtils.getTargetBeanName(name);
    }
}
