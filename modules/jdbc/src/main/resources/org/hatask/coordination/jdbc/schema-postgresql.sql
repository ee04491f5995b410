-- One row per cluster. The column records changes only together with the column revision.
-- signed_at is the time of the last heartbeat of the master, in milliseconds since 1970.
-- The heartbeat is written twice per second. The low fillfactor keeps each new row version on the same page.
CREATE TABLE IF NOT EXISTS ha_coordination (
    cluster    TEXT COLLATE "C" NOT NULL PRIMARY KEY,
    revision   BIGINT           NOT NULL,
    signed_at  BIGINT           NOT NULL,
    records    TEXT             NOT NULL
) WITH (fillfactor = 50);

-- One row per running node. The session expires at expires_at, by the database clock, unless the node renews the row.
CREATE TABLE IF NOT EXISTS ha_coordination_session (
    id         BIGINT           NOT NULL PRIMARY KEY,
    cluster    TEXT COLLATE "C" NOT NULL,
    node_id    TEXT             NOT NULL,
    expires_at BIGINT           NOT NULL
) WITH (fillfactor = 50);

-- The schema versions that these tables are compatible with. A node refuses to start if its version is not listed.
CREATE TABLE IF NOT EXISTS ha_coordination_schema (
    version INTEGER NOT NULL PRIMARY KEY
);
INSERT INTO ha_coordination_schema (version) SELECT 1 WHERE NOT EXISTS (SELECT 1 FROM ha_coordination_schema);
