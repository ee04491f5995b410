/**
 * Encodes and decodes the messages of {@code docs/development/wire-protocol.md}. The <em>handshake</em> authenticates two nodes
 * with the cluster key. Each later message is a <em>frame</em>.
 */
@NullMarked
package org.hatask.internal.link.protocol;

import org.jspecify.annotations.NullMarked;
