package org.hatask.internal.standby;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.Lifecycle;
import org.springframework.context.Phased;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.support.DefaultLifecycleProcessor;

/**
 * Starts and stops the marked beans that implement {@link Lifecycle}, by Spring's usual rules: phases, dependencies,
 * {@code isAutoStartup}, and stop callbacks with a timeout. The context's own lifecycle processor ignores these beans,
 * because only proxy factories are registered under their names. Guarded by the lock of {@link PrimaryScope}.
 *
 * <p>A <em>marked</em> bean has {@code @PrimaryOnly}, and exists only on the master, which is also called the primary.
 */
final class MarkedLifecycles extends DefaultLifecycleProcessor {

    private final PrimaryScope scope;
    private final StartStopListener listener;

    /** Is notified when a bean is started or stopped. */
    interface StartStopListener {

        void starting(MarkedBean bean);

        void started(MarkedBean bean);

        void stopping(MarkedBean bean);
    }

    MarkedLifecycles(
            ConfigurableListableBeanFactory beans,
            PrimaryScope scope,
            Duration stopTimeout,
            StartStopListener listener) {
        this.scope = scope;
        this.listener = listener;
        setBeanFactory(beans);
        setTimeoutPerShutdownPhase(stopTimeout.toMillis());
    }

    /** Returns whether a promotion starts the bean. */
    static boolean isAutoStartup(@Nullable Object instance) {
        return instance instanceof SmartLifecycle smart && smart.isAutoStartup();
    }

    @Override
    protected Map<String, Lifecycle> getLifecycleBeans() {
        Map<String, Lifecycle> beans = new LinkedHashMap<>();
        for (MarkedBean bean : scope.oldestFirst()) {
            Object instance = scope.existing(bean);
            if (instance instanceof SmartLifecycle smart) {
                beans.put(bean.name(), new ReportingSmartLifecycle(bean, smart, listener));
            } else if (instance instanceof Lifecycle plain) {
                beans.put(bean.name(), new ReportingLifecycle(bean, plain, listener));
            }
        }
        return beans;
    }

    private record ReportingLifecycle(MarkedBean bean, Lifecycle delegate, StartStopListener listener)
            implements Lifecycle, Phased {

        @Override
        public void start() {
            listener.starting(bean);
            delegate.start();
            listener.started(bean);
        }

        @Override
        public void stop() {
            listener.stopping(bean);
            delegate.stop();
        }

        @Override
        public boolean isRunning() {
            return delegate.isRunning();
        }

        @Override
        public int getPhase() {
            return delegate instanceof Phased phased ? phased.getPhase() : 0;
        }
    }

    private record ReportingSmartLifecycle(MarkedBean bean, SmartLifecycle delegate, StartStopListener listener)
            implements SmartLifecycle {

        @Override
        public void start() {
            listener.starting(bean);
            delegate.start();
            listener.started(bean);
        }

        @Override
        public void stop() {
            listener.stopping(bean);
            delegate.stop();
        }

        @Override
        public void stop(Runnable callback) {
            listener.stopping(bean);
            delegate.stop(callback);
        }

        @Override
        public boolean isRunning() {
            return delegate.isRunning();
        }

        @Override
        public boolean isAutoStartup() {
            return delegate.isAutoStartup();
        }

        @Override
        public int getPhase() {
            return delegate.getPhase();
        }
    }
}
