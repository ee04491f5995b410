package org.hatask.support;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * Marks a test of behaviour that differs between Spring Boot 3 and 4. {@code .ci/run} runs such a test with
 * both generations. The other integration tests run only with Spring Boot 4.
 */
@Tag("each-generation")
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface EachGeneration {}
