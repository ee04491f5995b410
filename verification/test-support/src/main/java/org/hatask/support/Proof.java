package org.hatask.support;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.Tag;

/**
 * Not run by {@code mvn verify} but by {@code mvn verify -Pproof}: shows by much time, chance, load or by other versions what a
 * quicker test shows of one case.
 */
@Tag("proof")
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({ElementType.TYPE, ElementType.METHOD})
public @interface Proof {}
