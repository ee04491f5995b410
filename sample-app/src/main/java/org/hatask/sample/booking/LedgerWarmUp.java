package org.hatask.sample.booking;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.EventListener;
import org.springframework.dao.DataAccessException;
import org.springframework.stereotype.Component;
import org.springframework.transaction.TransactionException;

/**
 * Runs the queries of a booking once at startup. Otherwise a new master would load these classes during its first booking, which
 * takes longer than the failover itself.
 */
@Component
class LedgerWarmUp {

    private static final Logger log = LoggerFactory.getLogger(LedgerWarmUp.class);

    private final Ledger ledger;

    LedgerWarmUp(Ledger ledger) {
        this.ledger = ledger;
    }

    @EventListener(ApplicationReadyEvent.class)
    void warmUp() {
        try {
            ledger.warmUp();
        } catch (DataAccessException | TransactionException e) {
            log.info("Could not warm up the ledger, so the first booking on this node may be slow: {}", e.getMessage());
        }
    }
}
