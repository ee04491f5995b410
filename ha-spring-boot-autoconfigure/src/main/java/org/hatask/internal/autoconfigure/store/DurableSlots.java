package org.hatask.internal.autoconfigure.store;

import java.util.Comparator;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hatask.internal.durable.model.TaskStore;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.jdbc.metadata.CompositeDataSourcePoolMetadataProvider;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadata;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider;
import org.springframework.boot.jdbc.metadata.HikariDataSourcePoolMetadata;
import org.springframework.util.ClassUtils;

/**
 * Chooses the default of {@code ha.durable.slots}, so that durable tasks cannot use up the application's
 * connection pool. The property is the number of <em>slots</em>: how many durable tasks of one name run at a time on
 * this node. Any durable task may hold a connection for as long as it runs, and no annotation shows reliably which
 * tasks do.
 */
public final class DurableSlots {

    private static final Logger log = LoggerFactory.getLogger(DurableSlots.class);

    private static final boolean POOL_METADATA_PRESENT = ClassUtils.isPresent(
            "org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider",
            DurableSlots.class.getClassLoader());

    private DurableSlots() {}

    /**
     * Returns the number of slots for one task name, and warns if the settings contradict each other.
     *
     * @param configured the value of the property, or null
     * @param threads the most slots that a task name gets by default
     * @param taskNames the number of durable and scheduled tasks that this application executes
     */
    public static int choose(@Nullable Integer configured, int threads, int taskNames, BeanFactory beans) {
        PoolSize pool = POOL_METADATA_PRESENT ? PoolInspector.find(beans) : null;
        // All names together get twice the slots of one name, so two fifths leave a fifth of the pool free.
        int slotsThatFitPool = pool == null ? threads : Math.max(1, pool.size() * 2 / 5);
        int slots = configured != null ? configured : Math.min(threads, slotsThatFitPool);
        int maxRunningTasks = slots * Math.min(taskNames, 2);

        if (pool != null && pool.known() && maxRunningTasks >= pool.size()) {
            log.warn(
                    "Up to {} durable tasks run at a time on this node (ha.durable.slots is {}), but the connection pool has only {}"
                            + " connections. If these tasks use transactions, web requests will wait for a connection and may fail."
                            + " Enlarge the pool (spring.datasource.hikari.maximum-pool-size) or lower ha.durable.slots",
                    maxRunningTasks,
                    slots,
                    pool.size());
        } else if (pool != null && configured == null && slots < threads && taskNames > 0) {
            log.info(
                    "For each task name, this node runs up to {} durable tasks at a time, to leave free connections "
                            + "in the application's database connection pool ({}). To run more of a task that holds no connection, set @HaTask(slots)",
                    slots,
                    pool.known() ? pool.size() + " connections" : "its size is unknown");
        }
        return slots;
    }

    /**
     * The size of the application's connection pool.
     *
     * @param size the connections that the application can use
     * @param known false if the size is assumed
     */
    private record PoolSize(int size, boolean known) {}

    /** Reads the size of a pool. This class is loaded only if Spring Boot's JDBC support is present. */
    private static final class PoolInspector {

        /** Spring Boot's default, assumed if a wrapper or JNDI hides the pool. */
        private static final int ASSUMED_SIZE = 10;

        /** The connections that HA Task keeps for itself from a pool other than HikariCP. */
        private static final int RESERVED_CONNECTIONS = 4;

        /**
         * Returns the pool of the {@code @Primary} data source, or else the smallest pool; null if there is no data
         * source.
         */
        static @Nullable PoolSize find(BeanFactory beans) {
            DataSourcePoolMetadataProvider metadata = new CompositeDataSourcePoolMetadataProvider(
                    beans.getBeanProvider(DataSourcePoolMetadataProvider.class).stream()
                            .toList());
            ObjectProvider<DataSource> dataSources = beans.getBeanProvider(DataSource.class);
            boolean storeReservesConnections =
                    beans.getBeanProvider(TaskStore.class).getIfAvailable() != null;
            DataSource primary = dataSources.getIfUnique();
            return (primary != null ? Stream.of(primary) : dataSources.stream())
                    .map(dataSource -> of(metadata.getDataSourcePoolMetadata(dataSource), storeReservesConnections))
                    .min(Comparator.comparing(PoolSize::size))
                    .orElse(null);
        }

        private static PoolSize of(@Nullable DataSourcePoolMetadata metadata, boolean storeReservesConnections) {
            Integer max = metadata == null ? null : metadata.getMax();
            int size = max != null && max > 0 ? max : ASSUMED_SIZE;
            int reservedConnections = storeReservesConnections && !(metadata instanceof HikariDataSourcePoolMetadata)
                    ? RESERVED_CONNECTIONS
                    : 0;
            return new PoolSize(Math.max(1, size - reservedConnections), max != null && max > 0);
        }
    }
}
