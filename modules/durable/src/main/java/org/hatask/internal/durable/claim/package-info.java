/**
 * Decides which stored tasks this node claims, and when. The package {@code worker} executes the claimed tasks, and does not depend on
 * this package. {@link org.hatask.internal.durable.model.TaskStore#claim} selects the rows, as the package {@code jdbc.claim} explains.
 *
 * <h2>Terms</h2>
 *
 * <ul>
 *   <li>A <em>claim</em> makes due tasks {@code RUNNING} in the store, under the lease of this node.
 *   <li>A <em>slot</em> is the capacity to execute one task, or several that a method with {@code bulk} joins.
 *   <li>A <em>name</em> stands for all stored tasks of one method.
 *   <li>A <em>round</em> is one poll. It consists of one or more claims.
 *   <li>To <em>prefetch</em> is to claim tasks for which no slot is free yet.
 *   <li>An <em>announcement</em> states that tasks of a name may be due. A <em>signal</em> carries it to another node.
 *   <li>A name is <em>pending</em> from its announcement until a claim for it is not full. The regular poll, a full claim and a change
 *       of the cluster make all names pending.
 * </ul>
 *
 * <h2>The algorithm</h2>
 *
 * <p>No node assigns tasks to another node. Each node claims for itself, on one thread of the {@code ClaimLoop}. A round starts at the
 * poll interval, after an announcement, and when a slot becomes free while more tasks may be due.
 *
 * <ol>
 *   <li>After a change of the lease or a failed round, {@code ClaimReconciler} first compares this node's claims with the store. A node
 *       without a lease claims nothing.
 *   <li>{@code TaskPoller} lists the names that this node may execute now. It omits the names that {@code ClaimPacer} has paused: a claim
 *       for a key or a limit is expensive, so such a name pauses briefly after a claim that found nothing.
 *   <li>A claim reads the queues of each name that it requests. So on a node with many names, {@code NameShortlist} leaves out those
 *       that have no due task, and those whose tasks are far from the front.
 *   <li>{@code ClaimPlanner} computes the capacity of each name: its free slots, plus a prefetch if its tasks have just finished quickly.
 *       Each claim has a fixed cost, so short tasks need large claims. A name that fills the last shared slot does not prefetch.
 *       While many names are due, their short tasks count together for the prefetch.
 *       The verdict on this node's health may reduce the capacity to one trial, or to zero.
 *   <li>A claim may return any mix of the requested names, so the least capacity among them limits its size. The poller therefore first
 *       claims for the pending names with the most capacity, and last for all remaining pending names. Any other name only joins a
 *       claim that it does not make smaller. So a single task costs one claim, however the capacities of the names differ.
 *   <li>The store returns tasks by priority, and then by due time. Every fifth successful claim takes overdue tasks first, so that low
 *       priorities get starts too. The store skips the tasks whose {@code Avoidance} names this node, and the <em>barred</em> tasks, whose
 *       earlier attempts still hold half of their name's slots here.
 *   <li>After a full claim, {@code BulkClaims} claims further tasks of each name with {@code bulk}, until they fill its runs.
 *   <li>The tasks enter {@code ClaimedTasks}, and {@code AttemptRunner} starts those that get a slot. A task that gets no slot within half
 *       a second is released, and keeps its place. If a claim was full, the next round follows at once.
 *   <li>If announced tasks may remain, {@code TaskSignals} wakes another node. A lost signal only delays a task until the next poll.
 * </ol>
 *
 * <h2>Failures</h2>
 *
 * <ul>
 *   <li>The node dies or freezes: its lease expires, and the {@code TaskSupervisor} of another node recovers the tasks. They keep their
 *       places in their queues.
 *   <li>The response to a claim is lost: the store has a claim without an attempt, which {@code ClaimReconciler} releases.
 *   <li>The store loses a commit: an attempt runs without a claim. {@code ClaimReconciler} takes the claim back, or stops the attempt.
 *   <li>The node cannot read a task: the task is set aside, and {@code UnreadableTasks} on a node that can read it returns it to its queue.
 * </ul>
 *
 * <p>In the test kit, {@code ManualClaimLoop} replaces the rounds, and claims the tasks of one run at a time. {@code DueNames} chooses the names
 * of each such claim.
 */
@NullMarked
package org.hatask.internal.durable.claim;

import org.jspecify.annotations.NullMarked;
