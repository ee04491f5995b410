/**
 * The vocabulary that the caller and the executor of a task share. An {@code Attempt} is one try to execute a call on one node, and ends
 * with an {@code Outcome}. A {@code Refusal} says why a node did not start the attempt. {@code TaskCodec} serializes the values that
 * travel with attempts and outcomes, and a {@code TaskObserver} watches both sides.
 */
@NullMarked
package org.hatask.internal.attempt;

import org.jspecify.annotations.NullMarked;
