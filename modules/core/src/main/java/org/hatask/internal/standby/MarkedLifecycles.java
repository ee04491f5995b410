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
 * Starts and stops {@code @MasterOnly} beans (the <em>marked</em> beans), which exist only while this node is the
 * master, if they implement {@link Lifecycle}. Spring's usual rules apply: phases, dependencies, {@code isAutoStartup},
 * and stop callbacks with a timeout.
 *
 * <p>The context's own lifecycle processor does not find these beans: {@link MasterOnlyBeans} has moved them to {@link
 * PrimaryScope}, and has registered the factory of a proxy under each name. Callers must hold the lock of that scope,
 * so that no bean is created or destroyed meanwhile.
 */
final class MarkedLifecycles extends DefaultLifecycleProcessor {

    private final PrimaryScope scope;
    private final StartStopListener listener;

    /** Receives a notification before and after a bean starts, and before a bean stops. */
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

    /** Returns whether the bean is started automatically when this node becomes the master. */
    static boolean isAutoStartup(@Nullable Object instance) {
        return instance instanceof SmartLifecycle smartLifecycle && smartLifecycle.isAutoStartup();
    }

    @Override
    protected Map<String, Lifecycle> getLifecycleBeans() {
        Map<String, Lifecycle> beans = new LinkedHashMap<>();
        for (MarkedBean bean : scope.oldestFirst()) {
            Object instance = scope.existing(bean);
            if (instance instanceof SmartLifecycle smartLifecycle) {
                beans.put(bean.name(), new ReportingSmartLifecycle(bean, smartLifecycle, listener));
            } else if (instance instanceof Lifecycle lifecycle) {
                beans.put(bean.name(), new ReportingLifecycle(bean, lifecycle, listener));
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
