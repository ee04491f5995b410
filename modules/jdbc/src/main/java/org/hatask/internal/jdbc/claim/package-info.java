/**
 * Selects the due tasks that a node gets, and makes them {@code RUNNING}. {@code ClaimDispatcher} is the entry point. The package {@code
 * durable.claim} decides when a node asks, and for how many tasks. No claim waits for another claim, and no row is locked while a task runs.
 *
 * <h2>Terms</h2>
 *
 * <ul>
 *   <li>A <em>queue</em> holds the waiting tasks of one name and priority, either those with a key or those without. It is one section of
 *       the index {@code ready}, sorted by due time. Its <em>head</em> is the entry that is due first.
 *   <li>A name is <em>controlled</em> if its tasks have a key or a limit. Otherwise it is <em>plain</em>.
 *   <li>The <em>lock</em> of a name or a limit is its row in the table {@code control}. The lock of a key is one of the
 *       {@code KeyLocks}. No claim waits for a lock.
 *   <li>A due task is <em>claimable</em> unless {@code JdbcClaim.claimable} keeps it from this node, for example because the task avoids
 *       the nodes on which it has failed. Such a task stays in its queue, and a claim skips a limited number of them.
 *   <li>A <em>part</em> is a share of a request whose queues need the same locks. Its <em>places</em> are the starts that its limits
 *       allow now.
 *   <li>A <em>lane</em> stands for the waiting tasks of one key in one queue. Its <em>turn</em> is the time from which a claim visits it.
 *   <li>A <em>signal</em> is a row which states that a task with a key has changed. It is unrelated to the signals between nodes.
 *   <li>The <em>budget</em> of a claim is the number of stored bytes after which it takes no further task. See {@code ClaimBudget}.
 * </ul>
 *
 * <h2>Dividing a request</h2>
 *
 * <p>A request with only plain names is one plain claim. Otherwise {@code DueQueues} finds the queues that are due and not paused, and
 * {@code ClaimDispatcher} divides them into parts. Controlled names are in the same part only if they share a limit. Plain names need no
 * lock. The part with the higher priority goes first. Parts take turns if their priorities are equal, or if the lower one is overdue.
 *
 * <p>If several limits have due tasks, reads without locks estimate the places of each part. One transaction then claims the next part, and
 * all further parts of that priority whose places still fit into the request. Many small limits thus share their round trips, and do not
 * compete for slots. A part that could fill the request stays alone, so that other nodes can claim the other parts at the same time.
 *
 * <p>Due tasks may wait for days, for example behind a failure of their key. So after a transaction that has claimed nothing for a name, the
 * next claims first read without locks whether its limits allow a start, and whether it has a lane to serve or to wake. These reads cover
 * all such names together, and a queue without work gets no part.
 *
 * <h2>A plain claim</h2>
 *
 * <ol>
 *   <li>{@code JdbcClaim} splits the due tasks of each queue into two <em>ranges</em>. The range of the overdue tasks has the highest
 *       <em>rank</em>. The rank of the other range is the priority.
 *   <li>It reads up to three <em>windows</em> of each range: the oldest tasks, the next ones, and the newest. The number of index entries
 *       is thus limited, whatever the backlog.
 *   <li>It locks the claimable tasks, and skips the rows that others have locked. It reads all windows of a rank before the next rank.
 *       Otherwise a low priority would start whenever another node has locked the first tasks of a high priority.
 * </ol>
 *
 * <p>A dialect's {@code ClaimStrategy} may follow these rules with fewer statements. While the database cannot remove dead index entries,
 * it may also resume at the {@code ClaimPositions} instead of the heads.
 *
 * <h2>A controlled claim</h2>
 *
 * <ol>
 *   <li>The transaction takes the {@code ControlLocks} of its parts. It leaves out each part that has a busy lock. A part needs
 *       none of these locks if all its queues have keys, and no limit counts the keys together.
 *   <li>It counts the running tasks, and reads the last starts from the {@code RateTable}. If there is only one queue, and that queue has
 *       no keys, a plain claim takes as many tasks as the limits allow.
 *   <li>Otherwise {@code ControlledClaim} applies some signals to the lanes. It then serves the due lanes by priority and turn, one task at
 *       a time, and moves each served lane behind the others. A lane with an overdue task takes turns with the highest priority. Chance
 *       decides between equal turns of different queues.
 *   <li>It finds signals and due lanes without a lock, and locks their keys before it uses them. It skips busy keys whatever their
 *       priority, so several nodes claim tasks of one name at the same time.
 *   <li>A lane whose next task may not start yet sleeps, so that the tasks behind it cost nothing.
 * </ol>
 *
 * <p>Only the holder of a key's lock claims from its lanes, writes its lanes and rates, or deletes its signals. The holder reads the
 * running tasks, rates, lanes and tasks of the key after it has got the lock, because an earlier read may miss the last holder's commit.
 *
 * <p>Other transactions insert {@code LaneSignals}, so they wait neither for each other nor for a claim. A lane is only a hint: the tasks
 * decide what may start. {@code LaneMaintenance} applies the signals that no claim has read, and repairs lanes. The page
 * {@code docs/development/decisions/scheduling.md} gives the reasons, and goes through the events that can overlap a claim.
 */
@NullMarked
package org.hatask.internal.jdbc.claim;

import org.jspecify.annotations.NullMarked;
