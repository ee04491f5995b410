/**
 * Elects the master with the same logic for every coordination store. To <em>lead</em> means to be master. A
 * <em>candidate</em> is a node that takes part in the election. A master is <em>deposed</em> when another node deletes
 * its records without a hand-over. A node is <em>appointed</em> when an operator has chosen it as master.
 */
@NullMarked
package org.hatask.internal.coordination.election;

import org.jspecify.annotations.NullMarked;
