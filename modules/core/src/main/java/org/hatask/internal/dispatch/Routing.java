package org.hatask.internal.dispatch;

import org.hatask.internal.balance.NodeChooser;
import org.hatask.internal.health.Verdict;

/**
 * The parts that decide to which node an attempt goes, and whether a further attempt may follow.
 *
 * @param chooser chooses among the candidates
 * @param verdict decides which nodes are healthy, and is notified of every attempt
 * @param budget limits the number of retries
 */
public record Routing(NodeChooser chooser, Verdict verdict, RetryBudget budget) {}
