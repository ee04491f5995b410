/**
 * Runs the sample as a cluster of real processes, injects failures and checks the results. Used by the script {@code
 * sample-app/cluster} and by the process tests.
 */
@NullMarked
package org.hatask.sample.cluster;

import org.jspecify.annotations.NullMarked;
