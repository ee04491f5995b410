package org.hatask.internal.dispatch;

import java.time.Instant;
import java.util.List;
import org.hatask.Role;
import org.jspecify.annotations.Nullable;

/**
 * Explains how this node chooses a node for a task. {@code /actuator/ha/explain/{task}} returns this record, and the
 * component names are the JSON keys.
 *
 * @param task the name of the task
 * @param role which nodes may execute the task
 * @param strategy a value of {@code ha.dispatch.balance}, or the class name of a custom strategy
 * @param key the value of the task's key parameter that the operator asked about, or null
 * @param scoreMeaning a description of the scores, or null if there are no scores
 * @param nodes all members
 * @param retryBudget the retry budget that all tasks of this node share
 * @param decisions this node's most recent choices for the task, newest first
 */
public record Explanation(
        String task,
        Role role,
        String strategy,
        @Nullable String key,
        @Nullable String scoreMeaning,
        List<ExplainedNode> nodes,
        BudgetStatus retryBudget,
        List<Decision> decisions) {

    /**
     * One member of the cluster.
     *
     * @param zone the node's zone, or null
     * @param weight the node's relative share of the calls
     * @param candidate whether a call could be sent to the node now
     * @param score the score from the strategy, or null
     * @param excluded why the node is not a candidate, or null for a candidate
     */
    public record ExplainedNode(
            String id,
            String incarnation,
            @Nullable String zone,
            int weight,
            boolean candidate,
            @Nullable Double score,
            @Nullable String excluded) {}

    /**
     * The state of the retry budget.
     *
     * @param budget a description of the configured budget
     * @param available how many retries the budget allows now
     * @param denied how many retries were denied since startup
     */
    public record BudgetStatus(String budget, double available, long denied) {}

    /**
     * One choice of a node.
     *
     * @param at the time of the choice
     * @param taskId the id of the call
     * @param attempt the number of the attempt
     * @param node the id of the chosen node
     * @param candidates the number of candidates
     * @param reason the name of the strategy, or a note that there was only one candidate
     * @param outcome the outcome of the attempt, or null while the attempt is running
     */
    public record Decision(
            Instant at,
            String taskId,
            int attempt,
            String node,
            int candidates,
            String reason,
            @Nullable String outcome) {}
}
