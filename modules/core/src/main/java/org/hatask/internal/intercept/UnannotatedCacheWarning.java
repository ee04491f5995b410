package org.hatask.internal.intercept;

import java.lang.reflect.Method;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.hatask.Role;
import org.hatask.internal.definition.TaskDefinition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Logs a warning at startup for in-process caches that tasks can use without a cache annotation: Hibernate's
 * second-level cache, and a {@link CacheManager} that is injected into a task's bean. {@link LocalCacheWarning} covers
 * the annotations.
 */
final class UnannotatedCacheWarning {

    private static final Logger log = LoggerFactory.getLogger(UnannotatedCacheWarning.class);

    private static final String ENTITY_MANAGER_FACTORY = "jakarta.persistence.EntityManagerFactory";

    /** These managers create their caches on demand, so they may have no cache to examine at startup. */
    private static final Set<String> IN_PROCESS_MANAGERS = Set.of(
            "org.springframework.cache.concurrent.ConcurrentMapCacheManager",
            "org.springframework.cache.caffeine.CaffeineCacheManager");

    private final ConfigurableListableBeanFactory beans;

    UnannotatedCacheWarning(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    void check(Collection<TaskDefinition> tasks) {
        Map<String, Set<String>> tasksByBean = new TreeMap<>();
        for (TaskDefinition task : tasks) {
            if (task.role() != Role.ALL) {
                tasksByBean
                        .computeIfAbsent(task.beanName(), bean -> new TreeSet<>())
                        .add(task.name());
            }
        }
        try {
            tasksByBean.forEach(this::checkInjectedManagers);
            checkEntityCaches();
        } catch (RuntimeException e) {
            // A warning must not prevent the startup, for example while a distributed cache is unreachable.
            log.debug("The caches of the application cannot be examined", e);
        }
    }

    private void checkInjectedManagers(String bean, Set<String> tasks) {
        for (String dependency : beans.getDependenciesForBean(bean)) {
            if (beans.getSingleton(dependency) instanceof CacheManager manager && isInProcess(manager)) {
                log.warn(
                        "Bean {} with the tasks {} uses the in-process cache manager {}. An eviction in a task reaches"
                                + " only the executing node, so other nodes may return stale values. Use a distributed cache"
                                + " such as Redis or Hazelcast, or evict in a task with role = ALL."
                                + " A cache of values that never change is safe",
                        bean,
                        String.join(", ", tasks),
                        dependency);
            }
        }
    }

    private static boolean isInProcess(CacheManager manager) {
        return IN_PROCESS_MANAGERS.contains(manager.getClass().getName())
                || manager.getCacheNames().stream()
                        .<Cache>flatMap(name -> Stream.ofNullable(manager.getCache(name)))
                        .anyMatch(LocalCacheWarning::isInProcess);
    }

    /** Uses reflection, because JPA, Hibernate and its JCache module are optional libraries. */
    private void checkEntityCaches() {
        if (!ClassUtils.isPresent(ENTITY_MANAGER_FACTORY, beans.getBeanClassLoader())) {
            return;
        }
        Class<?> type = ClassUtils.resolveClassName(ENTITY_MANAGER_FACTORY, beans.getBeanClassLoader());
        Method getCache = ClassUtils.getMethod(type, "getCache");
        for (String name : beans.getBeanNamesForType(type, false, false)) {
            if (!beans.containsSingleton(BeanFactoryUtils.transformedBeanName(name))) {
                continue;
            }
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
                        && LocalCacheWarning.isInProcess(manager.getClass())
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
