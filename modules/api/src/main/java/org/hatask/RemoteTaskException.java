package org.hatask;

import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Replaces an exception that a task threw and that cannot be recreated on the calling node, usually because that node does not have the
 * class. All other exceptions arrive with their original type. The outcome is {@link TaskOutcome#RAN}.
 *
 * <p>An instance can also replace a cause or a suppressed exception of another exception. Its {@link #task()} is then empty, and
 * {@link #typeNames()} contains no superclasses.
 *
 * <p>An exception from a shared module outside the allowed packages keeps its class, but can lose fields. A durable task
 * stores none of them. After a direct call, the exception keeps its JDK values and its enums, but a field with another
 * class of that module is null. If a field declares an interface, such as {@code ErrorCode}, its enum must be in the
 * package of that interface. The sending node of a direct call warns once about each lost field, if the exception's
 * package starts like that of the application, as {@code com.acme.common} and {@code com.acme.shop} do.
 */
public class RemoteTaskException extends TaskException {

    private final List<String> typeNames;

    /**
     * Creates a replacement for an exception.
     *
     * @param message the message, including that of the original exception
     * @param task the name of the task
     * @param node the id of the node that executed the task
     * @param typeNames the class name of the original exception, followed by the names of its superclasses; not empty
     * @param cause the cause of the original exception, or null
     */
    public RemoteTaskException(
            String message, String task, String node, List<String> typeNames, @Nullable Throwable cause) {
        super(message, task, null, node, TaskOutcome.RAN, cause);
        this.typeNames = List.copyOf(typeNames);
    }

    /** Returns the id of the node that executed the task. Never returns null. */
    @Override
    public String node() {
        return Objects.requireNonNull(super.node());
    }

    /** Returns the fully qualified class name of the original exception. */
    public String typeName() {
        return typeNames.get(0);
    }

    /** Returns an unmodifiable list with the class name of the original exception, followed by the names of its superclasses. */
    public List<String> typeNames() {
        return typeNames;
    }
}
