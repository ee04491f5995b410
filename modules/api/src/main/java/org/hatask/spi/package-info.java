/**
 * Contains the extension points of HA Task: {@link org.hatask.spi.TaskMigration} for stored values whose class has changed,
 * {@link org.hatask.spi.TaskUserResolver} for the user of a durable task, and {@link org.hatask.spi.CandidateSupplier} for custom
 * load balancing. A value is null only where it is marked {@code @Nullable}.
 */
@NullMarked
package org.hatask.spi;

import org.jspecify.annotations.NullMarked;
