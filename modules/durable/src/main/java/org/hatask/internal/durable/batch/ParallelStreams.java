package org.hatask.internal.durable.batch;

import java.util.concurrent.CountedCompleter;
import org.hatask.TaskContext;

/**
 * Recognizes a submission from inside a parallel stream. Such a stream runs some elements on the calling thread, and the others on threads
 * that nothing links to the parent. Only the stack shows this.
 */
final class ParallelStreams {

    private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

    private ParallelStreams() {}

    /** Returns whether the current thread has entered a parallel stream since it got the context of its parent. */
    static boolean isInside() {
        return STACK.walk(frames -> frames.takeWhile(frame -> !givesContext(frame))
                .map(StackWalker.StackFrame::getDeclaringClass)
                .anyMatch(type -> CountedCompleter.class.isAssignableFrom(type)
                        && type.getPackageName().equals("java.util.stream")));
    }

    private static boolean givesContext(StackWalker.StackFrame frame) {
        Class<?> type = frame.getDeclaringClass();
        return type == BatchParents.class
                || type.getName().equals("org.hatask.internal.execute.MethodCaller")
                || (type == TaskContext.class && frame.getMethodName().matches("callWith|lambda\\$wrap.*"));
    }
}
