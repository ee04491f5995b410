package org.hatask;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The method threw an exception on another node, and this node does not have its class, or another version of it. All others arrive as
 * what they were. As a cause it stands for one cause of this kind.
 */
public class RemoteTaskException extends HaException {

    private final String nodeId;
    private final List<String> typeNames;

    /**
     * @param typeNames class name of the exception followed by those of its superclasses; not empty
     */
    public RemoteTaskException(String message, String nodeId, List<String> typeNames) {
        this(message, nodeId, typeNames, null);
    }

    /**
     * Creates an exception with a cause.
     *
     * @param message the text
     * @param nodeId the node that executed the task
     * @param typeNames the class name of the original exception, followed by those of its superclasses
     * @param cause the cause of the original exception, or null
     */
    public RemoteTaskException(String message, String nodeId, List<String> typeNames, @Nullable Throwable cause) {
        super(message, cause);
        this.nodeId = nodeId;
        this.typeNames = List.copyOf(typeNames);
    }

    /** The node that executed the method. */
    public String nodeId() {
        return nodeId;
    }

    /** Class name of the exception on the other node. */
    public String typeName() {
        return typeNames.get(0);
    }

    /** Class name of the exception on the other node, followed by those of its superclasses. */
    public List<String> typeNames() {
        return typeNames;
    }
}
