package org.hatask.internal.masteronly;

import java.util.Set;
import org.hatask.internal.cluster.Partition;

/**
 * The validated declaration of a {@code @MasterOnly} bean.
 *
 * @param name the bean name
 * @param group the group, or an empty string if the bean follows the master of the cluster
 * @param requires the labels that the master of the group needs
 * @param hasLifecycle whether the bean has a start method, for which its tasks must wait
 */
public record ComponentDefinition(String name, String group, Set<String> requires, boolean hasLifecycle) {

    Partition partition() {
        return new Partition(group, 0);
    }
}
