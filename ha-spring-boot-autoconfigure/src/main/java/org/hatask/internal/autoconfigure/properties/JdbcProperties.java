package org.hatask.internal.autoconfigure.properties;

import static org.hatask.internal.autoconfigure.properties.ValueChecks.require;

import org.hatask.internal.jdbc.Schema;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties of all tables in the application's database.
 *
 * @param dataSource bean name of the data source for coordination and for the task store. Defaults to the only or
 *     primary data source
 * @param initializeSchema databases in which the tables are created and upgraded at startup
 * @param tablePrefix start of the names of all tables, optionally with a schema, such as ops.ha_
 */
public record JdbcProperties(
        @Nullable String dataSource,
        @DefaultValue("embedded") InitializeSchema initializeSchema,
        @DefaultValue("ha_") String tablePrefix) {

    public JdbcProperties {
        require(
                tablePrefix.matches(Schema.PREFIX_PATTERN),
                "ha.jdbc.table-prefix",
                tablePrefix,
                "a plain SQL name of at most 30 characters that ends with '_', optionally with a schema, such as ops.ha_");
    }

    public boolean createsTables() {
        return initializeSchema == InitializeSchema.ALWAYS;
    }

    /** The databases in which missing tables are created. */
    public enum InitializeSchema {
        /** Only H2. In other databases, the application's migrations must create the tables. */
        EMBEDDED,
        /** All databases. The database user needs the permission to create tables. */
        ALWAYS
    }
}
