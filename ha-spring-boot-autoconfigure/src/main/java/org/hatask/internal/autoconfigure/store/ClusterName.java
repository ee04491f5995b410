package org.hatask.internal.autoconfigure.store;

import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * The name of the cluster. Nodes with the same name and the same ZooKeeper or database form one cluster.
 */
public final class ClusterName {

    private static final Logger log = LoggerFactory.getLogger(ClusterName.class);

    private ClusterName() {}

    /**
     * Returns {@code ha.cluster}, else the application's name, else its main class. There is no constant default, so that
     * unrelated applications do not form a cluster by accident.
     */
    public static String of(HaProperties properties, ApplicationContext context) {
        String configured = properties.cluster();
        if (StringUtils.hasText(configured)) {
            return configured;
        }
        String application = context.getEnvironment().getProperty("spring.application.name");
        String source = StringUtils.hasText(application) ? application : mainClass(context);
        // Without the hash, all names of one length in a non-Latin script would become the same row of hyphens.
        String name = source.replaceAll("[^A-Za-z0-9._-]", "-")
                + (source.matches("\\p{ASCII}*") ? "" : "-" + Integer.toHexString(source.hashCode()));
        if (!StringUtils.hasText(application)) {
            log.info(
                    "Neither ha.cluster nor spring.application.name is set. Using the main class as the "
                            + "cluster name: '{}'",
                    name);
        }
        return name;
    }

    private static String mainClass(ListableBeanFactory beans) {
        for (String name : beans.getBeanNamesForAnnotation(SpringBootConfiguration.class)) {
            Class<?> type = beans.getType(name, false);
            if (type != null) {
                return ClassUtils.getUserClass(type).getName();
            }
        }
        return "application";
    }
}
