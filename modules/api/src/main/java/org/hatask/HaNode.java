package org.hatask;

import java.net.URI;
import org.hatask.internal.value.NodeValue;

/** Describes a member of the cluster. */
public interface HaNode {

    /**
     * Returns the name of the node, which is unique among the members. {@code ha.node.id} stays the same after a restart; a default id may
     * change.
     */
    String id();

    /** Returns a random value that changes with every start of the node. */
    String incarnation();

    /** Returns the address of the node's application, for example {@code http://10.0.0.7:8080}. */
    URI uri();

    /** Returns whether the node was the master of the cluster when this snapshot was created. */
    boolean isMaster();

    /** Creates a node at {@code http://localhost:8080}, for a unit test. */
    static HaNode of(String id, boolean isMaster) {
        return new NodeValue(id, "test", URI.create("http://localhost:8080"), isMaster);
    }
}
