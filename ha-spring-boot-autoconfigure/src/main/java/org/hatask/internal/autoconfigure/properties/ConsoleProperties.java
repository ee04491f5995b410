package org.hatask.internal.autoconfigure.properties;

import static org.hatask.internal.autoconfigure.properties.ValueChecks.require;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties of the console.
 *
 * @param enabled whether to serve a web page at /ha, on the actuator's port, that displays the data of
 *     /actuator/ha
 * @param showValues whether the console and /actuator/ha show the arguments, the result, the checkpoint and the
 *     results of the steps as shortened text, and search the arguments, even if the task store is encrypted
 * @param logUrl http or https address of the log lines of an attempt, in your log viewer. After the host, the address
 *     may have the placeholders {taskId}, {node}, {from}, {to}, {fromMillis} and {toMillis}. By default, an attempt has
 *     no link
 */
public record ConsoleProperties(
        @DefaultValue("false") boolean enabled,
        @DefaultValue("false") boolean showValues,
        @Nullable String logUrl) {

    private static final Pattern LOG_URL = Pattern.compile("https?://[\\w.:\\[\\]-]+([/?#].*)?");

    /** Matches only braces around a word, because the addresses of log viewers contain JSON and queries. */
    private static final Pattern UNKNOWN_PLACEHOLDER =
            Pattern.compile("\\{(?!(taskId|node|from|to|fromMillis|toMillis)})[\\w.-]+}");

    public ConsoleProperties {
        require(
                logUrl == null
                        || logUrl.isEmpty()
                        || (LOG_URL.matcher(logUrl).matches()
                                && !UNKNOWN_PLACEHOLDER.matcher(logUrl).find()),
                "ha.console.log-url",
                logUrl,
                "an http:// or https:// address without a user name. Placeholders are allowed only after the host, and"
                        + " only these: {taskId}, {node}, {from}, {to}, {fromMillis}, {toMillis}");
    }
}
