package org.hatask.internal.jdbc;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/** Finds the driver's connection behind pools and proxies. The types are named, because all drivers are optional. */
public final class DriverTypes {

    private static final List<Class<?>> PHYSICAL =
            load(Dialects.ALL.stream().flatMap(dialect -> dialect.connectionTypes().stream()));

    /** This driver reports the product and the URL of one of its databases, so only its type identifies the driver. */
    private static final List<Class<?>> SHARDING_SPHERE =
            load(Stream.of("org.apache.shardingsphere.driver.jdbc.core.connection.ShardingSphereConnection"));

    private DriverTypes() {}

    /** Returns an object that is the same for all uses of one physical connection. For an unknown driver, returns the argument. */
    static Object physical(Connection connection) throws SQLException {
        // Many pools and proxies return themselves for unwrap(Connection.class).
        Class<?> type = wrappedType(connection, PHYSICAL);
        return type == null ? connection : connection.unwrap(type);
    }

    static boolean isShardingSphere(Connection connection) {
        return wrappedType(connection, SHARDING_SPHERE) != null;
    }

    private static @Nullable Class<?> wrappedType(Connection connection, List<Class<?>> types) {
        for (Class<?> type : types) {
            try {
                if (connection.isWrapperFor(type)) {
                    return type;
                }
            } catch (SQLException | UnsupportedOperationException e) {
                break; // Some wrappers do not implement the method.
            }
        }
        return null;
    }

    /** Loads those of the named types that are on the class path. */
    public static List<Class<?>> load(Stream<String> names) {
        ClassLoader loader = DriverTypes.class.getClassLoader();
        return names.filter(name -> ClassUtils.isPresent(name, loader))
                .<Class<?>>map(name -> ClassUtils.resolveClassName(name, loader))
                .toList();
    }
}
