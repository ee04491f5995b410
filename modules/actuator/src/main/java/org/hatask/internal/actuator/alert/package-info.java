/**
 * Posts the concerns of the status to the webhook of a chat.
 *
 * <p>An <em>alert</em> is the start or the end of one concern, and a <em>message</em> is one request with several alerts. {@link
 * AlertSender} owns the thread. {@link AlertQueue} decides which alerts are due, {@link AlertFormat} writes their message, and {@link
 * Webhook} posts that message. The nodes share only the ids of the alerts that the chat has accepted.
 */
@NullMarked
package org.hatask.internal.actuator.alert;

import org.jspecify.annotations.NullMarked;
