package org.hatask.support;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * Shows what the generations of Spring Boot call or do differently, and is run with each by {@code mvn verify}. All other tests
 * that they have in common are run with the older one by {@code mvn verify -Pproof}.
 */
@Tag("each-generation")
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface EachGeneration {}
