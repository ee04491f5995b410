/**
 * Detects bad nodes, and keeps work away from those nodes. An <em>excluded</em> node does not get the work in question.
 *
 * <p>Each node decides the verdicts from unreachable to overloaded for its own calls, in {@code NodeHealth}. The other verdicts are
 * <em>marks</em>, which a node publishes about itself in its member record. {@code Verdict} applies the marks to work of all kinds.
 * A restarted node inherits no verdict. A verdict is quick, and may be wrong. So the package {@code diagnosis} decides which failures
 * are reported.
 *
 * <table>
 *   <caption>The verdicts on a node</caption>
 *   <tr><th>verdict <th>evidence <th>effect <th>end
 *   <tr><th>unreachable ({@code NodeBreaker})
 *       <td>Connections have failed, or heartbeats have been missing, for 1s. Never a draining node.
 *       <td>Gets calls only if no node is reachable.
 *       <td>A link opens.
 *   <tr><th>sick ({@code NodeBreaker})
 *       <td>Too many of this node's calls were lost or have timed out ({@code FailureSettings}), or one call has used up a long
 *           timeout. A timeout does not count if the task hangs on the other nodes too, or if its calls queue on the node
 *           while some succeed there. Or an operator has forced the circuit breaker open.
 *       <td>Excluded from calls, within the limits of the {@code ExclusionGuard}.
 *       <td>Probing follows after a waiting time, the <em>quarantine</em>. Only the operator ends a forced state.
 *   <tr><th>probing ({@code NodeBreaker})
 *       <td>The quarantine is over.
 *       <td>Like sick, but gets five calls as <em>probes</em>.
 *       <td>Sick again if too many probes are bad. Otherwise up, also after 30s without a probe.
 *   <tr><th>slow ({@code SlowNodes})
 *       <td>By the counts in its heartbeats ({@code CallCounter}), too many of its calls were slow, and it needs more than twice as long as
 *           the other nodes ({@code NodeComparison}). A set {@code slowAfter} needs no comparison.
 *       <td>Calls prefer other nodes with room, within the limits of the {@code ExclusionGuard}.
 *       <td>The counts age out.
 *   <tr><th>overloaded ({@code Overloads})
 *       <td>Calls wait for a slot or a thread, at this caller or on the node. Or they are rejected after that wait.
 *       <td>None.
 *       <td>The evidence ends.
 *   <tr><th>starting ({@code OwnMarks})
 *       <td>The application has not finished its startup.
 *       <td>The last resort for work and new masterships.
 *       <td>The application is ready.
 *   <tr><th>unfit ({@code OwnMarks})
 *       <td>The application is unready or broken, or a task still runs 10s after its timeout ({@code
 *           StuckTaskWatchdog}), and on no other member.
 *       <td>Like starting.
 *       <td>The evidence ends.
 *   <tr><th>failing ({@code FailureStreak})
 *       <td>An {@code ANY} or {@code WORKER} task has failed 10 times in a row, or 30 times if it often fails. For
 *           all these tasks: 20 failures in a row, counting at most 5 for each task.
 *       <td>Excluded from the task while another node has less severe marks ({@code Verdict}). Gets an occasional
 *           attempt as a <em>trial</em>.
 *       <td>An attempt succeeds. Without attempts, the mark expires after a minute or more.
 *   <tr><th>handing over ({@code OwnMarks}, {@code HandOverCauses})
 *       <td>The node has been unfit for 5s. Or a {@code MASTER} task keeps timing out while none succeeds. Or {@code
 *           MASTER} tasks keep failing, and so does an {@code ANY} task that works elsewhere.
 *       <td>Gives its elected masterships to a fit member, if there is one.
 *       <td>The evidence ends. The node stays the last resort in elections for 10s to 5 minutes.
 * </table>
 */
@NullMarked
package org.hatask.internal.health;

import org.jspecify.annotations.NullMarked;
