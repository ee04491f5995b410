/**
 * Carries calls, responses and heartbeats between nodes over authenticated, encrypted TCP connections, which are called links.
 * {@link org.hatask.internal.link.LinkTransport} is the entry point, and {@code docs/development/wire-protocol.md} describes the protocol.
 */
@NullMarked
package org.hatask.internal.link;

import org.jspecify.annotations.NullMarked;
