package org.hatask.sample.booking;

import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.MasterOnly;
import org.hatask.Retry;
import org.hatask.sample.ThisNode;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/**
 * Records the confirmations of trades.
 *
 * <p>{@code @MasterOnly} has an effect only with a cold standby. The bean then
 * exists only on the primary, which is the master of the cluster. With other settings, every node has the bean.
 */
@Service
@MasterOnly
public class Confirmations {

    private final JdbcClient jdbc;
    private final ThisNode node;

    Confirmations(JdbcClient jdbc, ThisNode node) {
        this.jdbc = jdbc;
        this.node = node;
    }

    /**
     * Confirms a trade asynchronously. A call only stores the task, and any node that has this bean executes it later. The task runs
     * again if its node fails, but its success commits together with the insert. So each trade gets exactly one row, although the table
     * has no unique key.
     *
     * @param number the number of the trade in its account
     * @param reference the client's reference of the order
     */
    @HaTask(
            name = "confirm",
            delivery = Delivery.DURABLE,
            timeout = "15s",
            retry = @Retry(maxAttempts = 10, delay = "200ms", maxDelay = "5s"))
    @Transactional
    public void confirm(String account, long number, String reference) {
        jdbc.sql("""
                        INSERT INTO confirmation (account, trade_number, reference, node, confirmed_at)
                        VALUES (:account, :number, :reference, :node, :confirmedAt)""")
                .param("account", account)
                .param("number", number)
                .param("reference", reference)
                .param("node", node.id())
                .param("confirmedAt", OffsetDateTime.ofInstant(Instant.now(), ZoneOffset.UTC))
                .update();
    }
}
