-- A row that the transaction of a task inserts first and deletes last. The row is missing if the database has rolled
-- the transaction back in between, and stays if a statement such as TRUNCATE has committed it.
-- Only MySQL and MariaDB use the table. It exists here too, so that all databases have the same tables and grants.
CREATE TABLE IF NOT EXISTS ha_task_marker (
    cluster          VARCHAR NOT NULL,
    id               VARCHAR NOT NULL, -- of the task
    claim_no         BIGINT NOT NULL,
    PRIMARY KEY (id, claim_no)
);

-- This statement is the last, so that a script that was interrupted is run again.
INSERT INTO ha_schema (version, database_id)
SELECT DISTINCT 4, database_id FROM ha_schema WHERE NOT EXISTS (SELECT 1 FROM ha_schema WHERE version = 4);
