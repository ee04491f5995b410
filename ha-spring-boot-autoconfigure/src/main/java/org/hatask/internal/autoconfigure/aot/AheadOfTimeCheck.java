package org.hatask.internal.autoconfigure.aot;

import org.hatask.internal.autoconfigure.startup.HaDefaults;
import org.hatask.internal.autoconfigure.startup.OnColdStandby;
import org.hatask.internal.masteronly.InvalidMasterOnlyException;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.core.Ordered;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Rejects cold standby in combination with ahead-of-time (AOT) processing, both during the build and at startup. Cold
 * standby, in which {@code @MasterOnly} beans start only when the node becomes master, changes the bean definitions at
 * startup, but AOT processing has already turned the definitions into code.
 */
final class AheadOfTimeCheck implements ApplicationListener<ApplicationEnvironmentPreparedEvent>, Ordered {

    @Override
    public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
        check(event.getEnvironment());
    }

    static void check(ConfigurableEnvironment environment) {
        if (HaDefaults.isAheadOfTime()
                && !HaDefaults.isStandalone(environment)
                && OnColdStandby.isConfigured(environment)) {
            throw new InvalidMasterOnlyException(
                    "ha.standby is cold, but the application is processed ahead of time (AOT), which does not"
                            + " support cold standby.",
                    "Start it without spring.aot.enabled, or set ha.standby to warm.");
        }
    }

    @Override
    public int getOrder() {
        return HaDefaults.AFTER_PROPERTIES;
    }
}
