package org.hatask.internal.cluster;

/** Receives every change of the {@link ClusterView}, in order, on the one thread that notifies all listeners. */
@FunctionalInterface
public interface ClusterListener {

    void viewChanged(ClusterView before, ClusterView after);
}
