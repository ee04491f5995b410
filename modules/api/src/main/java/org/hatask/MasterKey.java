package org.hatask;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks the parameter of an {@link HaTask} method that selects the partition of a {@linkplain HaTask#group() group}, and therefore the
 * master that executes the call. At any time, only one node executes the calls with a given key. That node may execute several of them
 * concurrently.
 *
 * <pre>
 * &#64;HaTask(role = Role.MASTER, group = "accounts")
 * public void book(&#64;MasterKey String account, BigDecimal amount) { ... }
 * </pre>
 *
 * <p>The key is the text form of the argument. {@link BalanceKey} lists the allowed types.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.PARAMETER)
public @interface MasterKey {}
