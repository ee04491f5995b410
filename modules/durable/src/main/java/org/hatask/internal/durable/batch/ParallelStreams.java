package org.hatask.internal.durable.batch;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CountedCompleter;
import org.hatask.TaskContext;

/**
 * Recognizes a submission from inside a parallel stream. Such a stream runs some elements on the calling thread, and the others on threads
 * that nothing links to the parent. Only the stack shows this.
 */
final class ParallelStreams {

    private static final StackWalker STACK = StackWalker.getInstance(
            Set.of(StackWalker.Option.RETAIN_CLASS_REFERENCE, StackWalker.Option.SHOW_HIDDEN_FRAMES));

    private ParallelStreams() {}

    /** Returns whether the current thread has entered a parallel stream since it got the context of its parent. */
    static boolean isInside() {
        return STACK.walk(
                frames -> frames.takeWhile(frame -> !givesContext(frame)).anyMatch(ParallelStreams::isStream));
    }

    /** Returns the frames that the innermost parallel stream has called, including hidden ones. Requires {@link #isInside}. */
    static List<StackWalker.StackFrame> framesInside() {
        return STACK.walk(frames -> frames.takeWhile(frame -> !isStream(frame)).toList());
    }

    private static boolean isStream(StackWalker.StackFrame frame) {
        Class<?> type = frame.getDeclaringClass();
        return CountedCompleter.class.isAssignableFrom(type)
                && type.getPackageName().equals("java.util.stream");
    }

    private static boolean givesContext(StackWalker.StackFrame frame) {
        Class<?> type = frame.getDeclaringClass();
        return (type == BatchParents.class && frame.getMethodName().equals("submit"))
                || type.getName().equals("org.hatask.internal.execute.MethodCaller")
                || (type == TaskContext.class && frame.getMethodName().matches("callWith|lambda\\$wrap.*"));
    }
}
