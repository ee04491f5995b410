package org.hatask.sample.booking;

import java.math.BigDecimal;
import java.time.Instant;

/**
 * A booked trade.
 *
 * @param number counts from 1 in each account, without gaps
 * @param epoch the epoch of the account's master at the time of booking; 0 without a cluster
 * @param node the node that booked the trade
 */
public record Trade(
        String account,
        long number,
        String reference,
        String contract,
        long quantity,
        BigDecimal price,
        long epoch,
        String node,
        Instant bookedAt) {

    boolean isFor(TradeOrder order) {
        return contract.equals(order.contract()) && quantity == order.quantity() && price.compareTo(order.price()) == 0;
    }
}
