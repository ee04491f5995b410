package org.hatask.campaign.rig;

import java.util.Map;
import java.util.TreeMap;
import org.hatask.campaign.check.LedgerAudit;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Creates and reads the ledger, on connections that no fault affects. */
public final class LedgerTable {

    private final JdbcTemplate jdbc;

    public LedgerTable(String url) {
        jdbc = new JdbcTemplate(new DriverManagerDataSource(url));
    }

    public void create() {
        jdbc.execute(
                "CREATE TABLE ledger (name VARCHAR(100) PRIMARY KEY, kind VARCHAR(10) NOT NULL, balance BIGINT NOT NULL)");
    }

    /** Returns whether any task, also a scheduled run, is unfinished after a crash. */
    public boolean hasTaskAfterCrash() {
        return !jdbc.queryForList("SELECT id FROM ha_task WHERE node_deaths > 0 AND state IN ('PENDING', 'RUNNING')")
                .isEmpty();
    }

    /** Reads the tasks first, so that the balances include the postings of all finished tasks. */
    public LedgerAudit read() {
        Map<String, String> unfinished = new TreeMap<>();
        // The staged children of a lost attempt never run, and may be deleted later.
        jdbc.query(
                "SELECT id, state FROM ha_task WHERE task LIKE 'ledger.%' AND state NOT IN ('SUCCEEDED', 'STAGED')",
                row -> {
                    unfinished.put(row.getString(1), row.getString(2));
                });
        return new LedgerAudit(
                unfinished,
                jdbc.query(
                        "SELECT name, kind, balance FROM ledger ORDER BY name",
                        (row, number) -> new LedgerAudit.Account(
                                row.getString(1), LedgerAudit.Kind.valueOf(row.getString(2)), row.getLong(3))));
    }
}
