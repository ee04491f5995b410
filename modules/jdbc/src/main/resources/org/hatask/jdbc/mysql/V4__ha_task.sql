-- A row that the transaction of a task inserts first and deletes last. The row is missing if the database has rolled
-- the transaction back in between, and stays if a statement such as TRUNCATE has committed it.
CREATE TABLE IF NOT EXISTS ha_task_marker (
    cluster          VARCHAR(255) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    id               VARCHAR(100) NOT NULL, -- of the task
    claim_no         BIGINT NOT NULL,
    PRIMARY KEY (id, claim_no)
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- This statement is the last, so that a script that was interrupted is run again.
INSERT INTO ha_schema (version, database_id)
SELECT DISTINCT 4, database_id FROM ha_schema WHERE NOT EXISTS (SELECT 1 FROM ha_schema WHERE version = 4);
