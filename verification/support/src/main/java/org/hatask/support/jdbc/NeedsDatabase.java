package org.hatask.support.jdbc;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Marks tests that need a database server, and skips them if the server is not installed. The constructor of a test class
 * can take the {@link DatabaseServer}. All classes share one server of each kind.
 */
@Inherited
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(SharedServers.class)
public @interface NeedsDatabase {
    DatabaseKind value();
}
