package org.hatask;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a bean that exists only on the primary node of a cold standby. Put it on the bean's class or on its {@code @Bean} method.
 *
 * <pre>
 * &#64;Component
 * &#64;MasterOnly
 * class FeedPoller implements SmartLifecycle { ... }
 * </pre>
 *
 * <p>With {@code ha.topology=primary-backup} and {@code ha.standby=cold}, the bean is created and started when its node is promoted.
 * The bean is stopped and destroyed when its node is demoted. On a backup node, a call of the bean throws {@link StandbyException}.
 * With other settings, the annotation has no effect.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface MasterOnly {

    /** Names the group whose master runs the bean. The group must have one partition. The default is the master of the cluster. */
    String group() default "";

    /** Lists the labels ({@code ha.node.labels}) that a node needs to become master of the {@link #group()}, which must be set. */
    String[] requires() default {};
}
