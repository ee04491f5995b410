package org.hatask.autoconfigure;

import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration;
import org.springframework.boot.autoconfigure.jdbc.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.autoconfigure.sql.init.SqlInitializationAutoConfiguration;
import org.springframework.boot.autoconfigure.transaction.TransactionAutoConfiguration;

/** The parts that several tests add to their application contexts. */
public final class Contexts {

    public static final String KEY = "ha.security.key=F/zHe+TieDOBbeqnl1cGavDvMQzHFqXdPvEvlWY/9Uk=";

    /** Configures a data source, its initialization scripts and transactions. */
    public static final AutoConfigurations DATABASE = AutoConfigurations.of(
            DataSourceAutoConfiguration.class,
            DataSourceTransactionManagerAutoConfiguration.class,
            SqlInitializationAutoConfiguration.class,
            TransactionAutoConfiguration.class);

    private Contexts() {}
}
