package org.hatask.internal.supervision;

/** Creates HA Task's own platform threads. */
public final class EngineThreads {

    private EngineThreads() {}

    /**
     * Returns a daemon thread that is not started and inherits no thread-locals. Newer JDKs give a thread that inherits no thread-locals
     * the system class loader, which does not see the libraries in an executable jar, so the context class loader is set explicitly.
     */
    public static Thread create(String name, Runnable work) {
        Thread thread = new Thread(null, work, name, 0, false);
        thread.setDaemon(true);
        thread.setContextClassLoader(EngineThreads.class.getClassLoader());
        return thread;
    }
}
