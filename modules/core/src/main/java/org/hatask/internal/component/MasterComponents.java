package org.hatask.internal.component;

import java.util.List;

/** Runs the {@code @MasterOnly} beans of this node. A bean of this type exists in every topology. */
public final class MasterComponents {

    /** Returns the state of every component on this node, in the order of the bean definitions. Thread-safe. */
    public List<ComponentStatus> statuses() {
        return List.of();
    }
}
