/**
 * Decides whether a task or a node is failing, for the status and the log. Moves no work: the marks and circuit breakers of the package
 * {@code health} do that, sooner and with less evidence.
 *
 * <ol>
 *   <li>On each node, the {@link TaskCounter} counts the attempts of each <em>round</em> of ten seconds.
 *   <li>{@link DiagnosisRounds} exchanges the counts through the member records. One member, the <em>publisher</em>, computes the
 *       <em>table</em>, a {@link org.hatask.internal.cluster.Diagnosis}, and the others copy that table.
 *   <li>{@link DiagnosisRules} derives each table from the last table and the counts.
 * </ol>
 *
 * <p>An <em>account</em> holds the <em>points</em> of a task, or of a node for a task. A node whose account is failing is <em>blamed</em>.
 * A call is <em>overdue</em> after its timeout, or if it takes far longer than any recent success. A task is <em>stuck</em> on a node if
 * overdue calls fill its slots there, or if three calls since its last success are overdue or have timed out.
 */
@NullMarked
package org.hatask.internal.diagnosis;

import org.jspecify.annotations.NullMarked;
