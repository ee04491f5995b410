-- For MySQL 8.0 or later and MariaDB 10.6 or later.
-- One row per cluster. The column records changes only together with the column revision.
-- signed_at is the time of the last heartbeat of the master, in milliseconds since 1970.
CREATE TABLE IF NOT EXISTS ha_coordination (
    cluster    VARCHAR(128) NOT NULL PRIMARY KEY,
    revision   BIGINT       NOT NULL,
    signed_at  BIGINT       NOT NULL,
    records    LONGTEXT     NOT NULL
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- One row per running node. The session expires at expires_at, by the database clock, unless the node renews the row.
CREATE TABLE IF NOT EXISTS ha_coordination_session (
    id         BIGINT       NOT NULL PRIMARY KEY,
    cluster    VARCHAR(128) NOT NULL,
    node_id    VARCHAR(255) NOT NULL,
    expires_at BIGINT       NOT NULL
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- The schema versions that these tables are compatible with. A node refuses to start if its version is not listed.
CREATE TABLE IF NOT EXISTS ha_coordination_schema (
    version INTEGER NOT NULL PRIMARY KEY
) ENGINE = InnoDB;
INSERT INTO ha_coordination_schema (version) SELECT 1 FROM DUAL WHERE NOT EXISTS (SELECT 1 FROM ha_coordination_schema);
