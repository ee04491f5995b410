package org.hatask.internal.execute.pool;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;

/** Tells whether threads compute. The class is loaded only when it is needed, because the JVM's management beans start slowly. */
public final class ThreadActivity {

    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    private ThreadActivity() {}

    /** Returns whether the thread uses a processor or waits for one. Native code counts as waiting, as the read of a socket must. */
    public static boolean computes(Thread thread) {
        if (thread.getState() != Thread.State.RUNNABLE) {
            return false;
        }
        ThreadInfo info = thread.isVirtual() ? null : THREADS.getThreadInfo(thread.threadId());
        return info == null || !info.isInNative();
    }

    /** Returns the nanoseconds for which the current platform thread has used a processor, or -1 if the JVM does not measure them. */
    static long processorTime() {
        return THREADS.isCurrentThreadCpuTimeSupported() ? THREADS.getCurrentThreadCpuTime() : -1;
    }
}
