package org.hatask.sample.booking;

import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.MasterOnly;
import org.hatask.Retry;
import org.hatask.sample.ThisNode;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;

/**
 * Sends trade confirmations to the counterparty. This sample only inserts a table row, where a real service would send a message
 * through a connection to a messaging system.
 *
 * <p>{@code @MasterOnly} has an effect only with a cold standby, where the backup nodes must not open that connection. The bean then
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
     * again if its node fails, so it has to be idempotent: a second insert for the same account and trade number violates the key of
     * the table, and is ignored.
     *
     * @param number the number of the trade in its account
     * @param reference the client's reference of the order
     * @throws IllegalStateException if this trade number was already confirmed with another reference
     */
    @HaTask(
            name = "confirm",
            delivery = Delivery.DURABLE,
            timeout = "15s",
            retry = @Retry(maxAttempts = 10, delay = "200ms"))
    public void confirm(String account, long number, String reference) {
        try {
            jdbc.sql("""
                            INSERT INTO confirmation (account, trade_number, reference, node, confirmed_at)
                            VALUES (:account, :number, :reference, :node, :confirmedAt)""")
                    .param("account", account)
                    .param("number", number)
                    .param("reference", reference)
                    .param("node", node.id())
                    .param("confirmedAt", OffsetDateTime.ofInstant(Instant.now(), ZoneOffset.UTC))
                    .update();
        } catch (DuplicateKeyException e) {
            String storedReference = jdbc.sql(
                            "SELECT reference FROM confirmation WHERE account = :account AND trade_number = :number")
                    .param("account", account)
                    .param("number", number)
                    .query(String.class)
                    .single();
            if (!storedReference.equals(reference)) {
                throw new IllegalStateException(
                        "Trade " + number + " of " + account + " was confirmed as " + storedReference + ", but it is "
                                + reference,
                        e);
            }
        }
    }
}
