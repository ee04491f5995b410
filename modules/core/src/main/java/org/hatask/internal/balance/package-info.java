/**
 * Chooses the node for an attempt. The <em>candidates</em> are the members that may run the task. Spring Cloud
 * LoadBalancer selects one of them: a <em>chain</em> of suppliers narrows the candidates, and a <em>balancer</em> chooses among the rest.
 */
@NullMarked
package org.hatask.internal.balance;

import org.jspecify.annotations.NullMarked;
