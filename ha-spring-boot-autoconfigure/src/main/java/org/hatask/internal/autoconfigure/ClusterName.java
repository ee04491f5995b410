package org.hatask.internal.autoconfigure;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * The name of the cluster. Nodes with the same name and the same ZooKeeper or database form one cluster.
 *
 * @param value {@code ha.cluster}, else the application's name, else its main class. There is no constant default,
 *     so that unrelated applications do not form a cluster by accident
 */
record ClusterName(String value) {

    private static final Logger log = LoggerFactory.getLogger(ClusterName.class);

    static ClusterName of(HaProperties properties, Environment environment, ListableBeanFactory beans) {
        String configured = properties.cluster();
        if (StringUtils.hasText(configured)) {
            return new ClusterName(configured);
        }
        String application = environment.getProperty("spring.application.name");
        String source = StringUtils.hasText(application) ? application : mainClass(beans);
        // Without the hash, all names of one length in a non-Latin script would become the same row of hyphens.
        String name = source.replaceAll("[^A-Za-z0-9._-]", "-")
                + (source.matches("\\p{ASCII}*") ? "" : "-" + Integer.toHexString(source.hashCode()));
        if (!StringUtils.hasText(application)) {
            log.info(
                    "Neither ha.cluster nor spring.application.name is set. Using the main class as the "
                            + "cluster name: '{}'",
                    name);
        }
        return new ClusterName(name);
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
