/**
 * Chooses the node for an attempt. The <em>candidates</em> are the members that may run the task. A <em>strategy</em>
 * selects one of them through Spring Cloud LoadBalancer.
 */
@NullMarked
package org.hatask.internal.balance;

import org.jspecify.annotations.NullMarked;
