package org.hatask.integration;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.hatask.autoconfigure.HaAutoConfiguration;
import org.hatask.autoconfigure.HaCoordinationAutoConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.autoconfigure.task.TaskSchedulingAutoConfiguration;
import org.springframework.cloud.commons.util.UtilAutoConfiguration;
import org.springframework.cloud.loadbalancer.config.LoadBalancerAutoConfiguration;
import org.springframework.context.annotation.Configuration;

/** Imports only the auto-configurations that the engine needs in the test kit. The others would take most of a test's time. */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ImportAutoConfiguration({
    AopAutoConfiguration.class,
    ApplicationAvailabilityAutoConfiguration.class,
    TaskSchedulingAutoConfiguration.class,
    HaAutoConfiguration.class,
    HaCoordinationAutoConfiguration.class,
    LoadBalancerAutoConfiguration.class,
    UtilAutoConfiguration.class
})
public @interface EngineAlone {

    /** An application without beans. A test lists its own beans next to this class. */
    @Configuration(proxyBeanMethods = false)
    @EngineAlone
    class Application {}
}
