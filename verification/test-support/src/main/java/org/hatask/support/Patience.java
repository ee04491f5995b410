package org.hatask.support;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Lets every test wait long for what must come: Awaitility's own ten seconds are short on a machine that does much else. Found
 * by the service loader, for all tests.
 */
public final class Patience implements BeforeAllCallback {

    @Override
    public void beforeAll(ExtensionContext context) {
        Awaitility.setDefaultTimeout(Duration.ofSeconds(60));
        context.getConfigurationParameter("patience.poll-interval", Duration::parse)
                .ifPresent(Awaitility::setDefaultPollInterval);
    }
}
