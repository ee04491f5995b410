package org.hatask.internal.autoconfigure.store;

import java.util.Arrays;
import java.util.List;
import javax.sql.DataSource;
import org.hatask.internal.config.ConfigurationException;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/** The application's data source that holds the tables of HA Task. */
record ApplicationDataSource(String name, ConfigurableListableBeanFactory beans) {

    /** The property that names the data source of both stores. */
    static final String SHARED = "ha.jdbc.data-source";

    /** The bean is no default candidate, because Spring Boot would add a second transaction manager for such a candidate. */
    static final String R2DBC_REMEDY = """
            Spring Boot creates no DataSource beside R2DBC, even if spring.datasource.url is set. Keep the properties \
            spring.datasource.*, add spring-boot-starter-jdbc and the JDBC driver, and declare this bean:

            @Bean(defaultCandidate = false)
            DataSource haDataSource(Environment environment) {
                return DataSourceBuilder.create()
                        .url(environment.getRequiredProperty("spring.datasource.url"))
                        .username(environment.getProperty("spring.datasource.username"))
                        .password(environment.getProperty("spring.datasource.password"))
                        .build();
            }
            """;

    private static final String CONNECTION_FACTORY = "io.r2dbc.spi.ConnectionFactory";

    /** Returns whether Spring Boot has left out its data source because of a bean of R2DBC. */
    static boolean isDisplacedByR2dbc(ListableBeanFactory beans) {
        ClassLoader loader = ApplicationDataSource.class.getClassLoader();
        return ClassUtils.isPresent(CONNECTION_FACTORY, loader)
                && beans.getBeanNamesForType(ClassUtils.resolveClassName(CONNECTION_FACTORY, loader), true, false)
                                .length
                        > 0
                && beans.getBeanNamesForType(DataSource.class, true, false).length == 0;
    }

    /**
     * Finds the data source.
     *
     * @param typeProperty the property that selects the store, for error messages
     * @param nameProperty the property that names the data source, for error messages
     * @param configuredName the bean name, or null for the only or {@code @Primary} data source
     * @throws ConfigurationException if the data source is missing or ambiguous
     */
    static ApplicationDataSource find(
            String typeProperty,
            String nameProperty,
            @Nullable String configuredName,
            ConfigurableListableBeanFactory beans) {
        List<String> names = Arrays.asList(beans.getBeanNamesForType(DataSource.class));
        if (configuredName != null && names.contains(configuredName)) {
            return new ApplicationDataSource(configuredName, beans);
        }
        if (configuredName != null) {
            throw new ConfigurationException(
                    nameProperty + " is '" + configuredName + "', but there is no data source of this name.",
                    names.isEmpty()
                            ? "Define a DataSource bean with this name."
                            : "Use one of these: " + String.join(", ", names) + ".");
        }
        if (names.isEmpty() && isDisplacedByR2dbc(beans)) {
            throw new ConfigurationException(
                    typeProperty + " is jdbc, but the application has no data source.", R2DBC_REMEDY);
        }
        if (names.isEmpty()) {
            throw new ConfigurationException(
                    typeProperty + " is jdbc, but the application has no data source.",
                    "Set spring.datasource.url and add the driver of your database, or set another " + typeProperty
                            + ".");
        }
        DataSource uniqueDataSource = beans.getBeanProvider(DataSource.class).getIfUnique();
        return names.stream()
                .filter(name -> beans.getBean(name) == uniqueDataSource)
                .map(name -> new ApplicationDataSource(name, beans))
                .findFirst()
                .orElseThrow(() -> new ConfigurationException(
                        typeProperty
                                + " is jdbc, and the application has several data sources, none of which is primary.",
                        "Set " + nameProperty + " to one of these: " + String.join(", ", names) + "."));
    }

    DataSource dataSource() {
        return beans.getBean(name, DataSource.class);
    }

    /**
     * Makes Spring close the data source after the given bean. Spring cannot detect a dependency that is looked up by
     * name.
     */
    void registerDependent(String bean) {
        beans.registerDependentBean(name, bean);
    }
}
