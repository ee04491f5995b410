package org.hatask;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks the parameter of an {@link HaTask} method that provides the key for {@link Balance#CONSISTENT_HASH}. Other strategies ignore
 * the key. A method may have one such parameter, and a durable task may have none.
 *
 * <pre>
 * &#64;HaTask(balance = Balance.CONSISTENT_HASH)
 * public Profile load(&#64;BalanceKey String customerId) { ... }
 * </pre>
 *
 * <p>The key is the text form of the argument, which must be the same on every node and Java version. The parameter must therefore be
 * a {@code CharSequence}, a number, a {@code char}, a {@code boolean}, an enum, a {@code UUID}, a {@code URI}, or a date or time of
 * {@code java.time}. An enum is represented by its name, and null by the empty string. For any other type, such as a record, pass its
 * identifier as a separate parameter.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.PARAMETER)
public @interface BalanceKey {}
