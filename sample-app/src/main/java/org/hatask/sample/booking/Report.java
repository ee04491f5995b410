package org.hatask.sample.booking;

import java.math.BigDecimal;
import java.util.List;

/**
 * The totals of all trades.
 *
 * @param node the node that created the report
 */
public record Report(long trades, long settled, BigDecimal turnover, List<Position> largest, String node) {

    /** The desk's position in one contract. */
    public record Position(String contract, long trades, long quantity, BigDecimal turnover) {}
}
