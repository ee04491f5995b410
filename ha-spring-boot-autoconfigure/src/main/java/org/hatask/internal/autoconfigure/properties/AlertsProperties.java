package org.hatask.internal.autoconfigure.properties;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties of the alerts to a chat.
 *
 * @param webhookUrl secret http or https address to which the nodes post each warning or critical concern that has
 *     lasted 30 seconds, and its end. By default, or if empty, no alerts are sent
 * @param body JSON template of the request, in which {text} is replaced with the escaped message
 */
public record AlertsProperties(
        @Nullable String webhookUrl,
        @DefaultValue("{\"text\":\"{text}\"}") String body) {

    public AlertsProperties {
        webhookUrl = webhookUrl == null || webhookUrl.isBlank() ? null : webhookUrl.strip();
    }

    /** Hides the URL, and the template, which may contain a token. */
    @Override
    public String toString() {
        return "Alerts[webhookUrl=" + (webhookUrl == null ? "none" : "(hidden)") + "]";
    }
}
