package org.hatask.sample.cluster;

import java.io.IOException;
import java.net.URI;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.hatask.support.Polling;

/** Starts a payout whose node is killed between its two steps, and checks that the finished step has not run again. */
record PayoutAudit(Database database, DeskClient client, String id) {

    /**
     * Starts the payout, and waits until its first step is stored.
     *
     * @throws ClusterException if the node does not start the payout
     */
    static PayoutAudit start(Database database, DeskClient client, URI node, Duration timeout) {
        try {
            DeskClient.Response response = client.payOut(node, "drill");
            if (!response.isOk()) {
                throw new IOException(response.toString());
            }
            String id = response.body().path("id").asString();
            Polling.until(timeout, () -> client.task(node, id).path("stepCount").asInt() > 0);
            return new PayoutAudit(database, client, id);
        } catch (IOException e) {
            throw new ClusterException("Cannot start the payout: " + e.getMessage());
        }
    }

    void verify(NodeProcess killed, Duration timeout, Verdict verdict) {
        Polling.until(
                timeout,
                () -> client.task(killed.uri(), id).at("/task/state").asString().equals("SUCCEEDED"));
        List<String> transfers = nodes("transfer");
        List<String> notifications = nodes("notify");
        verdict.check(
                transfers.equals(List.of(killed.id()))
                        && notifications.size() == 1
                        && !notifications.contains(killed.id()),
                "the payout continued on another node, and its finished step did not run again",
                "transfer by " + transfers + ", notification by " + notifications);
    }

    private List<String> nodes(String action) {
        List<String> nodes = new ArrayList<>();
        try (Connection connection = database.connect();
                Statement statement = connection.createStatement();
                ResultSet row =
                        statement.executeQuery("SELECT node FROM payout_action WHERE action = '" + action + "'")) {
            while (row.next()) {
                nodes.add(row.getString(1));
            }
            return nodes;
        } catch (SQLException e) {
            throw new ClusterException("Cannot read the actions of the payout: " + e.getMessage());
        }
    }
}
