package org.hatask.internal.jdbc;

import java.sql.Connection;
import javax.sql.DataSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/** A second schema, to which a transaction switches as Hibernate does with one schema per tenant. */
public record TenantSchema(JdbcTemplate jdbc, Database database) implements AutoCloseable {

    /** Creates the schema with an empty copy of one table. */
    public static TenantSchema withCopyOf(String table, DataSource dataSource, Database database) {
        JdbcTemplate jdbc = new JdbcTemplate(dataSource);
        jdbc.execute("CREATE SCHEMA tenant");
        jdbc.execute("CREATE TABLE tenant." + table + " AS SELECT * FROM " + table + " WHERE 1 = 0");
        return new TenantSchema(jdbc, database);
    }

    public void commit(TransactionTemplate transaction, Runnable work) {
        transaction.executeWithoutResult(status -> {
            String usual = switchTo(database == Database.H2 ? "TENANT" : "tenant");
            work.run();
            switchTo(usual);
        });
    }

    /** Returns the previous schema. */
    private String switchTo(String schema) {
        return jdbc.execute((Connection connection) -> {
            String previous = database == Database.MYSQL ? connection.getCatalog() : connection.getSchema();
            if (database == Database.MYSQL) {
                connection.setCatalog(schema);
            } else {
                connection.setSchema(schema);
            }
            return previous;
        });
    }

    @Override
    public void close() {
        jdbc.execute("DROP SCHEMA tenant" + (database == Database.MYSQL ? "" : " CASCADE"));
    }
}
