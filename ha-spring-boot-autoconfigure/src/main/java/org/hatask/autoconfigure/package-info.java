/**
 * The auto-configurations, which wire HA Task into a Spring Boot application. Start reading at {@link
 * org.hatask.autoconfigure.HaAutoConfiguration}.
 *
 * <ul>
 *   <li>{@link org.hatask.autoconfigure.HaCoordinationAutoConfiguration} connects the node to its cluster.
 *   <li>{@link org.hatask.autoconfigure.HaAutoConfiguration} runs the tasks, and declares the beans that applications
 *       inject.
 *   <li>{@link org.hatask.autoconfigure.HaTaskStoreAutoConfiguration} and {@link
 *       org.hatask.autoconfigure.HaFenceAutoConfiguration} use the application's database.
 *   <li>{@link org.hatask.autoconfigure.HaStandbyAutoConfiguration} adds cold standby.
 *   <li>{@link org.hatask.autoconfigure.HaEndpointAutoConfiguration} and {@link
 *       org.hatask.autoconfigure.HaMetricsAutoConfiguration} report to operators.
 * </ul>
 *
 * <p>Only the names of the public classes are API. Use them in {@code exclude}, {@code before} and {@code after}. Do
 * not extend, import or instantiate the classes.
 */
@NullMarked
package org.hatask.autoconfigure;

import org.jspecify.annotations.NullMarked;
