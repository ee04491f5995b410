package org.hatask.internal.autoconfigure;

import java.util.Arrays;
import java.util.List;
import javax.sql.DataSource;
import org.hatask.HaException;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/** That data source of the application in which something of ours is kept. */
record ApplicationDataSource(String name, ConfigurableListableBeanFactory beans) {

    /**
     * @param prefix of the properties {@code type} and {@code data-source} that lead here
     * @param wanted its name, or null for the only or the primary one
     * @throws NoDataSourceException when it is not there, or not clear which
     */
    static ApplicationDataSource find(String prefix, @Nullable String wanted, ConfigurableListableBeanFactory beans) {
        return new ApplicationDataSource(name(prefix, wanted, beans), beans);
    }

    private static String name(String prefix, @Nullable String wanted, ConfigurableListableBeanFactory beans) {
        List<String> names = Arrays.asList(beans.getBeanNamesForType(DataSource.class));
        if (wanted != null && names.contains(wanted)) {
            return wanted;
        }
        if (wanted != null) {
            throw new NoDataSourceException(
                    prefix + ".data-source is '" + wanted + "', but there is no data source of this name.",
                    names.isEmpty() ? "Define it." : "Take one of these: " + String.join(", ", names) + ".");
        }
        if (names.isEmpty()) {
            throw new NoDataSourceException(
                    prefix + ".type is jdbc, but the application has no data source.",
                    "Set spring.datasource.url and add the driver of your database, or set another " + prefix
                            + ".type.");
        }
        DataSource only = beans.getBeanProvider(DataSource.class).getIfUnique();
        return names.stream()
                .filter(name -> beans.getBean(name) == only)
                .findFirst()
                .orElseThrow(() -> new NoDataSourceException(
                        prefix
                                + ".type is jdbc, and the application has several data sources, none of which is primary.",
                        "Set " + prefix + ".data-source to one of these: " + String.join(", ", names) + "."));
    }

    DataSource dataSource() {
        return beans.getBean(name, DataSource.class);
    }

    /** It was found by its name, so nothing else tells that it has to be closed later. */
    void registerDependent(String bean) {
        beans.registerDependentBean(name, bean);
    }

    /** There is no database to keep it in. */
    static final class NoDataSourceException extends HaException {

        NoDataSourceException(String problem, String cure) {
            super(problem, cure, null);
        }
    }
}
