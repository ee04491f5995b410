-- Every row belongs to one cluster (ha.cluster), so several applications can share these tables.
-- For MySQL 8.0 or later and MariaDB 10.6 or later.
-- Open and failed tasks.
CREATE TABLE IF NOT EXISTS ha_task (
    cluster          VARCHAR(255) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    id               VARCHAR(100) NOT NULL PRIMARY KEY,
    task             VARCHAR(255) NOT NULL,          -- the name of the task
    -- The call
    arguments        LONGTEXT NOT NULL,
    caller_context   LONGTEXT,                       -- the submitter's user, thread-local values and trace
    submitted_at     DATETIME(3) NOT NULL,
    submitted_by     VARCHAR(255) NOT NULL,          -- the id of a node
    idempotency_key  VARCHAR(200),
    encryption_key   VARCHAR(16) CHARACTER SET ascii COLLATE ascii_bin, -- the id of the key, or null without encryption
    -- When the task may start
    due_at           DATETIME(3) NOT NULL,           -- the earliest start of the next attempt
    expires_at       DATETIME(3),                    -- the end of the time to live
    priority         INTEGER NOT NULL DEFAULT 0,     -- higher starts first
    task_key         LONGTEXT,                       -- the @TaskKey argument
    key_hash         VARCHAR(32) CHARACTER SET ascii COLLATE ascii_bin, -- stands for the key in indexes
    ordered          BOOLEAN NOT NULL DEFAULT FALSE, -- whether the tasks of the key run in the order of their commits
    place            BIGINT,                         -- the position in the order of the key
    predecessor      VARCHAR(100),                   -- the id of a replaced task, which must stop running first
    unreadable_on    TEXT,                           -- the incarnations that cannot read the values, and leave the task to others
    unreadable_group BIGINT,                         -- stands for task and unreadable_on in an index
    failed_on        TEXT,                           -- the ids of the nodes on which an attempt has failed
    avoid_until      DATETIME(3),                    -- until when those nodes leave the task to the others
    -- The state and the claim
    state            VARCHAR(100) NOT NULL,
    quarantined_from VARCHAR(100),                   -- the state of a corrupt row before it became QUARANTINED
    claim_no         BIGINT NOT NULL DEFAULT 0,      -- rises with each claim, so that an earlier attempt cannot write
    worker_id        VARCHAR(255),                   -- the row of ha_worker, while RUNNING
    last_node_id     VARCHAR(255),                   -- the node of the running or latest attempt
    running_attempt  TEXT,                           -- JSON, moves to attempts when it ends
    cancel_requested BOOLEAN NOT NULL,
    -- Attempts and outcome
    attempts         LONGTEXT NOT NULL,              -- JSON, the first and the latest attempts that have ended
    max_attempts     INTEGER NOT NULL,
    attempts_before  INTEGER NOT NULL,               -- how many attempts no longer count, after a manual retry or a replacement
    failures         INTEGER NOT NULL DEFAULT 0,     -- how many of the later attempts have failed
    node_deaths      INTEGER NOT NULL,               -- how many of the later attempts have lost their node
    lost_advancing   TEXT,                           -- the numbers of the attempts whose loss started that count again, as JSON
    progress         TEXT,                           -- the last progress text of an attempt that has ended
    result           LONGTEXT,
    failure          LONGTEXT,                       -- JSON, the latest error
    failed_at        DATETIME(3),                    -- when the task became FAILED or PARKED, until that is resolved
    ended_at         DATETIME(3),                    -- when the task became SUCCEEDED, FAILED or CANCELLED
    -- Related tasks
    on_failure       TEXT,                           -- describes the failure handler
    failure_of       VARCHAR(100),                   -- in a failure handler, the id of the failed task
    schedule_id      VARCHAR(150),                   -- in a run of a schedule, the id in ha_schedule
    scheduled_for    DATETIME(3),
    batch_id         VARCHAR(100),
    batch_index      INTEGER,                        -- orders the children of a batch, and is null for its then task
    provisional      BOOLEAN,                        -- whether a STAGED task runs only if its parent succeeds
    -- These columns stand for the conditions of partial indexes, which this database lacks.
    waiting          BOOLEAN GENERATED ALWAYS AS (state IN ('PENDING', 'RETRY_WAIT')) STORED,
    keyed            BOOLEAN GENERATED ALWAYS AS (key_hash IS NOT NULL) STORED,
    unresolved       BOOLEAN GENERATED ALWAYS AS (failed_at IS NOT NULL AND state <> 'QUARANTINED') STORED,
    dismissed        BOOLEAN GENERATED ALWAYS AS (state = 'FAILED' AND failed_at IS NULL) STORED,
    -- These columns never change in a task without a time to live and a key, so its claim does not rewrite their indexes.
    expiring         BOOLEAN GENERATED ALWAYS AS (waiting AND expires_at IS NOT NULL) STORED,
    in_lane          BOOLEAN GENERATED ALWAYS AS (waiting AND keyed) STORED,
    keyed_state      VARCHAR(100) GENERATED ALWAYS AS (CASE WHEN keyed THEN state END) STORED,
    CHECK (state IN ('STAGED', 'PENDING', 'RETRY_WAIT', 'RUNNING', 'PARKED', 'FAILED', 'QUARANTINED')),
    INDEX ha_task_state (cluster, state, task, submitted_at, id),
    INDEX ha_task_ready (cluster, waiting, task, keyed, priority, due_at),
    INDEX ha_task_expires (cluster, expiring, expires_at),
    INDEX ha_task_failed (cluster, unresolved, task, failed_at, id),
    INDEX ha_task_ended (cluster, dismissed, batch_id, task, ended_at),
    INDEX ha_task_in_lane (cluster, in_lane, key_hash, task, priority, due_at, place),
    INDEX ha_task_order (cluster, dismissed, key_hash, task, place),
    INDEX ha_task_place (ordered, place),
    INDEX ha_task_by_key (cluster, key_hash, task, keyed_state, submitted_at, id),
    INDEX ha_task_unreadable (cluster, unreadable_group, due_at, submitted_at),
    INDEX ha_task_in_batch (batch_id, batch_index)
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- Succeeded and cancelled tasks. The columns have the same meaning as in ha_task.
CREATE TABLE IF NOT EXISTS ha_task_history (
    cluster          VARCHAR(255) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    id               VARCHAR(100) NOT NULL PRIMARY KEY,
    task             VARCHAR(255) NOT NULL,
    state            VARCHAR(100) NOT NULL,
    quarantined_from VARCHAR(100),
    arguments        LONGTEXT NOT NULL,
    caller_context   LONGTEXT,
    submitted_at     DATETIME(3) NOT NULL,
    submitted_by     VARCHAR(255) NOT NULL,
    idempotency_key  VARCHAR(200),
    encryption_key   VARCHAR(16) CHARACTER SET ascii COLLATE ascii_bin,
    due_at           DATETIME(3) NOT NULL,
    expires_at       DATETIME(3),
    priority         INTEGER NOT NULL DEFAULT 0,
    task_key         LONGTEXT,
    key_hash         VARCHAR(32) CHARACTER SET ascii COLLATE ascii_bin,
    ordered          BOOLEAN NOT NULL DEFAULT FALSE,
    predecessor      VARCHAR(100),
    unreadable_on    TEXT,
    failed_on        TEXT,
    avoid_until      DATETIME(3),
    claim_no         BIGINT NOT NULL DEFAULT 0,
    last_node_id     VARCHAR(255),
    cancel_requested BOOLEAN NOT NULL,
    attempts         LONGTEXT NOT NULL,
    max_attempts     INTEGER NOT NULL,
    attempts_before  INTEGER NOT NULL,
    failures         INTEGER NOT NULL DEFAULT 0,
    node_deaths      INTEGER NOT NULL,
    lost_advancing   TEXT,
    progress         TEXT,
    result           LONGTEXT,
    failure          LONGTEXT,
    failed_at        DATETIME(3),
    ended_at         DATETIME(3) NOT NULL,
    on_failure       TEXT,
    failure_of       VARCHAR(100),
    schedule_id      VARCHAR(150),
    scheduled_for    DATETIME(3),
    batch_id         VARCHAR(100),
    batch_index      INTEGER,
    provisional      BOOLEAN,
    CHECK (state IN ('SUCCEEDED', 'CANCELLED', 'QUARANTINED')),
    INDEX ha_task_history_state (cluster, state, task, submitted_at, id),
    INDEX ha_task_history_ended (cluster, batch_id, task, ended_at),
    INDEX ha_task_history_by_key (cluster, key_hash, task, state, submitted_at, id),
    INDEX ha_task_history_in_batch (batch_id, batch_index)
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- The latest checkpoint of a task. It is not in the row of the task, because a transaction of the task
-- at REPEATABLE READ could not store its success in a row that has changed meanwhile.
CREATE TABLE IF NOT EXISTS ha_task_checkpoint (
    cluster          VARCHAR(255) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    id               VARCHAR(100) NOT NULL PRIMARY KEY,
    changed_at       DATETIME(3), -- when the task last changed the content
    content          LONGTEXT NOT NULL,
    children         INTEGER NOT NULL, -- how many children the task had submitted before the checkpoint
    checkpoint_no    BIGINT NOT NULL DEFAULT 1, -- rises with each checkpoint in a transaction, so that the attempt detects a lost one
    advanced_by      BIGINT NOT NULL DEFAULT 0, -- the claim_no of the last write; 0 if that attempt had started with the same content
    encryption_key   VARCHAR(16) CHARACTER SET ascii COLLATE ascii_bin
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- The latest progress text of a running task. The end of an attempt copies the text into the row of the task.
CREATE TABLE IF NOT EXISTS ha_task_progress (
    cluster          VARCHAR(255) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    id               VARCHAR(100) NOT NULL PRIMARY KEY,
    changed_at       DATETIME(3), -- when the task last changed the content
    content          LONGTEXT NOT NULL
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- The idempotency keys of the tasks in the task table and in the history table.
-- Keys are stored as UTF-8 bytes, because MySQL ignores trailing spaces when comparing text.
CREATE TABLE IF NOT EXISTS ha_task_key (
    cluster          VARCHAR(255) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    task             VARCHAR(255)   NOT NULL,
    idempotency_key  VARBINARY(800) NOT NULL,
    id               VARCHAR(100)   NOT NULL,
    PRIMARY KEY (cluster, task, idempotency_key)
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- The random secret with which a cluster computes key_hash. Copy this table together with the tasks.
CREATE TABLE IF NOT EXISTS ha_task_secret (
    cluster          VARCHAR(255) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    key_hash_secret  VARCHAR(255) NOT NULL,
    PRIMARY KEY (cluster)
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- The registrations under which nodes claim tasks. A node that has lost its lease registers again, with a new id.
CREATE TABLE IF NOT EXISTS ha_worker (
    cluster          VARCHAR(255) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    id               VARCHAR(255) NOT NULL,
    node_id          VARCHAR(255) NOT NULL,
    incarnation      VARCHAR(255) NOT NULL,          -- one run of the node, from its start to its stop
    lease_until      DATETIME(3) NOT NULL,
    renewals         BIGINT NOT NULL DEFAULT 0,      -- shows the node whether the database has lost commits
    server_id        BIGINT,                         -- the database server on which the node has confirmed its claims
    stopping         BOOLEAN NOT NULL DEFAULT FALSE, -- whether a shutdown has begun, so that a kill is no crash
    recover_after    DATETIME(3),                    -- null while active, then the time at which its tasks have stopped
    PRIMARY KEY (cluster, id)
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- One row for a task name or a limit. A claim locks the rows of its tasks and limits, unless the locks of keys are enough.
CREATE TABLE IF NOT EXISTS ha_control (
    cluster          VARCHAR(255) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    name             VARCHAR(255) NOT NULL,
    paused           BOOLEAN NOT NULL DEFAULT FALSE, -- whether the tasks of this name may not start
    concurrency      INTEGER,                        -- set by an operator, or null for the declared value
    rate_count       INTEGER,                        -- starts per period, set in the same way
    rate_period_ms   BIGINT,
    retention_ms     BIGINT,                         -- declared by the task, or null for ha.durable.retention
    PRIMARY KEY (cluster, name)
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- The locks of keys: 512 rows for each task name or limit that has keys. A node inserts missing rows.
CREATE TABLE IF NOT EXISTS ha_task_lock (
    cluster          VARCHAR(255) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    id               BIGINT NOT NULL PRIMARY KEY     -- from the hashes of the cluster, the name and the key
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- One row for the waiting tasks of each key, name and priority. Claims visit the lanes in the order of their turn.
CREATE TABLE IF NOT EXISTS ha_task_lane (
    cluster          VARCHAR(255) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    key_hash         VARCHAR(32) CHARACTER SET ascii COLLATE ascii_bin NOT NULL, -- empty for the tasks without a key
    task             VARCHAR(255) NOT NULL,
    priority         INTEGER NOT NULL,
    turn_at          DATETIME(6),                    -- from when claims visit the lane, or null while it is blocked
    due_at           DATETIME(3) NOT NULL,           -- of the first task
    blocked_by       VARCHAR(255),                   -- the name of an earlier task in the order of the key
    limits_hash      VARCHAR(32) CHARACTER SET ascii COLLATE ascii_bin, -- of the limits that delay or block the lane
    INDEX ha_task_lane_turn (cluster, task, priority, turn_at),
    INDEX ha_task_lane_limits (cluster, task, priority, limits_hash),
    PRIMARY KEY (cluster, key_hash, task, priority)
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- Changes of tasks with a key that have not been applied to the lanes yet. The id must only increase: it orders the tasks.
CREATE TABLE IF NOT EXISTS ha_task_signal (
    cluster          VARCHAR(255) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    id               BIGINT NOT NULL AUTO_INCREMENT,
    key_hash         VARCHAR(32) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    task             VARCHAR(255) NOT NULL,
    priority         INTEGER NOT NULL,
    due_at           DATETIME(3),                    -- of the task, or null if the task no longer waits
    ready_at         DATETIME(3) NOT NULL,           -- from when the change can let a task start
    INDEX ha_task_signal_lane (cluster, task, priority, key_hash),
    INDEX ha_task_signal_ready (cluster, task, ready_at),
    PRIMARY KEY (id)
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- The last start under each rate limit.
CREATE TABLE IF NOT EXISTS ha_task_rate (
    cluster          VARCHAR(255) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    limit_name       VARCHAR(255) NOT NULL,
    key_hash         VARCHAR(32) CHARACTER SET ascii COLLATE ascii_bin NOT NULL, -- empty without a key
    per_key          BOOLEAN NOT NULL,
    last_start_at    DATETIME(6) NOT NULL,
    keep_until       DATETIME(6) NOT NULL,
    INDEX ha_task_rate_expiry (cluster, keep_until),
    PRIMARY KEY (cluster, limit_name, key_hash, per_key)
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- Schedules. Each run is a task, whose schedule_id is the id of its schedule. Times are in UTC.
CREATE TABLE IF NOT EXISTS ha_schedule (
    cluster          VARCHAR(255) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    task             VARCHAR(255) NOT NULL,
    id               VARBINARY(600) NOT NULL,        -- empty for @Scheduled
    version          BIGINT NOT NULL,
    created_at       DATETIME(3) NOT NULL,
    ended_at         DATETIME(3),                    -- when the schedule was removed, or lost its last declaring node
    paused           BOOLEAN NOT NULL,
    timings          MEDIUMTEXT NOT NULL,            -- JSON, the timings in effect
    declared_timings MEDIUMTEXT,                     -- JSON, the timings of the application during an override
    former_timings   MEDIUMTEXT,                     -- JSON, the replaced timings, until the new ones have had a run
    default_zone     VARCHAR(100) NOT NULL,          -- for cron expressions without a zone
    misfire          VARCHAR(100) NOT NULL,
    next_at          DATETIME(3) NOT NULL,           -- the first scheduled time whose run has not finished
    due_at           DATETIME(3),                    -- when to submit that run or delete a removed row; null while paused, ended or in a run
    run_id           VARCHAR(100),                   -- the task of the unfinished run
    run_kind         VARCHAR(100),                   -- PLANNED, EXTRA, REMOVED or REMOVED_EXTRA
    arguments        LONGTEXT NOT NULL,              -- this column and the next four are copied into each run
    task_key         LONGTEXT,
    max_attempts     INTEGER NOT NULL,
    priority         INTEGER NOT NULL,
    on_failure       MEDIUMTEXT,
    declarations     MEDIUMTEXT NOT NULL,            -- JSON, the versions and nodes that declare the schedule
    runs             BIGINT NOT NULL,
    failed_runs      BIGINT NOT NULL,
    missed_times     BIGINT NOT NULL,
    missed_from      DATETIME(3),
    recent_runs      MEDIUMTEXT NOT NULL,            -- JSON, the last 20 runs
    failed_run_id    VARCHAR(100),                   -- the failed task that a later success resolves
    busy_until       DATETIME(3),                    -- until when the last run has kept the next run from starting
    last_run_for     DATETIME(3) NOT NULL,           -- the latest scheduled time that has had its planned run, or 1970
    encryption_key   VARCHAR(100),                   -- the id of the key, or null without encryption
    seal             VARCHAR(100) NOT NULL,          -- with encryption, authenticates the other columns
    quarantined      BOOLEAN NOT NULL DEFAULT FALSE, -- whether a node has found the row corrupt
    PRIMARY KEY (cluster, task, id),
    INDEX ha_schedule_due (cluster, due_at),
    INDEX ha_schedule_run (cluster, run_id),
    INDEX ha_schedule_by_id (cluster, id, task),
    INDEX ha_schedule_quarantined (cluster, quarantined)
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- Batches. The children and the then tasks of a batch are the tasks with its id in batch_id.
CREATE TABLE IF NOT EXISTS ha_batch (
    cluster           VARCHAR(255) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    id                VARCHAR(100) NOT NULL,      -- also the id of the parent
    version           BIGINT NOT NULL,
    state             VARCHAR(20) NOT NULL,
    parent_task       VARCHAR(255),               -- null for HaTasks.batch
    parent_attempt    INTEGER NOT NULL,           -- the attempt that may stage children
    incarnation       VARCHAR(100),               -- the run of the node that executes a parent without a task row
    outer_id          VARCHAR(100),               -- the batch_id of the parent
    outer_index       INTEGER,                    -- the batch_index of the parent
    schedule_id       VARCHAR(150),
    scheduled_for     DATETIME(3),
    then_task         VARCHAR(255) NOT NULL,
    then_id           VARCHAR(100) NOT NULL,
    then_round        INTEGER NOT NULL,           -- 0 while the then task is staged
    total             INTEGER NOT NULL,
    succeeded         INTEGER NOT NULL,
    failed            INTEGER NOT NULL,
    cancelled         INTEGER NOT NULL,
    settled_index     INTEGER NOT NULL,           -- all children before this index have finished, with the next three counts
    settled_succeeded INTEGER NOT NULL,
    settled_failed    INTEGER NOT NULL,
    settled_cancelled INTEGER NOT NULL,
    scanned_index     INTEGER NOT NULL,           -- the same for a pass over later children, which only shows the progress
    scanned_succeeded INTEGER NOT NULL,
    scanned_failed    INTEGER NOT NULL,
    scanned_cancelled INTEGER NOT NULL,
    sweep             VARCHAR(20),                -- RELEASE, CANCEL, RETRY or DELETE, while that work visits the children
    sweep_index       INTEGER NOT NULL,
    reopens_outer     BOOLEAN NOT NULL,           -- whether a retry must still be recorded in the outer batch
    resolved          BOOLEAN NOT NULL,           -- finished, without an open task or unresolved failure at any depth
    created_at        DATETIME(3) NOT NULL,
    changed_at        DATETIME(3) NOT NULL,
    started_at        DATETIME(3),
    ended_at          DATETIME(3),
    check_at          DATETIME(3) NOT NULL,       -- when a node must next check the batch
    problem           VARCHAR(600),               -- why the batch could not advance
    encryption_key    VARCHAR(100),
    seal              VARCHAR(200) NOT NULL,      -- with encryption, authenticates the other columns
    quarantined       BOOLEAN NOT NULL DEFAULT FALSE,
    PRIMARY KEY (id),
    INDEX ha_batch_due (cluster, check_at),
    INDEX ha_batch_state (cluster, state, created_at, id),
    INDEX ha_batch_outer (outer_id, resolved),
    INDEX ha_batch_schedule (parent_task, schedule_id, ended_at),
    INDEX ha_batch_problem (problem)
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- The figures of the last hour for the console: one row for each minute in which a node was active.
CREATE TABLE IF NOT EXISTS ha_task_activity (
    cluster          VARCHAR(255) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    minute_start     DATETIME(3) NOT NULL,
    source           VARCHAR(40) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    figures          LONGTEXT NOT NULL,
    PRIMARY KEY (cluster, minute_start, source)
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- Members and masters, with ha.coordination.type=jdbc. One row per cluster.
-- The column records changes only together with the column revision.
CREATE TABLE IF NOT EXISTS ha_coordination (
    cluster    VARCHAR(128) NOT NULL PRIMARY KEY,
    revision   BIGINT       NOT NULL,
    records    LONGTEXT     NOT NULL
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- One row per cluster, with the time of the last heartbeat of the master. The row is written twice per second.
-- It must stay small, because the binary log gets the whole row twice for each update.
CREATE TABLE IF NOT EXISTS ha_coordination_heartbeat (
    cluster    VARCHAR(128) NOT NULL PRIMARY KEY,
    signed_at  DATETIME(3)  NOT NULL
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- One row per running node. The session expires at expires_at, by the database clock, unless the node renews the row.
-- server_id is the database server on which that timeout runs.
CREATE TABLE IF NOT EXISTS ha_coordination_session (
    id         BIGINT       NOT NULL PRIMARY KEY,
    cluster    VARCHAR(128) NOT NULL,
    node_id    VARCHAR(255) NOT NULL,
    server_id  BIGINT       NOT NULL,
    expires_at DATETIME(3)  NOT NULL
) ENGINE = InnoDB DEFAULT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;

-- One row per fence, with the highest epoch that has written. passes counts the transactions.
-- holder is the database session of the last writer.
CREATE TABLE IF NOT EXISTS ha_fence (
    name   VARCHAR(100) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin NOT NULL PRIMARY KEY,
    epoch  BIGINT       NOT NULL,
    passes BIGINT       NOT NULL,
    holder BIGINT
) ENGINE = InnoDB;

-- The schema versions that these tables are compatible with. A node refuses to start if its version is not listed.
-- database_id is random, and equal in all rows. It distinguishes this database from others with the same name.
CREATE TABLE IF NOT EXISTS ha_schema (
    version     INTEGER     NOT NULL PRIMARY KEY,
    database_id VARCHAR(36) CHARACTER SET ascii COLLATE ascii_bin NOT NULL
) ENGINE = InnoDB;
-- This statement is the last, so that a script that was interrupted is run again.
INSERT INTO ha_schema (version, database_id)
SELECT 1, UUID() FROM DUAL WHERE NOT EXISTS (SELECT 1 FROM ha_schema);
