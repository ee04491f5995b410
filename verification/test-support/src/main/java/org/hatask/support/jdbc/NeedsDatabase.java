package org.hatask.support.jdbc;

import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * What needs a database server, and is skipped on a machine that has none. Constructors of test classes get it as a
 * {@link DatabaseServer}: one of each kind for all classes, until the last has ended.
 */
@Inherited
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(SharedServers.class)
public @interface NeedsDatabase {
    DatabaseKind value();
}
