package org.hatask;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks the parameter of an {@link HaTask} method of a {@link HaTask#group()} whose argument says which master executes the call: of all
 * nodes, only one executes calls with the same key at any time. It may execute several of them at once.
 *
 * <p>The key is the argument's text; for the types that it may have see {@link BalanceKey}.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.PARAMETER)
public @interface MasterKey {}
