package org.hatask.internal.intercept;

import java.lang.reflect.Method;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.hatask.Role;
import org.hatask.internal.definition.TaskRegistry;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.AbstractCacheResolver;
import org.springframework.cache.interceptor.CacheEvictOperation;
import org.springframework.cache.interceptor.CacheInterceptor;
import org.springframework.cache.interceptor.CacheOperation;
import org.springframework.cache.interceptor.CacheOperationSource;
import org.springframework.cloud.loadbalancer.cache.LoadBalancerCacheManager;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Warns at the startup of an application with tasks about caches that each node keeps for itself: those of a {@link
 * CacheManager}, and Hibernate's second-level cache. Does not examine whether a task uses such a cache. A
 * manager causes no warning if tasks with the role {@code ALL} declare an eviction for each of its caches.
 */
public record InProcessCacheWarning(
        ConfigurableListableBeanFactory beans, Supplier<TaskRegistry> tasks, boolean standalone)
        implements ApplicationListener<ContextRefreshedEvent> {

    private static final Logger log = LoggerFactory.getLogger(InProcessCacheWarning.class);

    private static final String ENTITY_MANAGER_FACTORY = "jakarta.persistence.EntityManagerFactory";

    /** These managers create their caches on demand, so they may have no cache to examine at startup. */
    private static final Set<String> IN_PROCESS_MANAGERS = Set.of(
            "org.springframework.cache.concurrent.ConcurrentMapCacheManager",
            "org.springframework.cache.caffeine.CaffeineCacheManager");

    /** The packages of native caches that keep their entries in one process. Unknown caches are not reported. */
    private static final List<String> IN_PROCESS_PACKAGES = List.of(
            "java.util.",
            "org.springframework.util.",
            "com.github.benmanes.caffeine.",
            "com.google.common.cache.",
            "org.cache2k.",
            "org.ehcache.",
            "org.jsr107.ri.");

    @Override
    public void onApplicationEvent(ContextRefreshedEvent event) {
        if (event.getApplicationContext().getAutowireCapableBeanFactory() != beans
                || tasks.get().all().isEmpty()) {
            return;
        }
        try {
            checkEntityCaches();
            if (!standalone) {
                checkManagers();
            }
        } catch (RuntimeException e) {
            // A warning must not prevent the startup, for example while a distributed cache is unreachable.
            log.debug("The caches of the application cannot be examined", e);
        }
    }

    private void checkManagers() {
        List<String> names = existingBeans(CacheManager.class).stream()
                .filter(name -> isInProcess(beans.getBean(name, CacheManager.class)))
                .filter(name -> !isEvictedOnAllNodes(name))
                .toList();
        if (!names.isEmpty()) {
            log.warn(
                    "The application has tasks and the in-process cache manager {}. An eviction in a task reaches"
                            + " only the executing node, so other nodes may return stale values. Use a distributed cache"
                            + " such as Redis or Hazelcast, or put @CacheEvict for each cache on a task with role = ALL."
                            + " A cache of values that never change is safe",
                    String.join(", ", names));
        }
    }

    /** Includes the caches that annotations name, because the manager may create them on demand. */
    private boolean isEvictedOnAllNodes(String manager) {
        Stream<Method> tasksOnAllNodes = tasks.get().all().stream()
                .filter(task -> task.placement().role() == Role.ALL)
                .map(task -> task.signature().method());
        List<String> evicted = declaredCaches(manager, tasksOnAllNodes, CacheEvictOperation.class);
        return !evicted.isEmpty()
                && evicted.containsAll(
                        beans.getBean(manager, CacheManager.class).getCacheNames())
                && evicted.containsAll(declaredCaches(manager, proxiedMethods(), CacheOperation.class));
    }

    private Stream<Method> proxiedMethods() {
        return Stream.of(beans.getSingletonNames())
                .<Object>flatMap(name -> Stream.ofNullable(beans.getSingleton(name)))
                .filter(AopUtils::isAopProxy)
                // A repository has its annotations on an interface that only the proxy implements.
                .flatMap(proxy -> Stream.of(proxy.getClass(), AopProxyUtils.ultimateTargetClass(proxy)))
                .flatMap(type -> Stream.of(ReflectionUtils.getAllDeclaredMethods(type)));
    }

    /** Returns the caches of a manager for which the methods declare an operation of the given kind. */
    private List<String> declaredCaches(String manager, Stream<Method> methods, Class<? extends CacheOperation> kind) {
        CacheInterceptor caching = beans.getBeanProvider(CacheInterceptor.class).getIfUnique();
        CacheOperationSource source = caching == null ? null : caching.getCacheOperationSource();
        if (caching == null || source == null) {
            return List.of();
        }
        boolean isDefault = caching.getCacheResolver() instanceof AbstractCacheResolver resolver
                && resolver.getCacheManager().equals(beans.getBean(manager));
        return methods.flatMap(
                        method -> Stream.ofNullable(source.getCacheOperations(method, method.getDeclaringClass())))
                .flatMap(Collection::stream)
                .filter(kind::isInstance)
                .filter(use -> use.getCacheManager().isEmpty()
                        ? isDefault
                        : use.getCacheManager().equals(manager))
                .flatMap(use -> use.getCacheNames().stream())
                .toList();
    }

    /** Leaves out lazy beans, because a warning must not create them. */
    private List<String> existingBeans(Class<?> type) {
        return Stream.of(beans.getBeanNamesForType(type, false, false))
                .filter(name -> beans.containsSingleton(BeanFactoryUtils.transformedBeanName(name)))
                .toList();
    }

    private static boolean isInProcess(CacheManager manager) {
        if (manager instanceof LoadBalancerCacheManager) {
            return false; // Holds only the service instances of Spring Cloud.
        }
        // Decorators and composite managers pass the native cache through.
        return IN_PROCESS_MANAGERS.contains(manager.getClass().getName())
                || manager.getCacheNames().stream()
                        .<Cache>flatMap(name -> Stream.ofNullable(manager.getCache(name)))
                        .anyMatch(cache -> isInProcess(cache.getNativeCache().getClass()));
    }

    /** Returns whether the class belongs to a cache library that keeps its entries in one process. */
    private static boolean isInProcess(Class<?> type) {
        boolean mayBeClustered = type.getName().startsWith("org.ehcache.")
                && ClassUtils.isPresent(
                        "org.ehcache.clustered.client.config.ClusteringServiceConfiguration", type.getClassLoader());
        return !mayBeClustered && IN_PROCESS_PACKAGES.stream().anyMatch(type.getName()::startsWith);
    }

    /** Uses reflection, because JPA, Hibernate and its JCache module are optional libraries. */
    private void checkEntityCaches() {
        if (!ClassUtils.isPresent(ENTITY_MANAGER_FACTORY, beans.getBeanClassLoader())) {
            return;
        }
        Class<?> type = ClassUtils.resolveClassName(ENTITY_MANAGER_FACTORY, beans.getBeanClassLoader());
        Method getCache = ClassUtils.getMethod(type, "getCache");
        for (String name : existingBeans(type)) {
            List<String> regions = inProcessRegions(ReflectionUtils.invokeMethod(getCache, beans.getBean(name)));
            if (!regions.isEmpty()) {
                log.warn(
                        "Hibernate's second-level cache of {} is in-process, with the regions {}. After a task has changed"
                                + " such an entity on one node, other nodes read the old state, and may write it back. Use a"
                                + " distributed cache such as Hazelcast or Infinispan, or set"
                                + " spring.jpa.properties.hibernate.cache.use_second_level_cache=false. A cache of entities"
                                + " that never change is safe",
                        name,
                        String.join(", ", regions));
            }
        }
    }

    private static List<String> inProcessRegions(@Nullable Object cache) {
        Object manager = call(call(cache, "getRegionFactory"), "getCacheManager");
        return manager != null
                        && isInProcess(manager.getClass())
                        && call(cache, "getCacheRegionNames") instanceof Collection<?> names
                ? names.stream().map(String::valueOf).sorted().toList()
                : List.of();
    }

    /** Calls a getter if it exists. Spring's {@code BeanWrapper} would hide JCache's manager, which is closeable. */
    private static @Nullable Object call(@Nullable Object owner, String getter) {
        Method method = owner == null ? null : ClassUtils.getMethodIfAvailable(owner.getClass(), getter);
        return method == null ? null : ReflectionUtils.invokeMethod(method, owner);
    }
}
