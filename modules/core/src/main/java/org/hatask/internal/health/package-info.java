/**
 * Detects slow, stuck and unreachable nodes from the outcomes of calls and from heartbeats, and keeps calls away from those nodes.
 * {@link org.hatask.internal.health.NodeHealth} is the entry point, and {@code docs/design.md} describes the rules.
 */
@NullMarked
package org.hatask.internal.health;

import org.jspecify.annotations.NullMarked;
