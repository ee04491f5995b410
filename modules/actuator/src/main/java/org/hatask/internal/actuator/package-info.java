/** The endpoint {@code /actuator/ha}, the health indicator and the evaluation of the cluster status. */
@NullMarked
package org.hatask.internal.actuator;

import org.jspecify.annotations.NullMarked;
