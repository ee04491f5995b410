package org.hatask.internal.autoconfigure.startup;

import org.hatask.internal.autoconfigure.properties.HaProperties.Standby;
import org.hatask.internal.node.Topology;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Matches cold standby. Conditions run before beans exist, so this class reads the environment directly. */
public final class OnColdStandby extends SpringBootCondition {

    @Override
    public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
        return isConfigured(context.getEnvironment())
                ? ConditionOutcome.match("cold standby is configured")
                : ConditionOutcome.noMatch("cold standby is not configured");
    }

    /** Returns false for invalid values, because property binding reports those later. */
    public static boolean isConfigured(Environment environment) {
        Binder binder = Binder.get(environment);
        try {
            return binder.bind("ha.topology", Topology.class)
                            .orElse(Topology.CLUSTER)
                            .hasBackups()
                    && binder.bind("ha.standby", Standby.class).orElse(Standby.WARM) == Standby.COLD;
        } catch (BindException e) {
            return false;
        }
    }
}
