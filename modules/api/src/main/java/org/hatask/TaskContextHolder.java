package org.hatask;

import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * Holds the context of the current thread.
 *
 * <p>A new thread inherits only the context of a {@link MasterOnly} bean. The thread may belong to a shared pool that happened to
 * grow when the bean submitted work. Unless the bean itself has created the thread, the context therefore applies only while code of
 * the bean is on the stack.
 */
final class TaskContextHolder {

    private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

    private static final ThreadLocal<@Nullable Binding> CURRENT = new InheritableThreadLocal<>() {
        @Override
        protected @Nullable Binding childValue(@Nullable Binding parent) {
            Class<?> type =
                    parent == null ? null : parent.context().masterOnlyClass().orElse(null);
            return parent == null || type == null
                    ? null
                    : new Binding(parent.context(), createsThread(type) ? null : type);
        }
    };

    /** @param onlyFor the class whose code must be on the stack, or null if the context applies to all code */
    private record Binding(TaskContext context, @Nullable Class<?> onlyFor) {}

    private TaskContextHolder() {}

    static @Nullable TaskContext get() {
        Binding binding = CURRENT.get();
        if (binding == null) {
            return null;
        }
        Class<?> type = binding.onlyFor();
        return type == null || STACK.walk(frames -> frames.anyMatch(frame -> isCodeOf(type, frame)))
                ? binding.context()
                : null;
    }

    static <T> T callWith(TaskContext context, Callable<T> work) throws Exception {
        Binding outer = CURRENT.get();
        CURRENT.set(new Binding(context, null));
        try {
            return work.call();
        } finally {
            CURRENT.set(outer);
        }
    }

    /** Returns whether code of the type has directly called the constructor or builder of the new thread. */
    private static boolean createsThread(Class<?> type) {
        return STACK.walk(frames -> frames.filter(frame -> !isCodeOf(TaskContextHolder.class, frame)
                        && !frame.getClassName().startsWith("java.lang.")
                        && !Thread.class.isAssignableFrom(frame.getDeclaringClass()))
                .limit(1)
                .anyMatch(frame -> isCodeOf(type, frame)));
    }

    /** Returns whether the frame belongs to the type, to a superclass, or to a class that is nested in one of these. */
    private static boolean isCodeOf(Class<?> type, StackWalker.StackFrame frame) {
        for (Class<?> owner = type;
                owner != null && !owner.getName().startsWith("java.");
                owner = owner.getSuperclass()) {
            if (frame.getDeclaringClass() == owner || frame.getClassName().startsWith(owner.getName() + "$")) {
                return true;
            }
        }
        return false;
    }
}
