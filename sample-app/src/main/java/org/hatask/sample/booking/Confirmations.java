package org.hatask.sample.booking;

import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.PrimaryOnly;
import org.hatask.Retry;
import org.hatask.sample.ThisNode;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.stereotype.Service;

/**
 * Sends trade confirmations to the counterparty. In this sample a table row stands for the message. A real service would hold a
 * connection to a messaging system, which only the primary should open.
 */
@Service
@PrimaryOnly
public class Confirmations {

    private final JdbcClient jdbc;
    private final ThisNode node;

    Confirmations(JdbcClient jdbc, ThisNode node) {
        this.jdbc = jdbc;
        this.node = node;
    }

    /**
     * Confirms a trade asynchronously, on any node. The task runs again if its node fails, so it has to be idempotent: the
     * account and the number are the primary key of the confirmation.
     *
     * @throws IllegalStateException if another trade was confirmed with this number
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
            String confirmed = jdbc.sql(
                            "SELECT reference FROM confirmation WHERE account = :account AND trade_number = :number")
                    .param("account", account)
                    .param("number", number)
                    .query(String.class)
                    .single();
            if (!confirmed.equals(reference)) {
                throw new IllegalStateException(
                        "Trade " + number + " of " + account + " was confirmed as " + confirmed + ", but it is "
                                + reference,
                        e);
            }
        }
    }
}
