package org.hatask.support;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * Marks a test that {@code .ci/run} runs for every change, but plain {@code mvn verify} leaves out: the test takes seconds, or
 * needs another program than PostgreSQL.
 */
@Tag("extended")
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface Extended {}
