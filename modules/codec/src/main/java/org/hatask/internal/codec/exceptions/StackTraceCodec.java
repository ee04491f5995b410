package org.hatask.internal.codec.exceptions;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.hatask.internal.codec.format.ThrowableAccess;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.codec.jdk.JdkValues;
import org.hatask.internal.codec.kotlin.KotlinObjectShape;
import org.jspecify.annotations.Nullable;

/**
 * Serializes the stack trace of a task's exception, and joins it with the caller's stack trace, so that a remote
 * failure reads like a local one. The frames of the node that threw the exception come first, followed by the caller's
 * frames. Each remote frame is prefixed with the id of its node. The prefix is stored as the name of the class loader,
 * which the JDK prints before the class.
 */
public final class StackTraceCodec {

    /** Limits the frames per exception. More frames rarely help, and durable tasks store them. */
    private static final int MAX_FRAMES = 64;

    private static final String NODE_PREFIX = "node ";

    /** The class that invokes task methods. A serialized stack trace ends before this class. */
    static final String INVOKER = "org.hatask.internal.execute.TaskInvoker";

    /** The packages whose frames are removed from the top of the caller's stack trace. */
    static final List<String> ENGINE_PACKAGES = List.of(
            "org.hatask.internal.attempt.",
            "org.hatask.internal.codec.",
            "org.hatask.internal.execute.",
            "org.hatask.internal.dispatch.",
            "org.hatask.internal.intercept.",
            "org.hatask.internal.link.");

    private static final String NODE_SEPARATOR = "//";

    private StackTraceCodec() {}

    /**
     * Returns the frames of the task method and its callees. Each frame has four items: class, method, file and line.
     */
    static @Nullable Object[] toItems(Throwable error) {
        List<@Nullable Object> items = new ArrayList<>();
        for (StackTraceElement frame : error.getStackTrace()) {
            if (frame.getClassName().equals(INVOKER) || items.size() >= 4 * MAX_FRAMES) {
                break;
            }
            String node = frame.getClassLoaderName();
            boolean isRemote = node != null && node.startsWith(NODE_PREFIX);
            items.add(isRemote ? node + NODE_SEPARATOR + frame.getClassName() : frame.getClassName());
            items.add(frame.getMethodName());
            items.add(frame.getFileName());
            items.add(frame.getLineNumber());
        }
        return items.toArray();
    }

    /**
     * Recreates the frames from the result of {@link #toItems}.
     *
     * @param node the node of the frames that have no node prefix, or null for the local node
     */
    static StackTraceElement[] fromItems(@Nullable Object[] items, @Nullable String node) {
        StackTraceElement[] frames = new StackTraceElement[items.length / 4];
        for (int i = 0; i < frames.length; i++) {
            String[] nodeAndClass = JdkValues.<String>get(items, 4 * i).split(NODE_SEPARATOR, 2);
            String ranOn = nodeAndClass.length == 2 ? nodeAndClass[0] : node == null ? null : NODE_PREFIX + node;
            frames[i] = new StackTraceElement(
                    ranOn,
                    null,
                    null,
                    nodeAndClass[nodeAndClass.length - 1],
                    JdkValues.get(items, 4 * i + 1),
                    (String) items[4 * i + 2],
                    JdkValues.get(items, 4 * i + 3));
        }
        return frames;
    }

    /**
     * Appends the current thread's frames, from the call of the task downwards, to the stack trace of a remote
     * exception.
     */
    public static void appendCallerFrames(Throwable error) throws ValueCodecException {
        if (KotlinObjectShape.of(error.getClass()) != null) {
            return; // The trace of this shared instance would grow with every call.
        }
        Stream<StackTraceElement> callerFrames =
                Arrays.stream(new Throwable().getStackTrace()).dropWhile(frame -> isEngine(frame.getClassName()));
        Stream<StackTraceElement> joinedFrames =
                Stream.concat(Arrays.stream(ThrowableAccess.trace(error)), callerFrames);
        ThrowableAccess.setTrace(error, joinedFrames.toArray(StackTraceElement[]::new));
    }

    private static boolean isEngine(String className) {
        return ENGINE_PACKAGES.stream().anyMatch(className::startsWith);
    }
}
