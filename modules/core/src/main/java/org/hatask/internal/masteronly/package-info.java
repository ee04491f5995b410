/**
 * Runs the beans with {@code @MasterOnly}, called <em>components</em>, while this node holds their mastership. The entry point is
 * {@code MasterComponents}, and {@code MastershipRunner} contains the flow.
 *
 * <p>With <em>cold standby</em>, the same flow also creates the components before their start (the <em>promotion</em>), and destroys
 * them after their stop. The bean name then belongs to a proxy, and the <em>target name</em> to the instance.
 */
@NullMarked
package org.hatask.internal.masteronly;

import org.jspecify.annotations.NullMarked;
