/**
 * Accepts links as WebSocket connections in the application's servlet or reactive web server.
 */
@NullMarked
package org.hatask.internal.link.websocket;

import org.jspecify.annotations.NullMarked;
