/**
 * Registers this node as a <em>member</em> in the coordination store, and watches the other members and their reports
 * about links and crashes.
 */
@NullMarked
package org.hatask.internal.coordination.membership;

import org.jspecify.annotations.NullMarked;
