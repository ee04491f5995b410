package org.hatask.internal.autoconfigure;

import org.hatask.internal.standby.InvalidPrimaryOnlyException;
import org.springframework.aot.AotDetector;
import org.springframework.boot.context.event.ApplicationEnvironmentPreparedEvent;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.context.ApplicationListener;
import org.springframework.context.aot.AbstractAotProcessor;
import org.springframework.core.Ordered;
import org.springframework.core.env.ConfigurableEnvironment;

/**
 * Ends the processing ahead of time of an application on cold standby, and the start of one that was processed without it: which
 * beans live only on the primary is decided when an application starts, and would have been decided already.
 */
final class AheadOfTimeCheck implements ApplicationListener<ApplicationEnvironmentPreparedEvent>, Ordered {

    @Override
    public void onApplicationEvent(ApplicationEnvironmentPreparedEvent event) {
        check(event.getEnvironment());
    }

    static void check(ConfigurableEnvironment environment) {
        if (isAheadOfTime() && !HaDefaults.isStandalone(environment) && isCold(environment)) {
            throw new InvalidPrimaryOnlyException(
                    "ha.standby is cold, but the application is processed ahead of time, when nobody knows which node is the"
                            + " primary.",
                    "Start it without spring.aot.enabled, or set ha.standby to warm.");
        }
    }

    /** Whether the application is being processed, or starts as it was. */
    static boolean isAheadOfTime() {
        return AotDetector.useGeneratedArtifacts() || Boolean.getBoolean(AbstractAotProcessor.AOT_PROCESSING);
    }

    /** That a value is invalid is said elsewhere. */
    private static boolean isCold(ConfigurableEnvironment environment) {
        try {
            return HaStandbyAutoConfiguration.OnColdStandby.isConfigured(environment);
        } catch (BindException e) {
            return false;
        }
    }

    @Override
    public int getOrder() {
        return HaDefaults.AFTER_PROPERTIES;
    }
}
