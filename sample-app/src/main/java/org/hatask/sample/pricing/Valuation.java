package org.hatask.sample.pricing;

/**
 * The price of a contract and its sensitivities.
 *
 * @param theta the change per year
 * @param vega the change per percentage point of volatility
 * @param rho the change per percentage point of interest
 * @param node the node that computed the valuation
 */
public record Valuation(
        String contract,
        double price,
        double delta,
        double gamma,
        double theta,
        double vega,
        double rho,
        String node) {}
