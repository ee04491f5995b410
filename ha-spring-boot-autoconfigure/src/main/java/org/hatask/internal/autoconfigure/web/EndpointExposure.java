package org.hatask.internal.autoconfigure.web;

import org.hatask.internal.autoconfigure.startup.HaDefaults;
import org.springframework.boot.actuate.autoconfigure.endpoint.expose.IncludeExcludeEndpointFilter;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.ExposableEndpoint;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * How much of {@code /actuator/ha} is served over HTTP. The exposure depends only on settings, never on the request.
 */
public enum EndpointExposure {
    NONE,

    /**
     * Only roles, members and health are served. Applies if {@link HaDefaults} exposed the endpoint and the web console
     * is off.
     */
    OVERVIEW,

    /**
     * The full report is served. Applies if the application exposed the endpoint itself, or has enabled the console.
     */
    FULL;

    public static final EndpointId ID = EndpointId.of("ha");

    public static EndpointExposure of(Environment environment) {
        if (!new IncludeExcludeEndpointFilter<>(
                        ExposableEndpoint.class, environment, "management.endpoints.web.exposure")
                .match(ID)) {
            return NONE;
        }
        return HaDefaults.isEndpointExposedByDefault(environment) && !hasConsole(environment) ? OVERVIEW : FULL;
    }

    public static boolean hasConsole(Environment environment) {
        return environment.getProperty("ha.console.enabled", Boolean.class, false);
    }

    /** Matches {@link #OVERVIEW}. */
    public static final class OnOverview extends SpringBootCondition {

        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            EndpointExposure exposure = of(context.getEnvironment());
            return new ConditionOutcome(exposure == OVERVIEW, "the exposure of the endpoint is " + exposure);
        }
    }
}
