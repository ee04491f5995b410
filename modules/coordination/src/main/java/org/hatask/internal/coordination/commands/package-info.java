/**
 * Checks, stores and watches the operator commands for nodes, such as promote and drain.
 */
@NullMarked
package org.hatask.internal.coordination.commands;

import org.jspecify.annotations.NullMarked;
