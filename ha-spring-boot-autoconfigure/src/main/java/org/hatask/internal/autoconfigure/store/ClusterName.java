package org.hatask.internal.autoconfigure.store;

import java.util.regex.Pattern;
import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.hatask.internal.config.ConfigurationException;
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

    /** Includes the no-break space and the byte order mark, which {@link String#strip()} keeps. */
    private static final String INVISIBLE = "[\\p{Z}\\p{Cc}\\p{Cf}]";

    private static final Pattern PADDED = Pattern.compile(
            INVISIBLE + ".*|.*" + INVISIBLE + "|([\"'`]).*\\1|[\\p{Pi}„].*[\\p{Pi}\\p{Pf}]", Pattern.DOTALL);

    private ClusterName() {}

    /**
     * Returns {@code ha.cluster}, else the application's name, else its main class. There is no constant default, so that
     * unrelated applications do not form a cluster by accident.
     *
     * @throws ConfigurationException if the name is probably not the one that the other nodes use
     */
    public static String of(HaProperties properties, ApplicationContext context) {
        String configured = properties.cluster();
        if (StringUtils.hasText(configured)) {
            return configured;
        }
        String application = context.getEnvironment().getProperty("spring.application.name", "");
        String name = sanitize(StringUtils.hasText(application) ? application : mainClass(context));
        if (configured != null) {
            throw new ConfigurationException(
                    "ha.cluster is empty, perhaps because of an empty variable. This node would join the cluster '"
                            + name + "', which may belong to another installation.",
                    "Set ha.cluster=" + name + ", the name that this node has used so far, to keep its stored tasks."
                            + " For a separate installation, set another name.");
        }
        // Stripping the name would orphan the stored tasks, and give two masters during a rollout.
        if (PADDED.matcher(application).matches()) {
            throw new ConfigurationException(
                    "spring.application.name is ["
                            + application.replace("\r", "\\r").replace("\n", "\\n")
                            + "], with whitespace or quotes around the name. This node stores its data under the cluster name '"
                            + name + "', so nodes with the plain name would elect a second master.",
                    "Remove these characters from spring.application.name. To keep the tasks that are stored under '"
                            + name + "', set ha.cluster=" + name + " on all nodes instead.");
        }
        if (application.isEmpty()) {
            log.info(
                    "Neither ha.cluster nor spring.application.name is set. Using the main class as the "
                            + "cluster name: '{}'",
                    name);
        }
        return name;
    }

    private static String sanitize(String source) {
        // Without the hash, all names of one length in a non-Latin script would become the same row of hyphens.
        return source.replaceAll("[^A-Za-z0-9._-]", "-")
                + (source.matches("\\p{ASCII}*") ? "" : "-" + Integer.toHexString(source.hashCode()));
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
