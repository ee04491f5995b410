package org.hatask.sample.booking;

import java.math.BigDecimal;
import java.math.RoundingMode;

/**
 * A client's order to trade.
 *
 * @param reference the client's idempotency key, unique in the account: an order that is sent again is booked only once
 * @param contract the id of the contract
 * @param quantity negative for a sale; not 0
 * @param price per contract, rounded to six decimals
 */
public record TradeOrder(String reference, String contract, long quantity, BigDecimal price) {

    public TradeOrder {
        if (reference == null || reference.isBlank() || reference.length() > 80) {
            throw new IllegalArgumentException("reference must have 1 to 80 characters");
        }
        if (contract == null || contract.isBlank()) {
            throw new IllegalArgumentException("contract is required");
        }
        if (quantity == 0) {
            throw new IllegalArgumentException("quantity must not be 0");
        }
        if (price == null || price.signum() < 0) {
            throw new IllegalArgumentException("price is required and must not be negative");
        }
        price = price.setScale(6, RoundingMode.HALF_UP);
    }
}
