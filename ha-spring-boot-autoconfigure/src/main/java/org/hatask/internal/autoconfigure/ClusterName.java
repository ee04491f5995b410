package org.hatask.internal.autoconfigure;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * @param value name of the cluster: {@code ha.cluster}, else the application's name, else its main class, so that applications which
 *     have nothing to do with each other never find each other under a name that none has chosen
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
                    "Neither ha.cluster nor spring.application.name is set, so the nodes of this application find each other as"
                            + " cluster '{}', by its main class",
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
