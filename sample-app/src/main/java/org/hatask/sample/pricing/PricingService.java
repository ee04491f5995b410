package org.hatask.sample.pricing;

import org.hatask.HaTask;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.sample.DeskProperties;
import org.hatask.sample.ThisNode;
import org.springframework.stereotype.Service;

/** Prices contracts. The computation has no side effects, so it can run on any node and be retried. */
@Service
public class PricingService {

    private final DeskProperties properties;
    private final ThisNode node;

    PricingService(DeskProperties properties, ThisNode node) {
        this.properties = properties;
        this.node = node;
    }

    @HaTask(
            name = "price",
            role = Role.ANY,
            timeout = "10s",
            retry = @Retry(maxAttempts = 3, delay = "50ms", noRetryFor = IllegalArgumentException.class))
    public Valuation price(OptionContract contract) {
        return Lattice.value(contract, properties.latticeSteps(), node.id());
    }
}
