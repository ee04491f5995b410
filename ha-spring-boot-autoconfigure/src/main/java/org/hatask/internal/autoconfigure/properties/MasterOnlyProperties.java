package org.hatask.internal.autoconfigure.properties;

import static org.hatask.internal.autoconfigure.properties.ValueChecks.requireSecondToDay;

import java.time.Duration;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties of the beans that are marked with MasterOnly.
 *
 * @param startTimeout how long the start() of a bean may take. The call is then interrupted and counts as a failed start.
 *     With ha.standalone=true, the default is 10m
 */
public record MasterOnlyProperties(@DefaultValue("2m") Duration startTimeout) {

    public MasterOnlyProperties {
        requireSecondToDay("ha.master-only.start-timeout", startTimeout);
    }
}
