package org.hatask.sample.booking;

import org.hatask.HaTask;
import org.hatask.MasterOnly;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.TaskKey;
import org.hatask.sample.DeskProperties;
import org.hatask.sample.ThisNode;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Service;

/**
 * Books trades on the master of the account, settles them on the master of the cluster, and creates reports on the workers. The
 * accounts are divided into partitions, and each partition has its own master.
 *
 * <p>{@code @MasterOnly} has an effect only with a cold standby. This bean then exists only on the primary, which is the master of the
 * cluster.
 */
@Service
@MasterOnly
public class BookingService {

    private static final Logger log = LoggerFactory.getLogger(BookingService.class);

    private final Ledger ledger;
    private final DeskProperties properties;
    private final ThisNode node;

    BookingService(Ledger ledger, DeskProperties properties, ThisNode node) {
        this.ledger = ledger;
        this.properties = properties;
        this.node = node;
    }

    /**
     * Books an order. A retry after a node failure is safe, because the order's reference makes booking idempotent. The mastership
     * check rejects a former master early, but only the fence in {@link Ledger} guarantees that a former master cannot write.
     */
    @HaTask(
            name = "book",
            role = Role.MASTER,
            group = "accounts",
            timeout = "15s",
            retry = @Retry(maxAttempts = 5, noRetryFor = DuplicateReferenceException.class))
    public Trade book(@TaskKey String account, TradeOrder order) throws DuplicateReferenceException {
        TaskContext.find().ifPresent(TaskContext::checkMaster);
        return ledger.book(account, order, node.id());
    }

    /** Settles the trades that are old enough. Runs on a schedule, once per cluster, and can also be called. */
    @Scheduled(fixedDelayString = "${desk.settle-every:2s}")
    @HaTask(name = "settle", role = Role.MASTER, timeout = "15s")
    public Settlement settle() {
        TaskContext.find().ifPresent(TaskContext::checkMaster);
        Settlement settlement = ledger.settle(properties.settleAfter(), node.id());
        if (settlement.settled() > 0) {
            log.info("Settled {} trades in epoch {}", settlement.settled(), settlement.epoch());
        }
        return settlement;
    }

    @HaTask(name = "report", role = Role.WORKER, timeout = "15s", retry = @Retry(maxAttempts = 3))
    public Report report() {
        return ledger.report(node.id());
    }
}
