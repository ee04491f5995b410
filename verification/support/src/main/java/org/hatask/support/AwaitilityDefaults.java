package org.hatask.support;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Raises Awaitility's default timeout, because ten seconds are too short on a loaded machine. JUnit finds this extension
 * through the service loader and applies the defaults to all tests.
 */
public final class AwaitilityDefaults implements BeforeAllCallback {

    @Override
    public void beforeAll(ExtensionContext context) {
        Awaitility.setDefaultTimeout(Duration.ofSeconds(60));
        context.getConfigurationParameter("patience.poll-interval", Duration::parse)
                .ifPresent(Awaitility::setDefaultPollInterval);
    }
}
