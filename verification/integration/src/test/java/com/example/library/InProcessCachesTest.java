package com.example.library;

import static org.assertj.core.api.Assertions.assertThat;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import java.lang.reflect.Proxy;
import java.util.Formatter;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.hatask.HaTask;
import org.hatask.integration.EngineAlone;
import org.hatask.support.EachGeneration;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.hibernate.SessionFactory;
import org.hibernate.annotations.Cache;
import org.hibernate.annotations.CacheConcurrencyStrategy;
import org.hibernate.boot.spi.SessionFactoryOptions;
import org.hibernate.cache.cfg.spi.DomainDataRegionBuildingContext;
import org.hibernate.cache.cfg.spi.DomainDataRegionConfig;
import org.hibernate.cache.spi.support.DomainDataStorageAccess;
import org.hibernate.cache.spi.support.RegionFactoryTemplate;
import org.hibernate.cache.spi.support.StorageAccess;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cache.CacheManager;
import org.springframework.cache.concurrent.ConcurrentMapCache;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.cache.support.SimpleCacheManager;
import org.springframework.cloud.loadbalancer.cache.LoadBalancerCacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;

/** Checks the warnings about in-process caches. */
@HaClusterTest(nodes = 0, classes = InProcessCachesTest.Application.class)
@ExtendWith(OutputCaptureExtension.class)
@EachGeneration
@Extended
class InProcessCachesTest {

    private static String startupLog;

    @Entity(name = "Book")
    @Cache(usage = CacheConcurrencyStrategy.READ_WRITE, region = "books")
    static class Book {
        @Id
        long id;
    }

    /** Like the maps of Hazelcast and Redisson, this is a {@code ConcurrentMap} of another library. */
    static class GridMap extends ConcurrentHashMap<Object, Object> {}

    static class ServiceInstances extends ConcurrentMapCacheManager implements LoadBalancerCacheManager {
        ServiceInstances() {
            super("instances");
        }
    }

    static class Loans {
        @HaTask
        public void lend(long book) {}
    }

    /** Like Hibernate's region factory for JCache, this class exposes the cache library's closeable manager. */
    public static class Regions extends RegionFactoryTemplate {

        private final AutoCloseable manager;

        Regions(AutoCloseable manager) {
            this.manager = manager;
        }

        public AutoCloseable getCacheManager() {
            return manager;
        }

        @Override
        protected DomainDataStorageAccess createDomainDataStorageAccess(
                DomainDataRegionConfig region, DomainDataRegionBuildingContext context) {
            return (DomainDataStorageAccess) Proxy.newProxyInstance(
                    getClass().getClassLoader(),
                    new Class<?>[] {DomainDataStorageAccess.class},
                    (proxy, method, arguments) -> null);
        }

        @Override
        protected StorageAccess createQueryResultsRegionStorageAccess(String name, SessionFactoryImplementor factory) {
            throw new UnsupportedOperationException();
        }

        @Override
        protected StorageAccess createTimestampsRegionStorageAccess(String name, SessionFactoryImplementor factory) {
            throw new UnsupportedOperationException();
        }

        @Override
        protected void prepareForUse(SessionFactoryOptions options, Map<String, Object> settings) {}

        @Override
        protected void releaseFromUse() {}
    }

    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    static class Application {

        @Bean
        CacheManager onDemand() {
            return new ConcurrentMapCacheManager();
        }

        @Bean
        CacheManager fixed() {
            return managerOf(new ConcurrentHashMap<>());
        }

        @Bean
        CacheManager grid() {
            return managerOf(new GridMap());
        }

        @Bean
        CacheManager serviceInstances() {
            return new ServiceInstances();
        }

        @Bean
        @Lazy
        CacheManager lazy() {
            return new ConcurrentMapCacheManager();
        }

        @Bean
        Loans loans() {
            return new Loans();
        }

        @Bean
        SessionFactory localEntities() {
            // Only the package of the manager matters, and java.util counts as an in-process library.
            return database(Map.of("hibernate.cache.region.factory_class", new Regions(new Formatter())));
        }

        @Bean
        SessionFactory sharedEntities() {
            return database(Map.of("hibernate.cache.region.factory_class", new Regions(() -> {})));
        }

        @Bean
        SessionFactory uncachedEntities() {
            return database(Map.of("hibernate.cache.use_second_level_cache", "false"));
        }

        private static CacheManager managerOf(ConcurrentHashMap<Object, Object> entries) {
            SimpleCacheManager manager = new SimpleCacheManager();
            manager.setCaches(List.of(new ConcurrentMapCache("loans", entries, true)));
            return manager;
        }

        private static SessionFactory database(Map<String, Object> settings) {
            var hibernate = new org.hibernate.cfg.Configuration()
                    .addAnnotatedClass(Book.class)
                    .setProperty("hibernate.connection.url", "jdbc:h2:mem:" + UUID.randomUUID());
            hibernate.getProperties().putAll(settings);
            return hibernate.buildSessionFactory();
        }
    }

    @BeforeAll
    static void start(HaTestCluster cluster, CapturedOutput output) {
        cluster.add("node");
        startupLog = output.toString();
    }

    @Test
    void oneWarningNamesTheInProcessCacheManagers() {
        assertThat(startupLog)
                .containsOnlyOnce("in-process cache manager")
                .containsPattern("in-process cache manager (onDemand, fixed|fixed, onDemand)\\. ");
    }

    @Test
    void anInProcessSecondLevelCacheIsReported() {
        assertThat(startupLog)
                .containsOnlyOnce("second-level cache of localEntities is in-process, with the regions books")
                .doesNotContain("cache of sharedEntities", "cache of uncachedEntities");
    }
}
