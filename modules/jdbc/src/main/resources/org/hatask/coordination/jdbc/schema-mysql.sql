-- For MySQL from 8.0 on and MariaDB from 10.6 on.
-- One row for each cluster. Its records change only together with its revision; signed_at is the master's last sign of life, in
-- milliseconds since 1970.
CREATE TABLE IF NOT EXISTS ha_coordination (
    cluster    VARCHAR(128) NOT NULL PRIMARY KEY,
    revision   BIGINT       NOT NULL,
    signed_at  BIGINT       NOT NULL,
    records    LONGTEXT     NOT NULL
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- One row for each running node. Who is not heard of until expires_at, by the database's clock, loses it.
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
