/**
 * The caller's side of a task call: intercepts the call, chooses a node, sends attempts and decides on retries.
 * {@code Execution} contains the rules, and {@code Dispatcher} performs the steps.
 */
@NullMarked
package org.hatask.internal.dispatch;

import org.jspecify.annotations.NullMarked;
