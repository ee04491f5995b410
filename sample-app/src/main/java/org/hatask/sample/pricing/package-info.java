/** Option contracts and their valuation, a task that can run on any node. */
@NullMarked
package org.hatask.sample.pricing;

import org.jspecify.annotations.NullMarked;
