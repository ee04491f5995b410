/**
 * The caller's side of a task call: intercepts the call, chooses a node, sends attempts and decides on retries.
 * {@code Execution} decides on the next action of a call, and {@code Dispatcher} performs the actions.
 *
 * <p>A <em>direct call</em> is a call that is not stored as a durable task. A <em>nested</em> call is one that a task makes. A call of an
 * {@code ALL} task has one <em>pinned</em> execution for each member.
 *
 * <p>A node runs one call of a task in each of its <em>slots</em>. For each slot, a caller has one <em>place</em> in its {@code NodeWindow}
 * for that node. The node has <em>room</em> while a place is free, and calls that find no room wait in a {@code CallQueue}. Other callers
 * have places for the same slots, so a call may still have to wait on the node. That node is then <em>contended</em>, and <em>hands the
 * call back</em> if the caller asks for it. A <em>closed</em> place has no call, but is not free.
 */
@NullMarked
package org.hatask.internal.dispatch;

import org.jspecify.annotations.NullMarked;
