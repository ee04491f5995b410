-- Every row belongs to one cluster (ha.cluster), so several applications can share these tables.
-- Open and failed tasks.
CREATE TABLE IF NOT EXISTS ha_task (
    cluster          VARCHAR NOT NULL,
    id               VARCHAR NOT NULL PRIMARY KEY,
    task             VARCHAR NOT NULL,               -- the name of the task
    -- The call
    arguments        CLOB NOT NULL,
    caller_context   VARCHAR,                        -- the submitter's user, thread-local values and trace
    submitted_at     TIMESTAMP(3) WITH TIME ZONE NOT NULL,
    submitted_by     VARCHAR NOT NULL,               -- the id of a node
    idempotency_key  VARCHAR,
    encryption_key   VARCHAR,                        -- the id of the key, or null without encryption
    -- When the task may start
    due_at           TIMESTAMP(3) WITH TIME ZONE NOT NULL, -- the earliest start of the next attempt
    expires_at       TIMESTAMP(3) WITH TIME ZONE,    -- the end of the time to live
    priority         INTEGER DEFAULT 0 NOT NULL,     -- higher starts first
    task_key         CLOB,                           -- the @TaskKey argument
    key_hash         VARCHAR,                        -- stands for the key in indexes
    ordered          BOOLEAN DEFAULT FALSE NOT NULL, -- whether the tasks of the key run in the order of their commits
    place            BIGINT,                         -- the position in the order of the key
    predecessor      VARCHAR,                        -- the id of a replaced task, which must stop running first
    unreadable_on    VARCHAR,                        -- the incarnations that cannot read the values, and leave the task to others
    unreadable_group BIGINT,                         -- stands for task and unreadable_on in an index
    failed_on        VARCHAR,                        -- the ids of the nodes on which an attempt has failed
    avoid_until      TIMESTAMP(3) WITH TIME ZONE,    -- until when those nodes leave the task to the others
    -- The state and the claim
    state            VARCHAR NOT NULL,
    quarantined_from VARCHAR,                        -- the state of a corrupt row before it became QUARANTINED
    claim_no         BIGINT NOT NULL DEFAULT 0,      -- rises with each claim, so that an earlier attempt cannot write
    worker_id        VARCHAR,                        -- the row of ha_worker, while RUNNING
    last_node_id     VARCHAR,                        -- the node of the running or latest attempt
    running_attempt  VARCHAR,                        -- JSON, moves to attempts when it ends
    cancel_requested BOOLEAN NOT NULL,
    -- Attempts and outcome
    attempts         CLOB NOT NULL,                  -- JSON, the first and the latest attempts that have ended
    max_attempts     INTEGER NOT NULL,
    attempts_before  INTEGER NOT NULL,               -- how many attempts no longer count, after a manual retry or a replacement
    failures         INTEGER DEFAULT 0 NOT NULL,     -- how many of the later attempts have failed
    node_deaths      INTEGER NOT NULL,               -- how many of the later attempts have lost their node
    lost_advancing   VARCHAR,                        -- the numbers of the attempts whose loss started that count again, as JSON
    progress         CLOB,                           -- the last progress text of an attempt that has ended
    result           CLOB,
    failure          CLOB,                           -- JSON, the latest error
    failed_at        TIMESTAMP(3) WITH TIME ZONE,    -- when the task became FAILED or PARKED, until that is resolved
    ended_at         TIMESTAMP(3) WITH TIME ZONE,    -- when the task became SUCCEEDED, FAILED or CANCELLED
    -- Related tasks
    on_failure       VARCHAR,                        -- describes the failure handler
    failure_of       VARCHAR,                        -- in a failure handler, the id of the failed task
    schedule_id      VARCHAR,                        -- in a run of a schedule, the id in ha_schedule
    scheduled_for    TIMESTAMP(3) WITH TIME ZONE,
    batch_id         VARCHAR,
    batch_index      INTEGER,                        -- orders the children of a batch, and is null for its then task
    provisional      BOOLEAN,                        -- whether a STAGED task runs only if its parent succeeds
    -- These columns stand for the conditions of partial indexes, which this database lacks.
    waiting          BOOLEAN GENERATED ALWAYS AS (state IN ('PENDING', 'RETRY_WAIT')),
    keyed            BOOLEAN GENERATED ALWAYS AS (key_hash IS NOT NULL),
    unresolved       BOOLEAN GENERATED ALWAYS AS (failed_at IS NOT NULL AND state <> 'QUARANTINED'),
    dismissed        BOOLEAN GENERATED ALWAYS AS (state = 'FAILED' AND failed_at IS NULL),
    CHECK (REGEXP_LIKE(state, '^(STAGED|PENDING|RETRY_WAIT|RUNNING|PARKED|FAILED|QUARANTINED)$'))
);
CREATE INDEX IF NOT EXISTS ha_task_state ON ha_task (cluster, state, task, submitted_at DESC, id DESC);
CREATE INDEX IF NOT EXISTS ha_task_ready ON ha_task (cluster, waiting, task, keyed, priority, due_at);
-- H2 cannot read an index backwards.
CREATE INDEX IF NOT EXISTS ha_task_newest ON ha_task (cluster, waiting, task, keyed, priority, due_at DESC);
CREATE INDEX IF NOT EXISTS ha_task_expires ON ha_task (cluster, waiting, expires_at);
CREATE INDEX IF NOT EXISTS ha_task_failed ON ha_task (cluster, unresolved, task, failed_at, id);
CREATE INDEX IF NOT EXISTS ha_task_ended ON ha_task (cluster, dismissed, batch_id, task, ended_at);
CREATE INDEX IF NOT EXISTS ha_task_in_lane ON ha_task (cluster, waiting, key_hash, task, priority, due_at, place);
CREATE INDEX IF NOT EXISTS ha_task_order ON ha_task (cluster, dismissed, key_hash, task, place);
CREATE INDEX IF NOT EXISTS ha_task_place ON ha_task (ordered, place);
CREATE INDEX IF NOT EXISTS ha_task_by_key ON ha_task (cluster, key_hash, task, state, submitted_at DESC, id DESC);
CREATE INDEX IF NOT EXISTS ha_task_unreadable ON ha_task (cluster, unreadable_group, due_at, submitted_at);
CREATE INDEX IF NOT EXISTS ha_task_in_batch ON ha_task (batch_id, batch_index);

-- Succeeded and cancelled tasks. The columns have the same meaning as in ha_task.
CREATE TABLE IF NOT EXISTS ha_task_history (
    cluster          VARCHAR NOT NULL,
    id               VARCHAR NOT NULL PRIMARY KEY,
    task             VARCHAR NOT NULL,
    state            VARCHAR NOT NULL,
    quarantined_from VARCHAR,
    arguments        CLOB NOT NULL,
    caller_context   VARCHAR,
    submitted_at     TIMESTAMP(3) WITH TIME ZONE NOT NULL,
    submitted_by     VARCHAR NOT NULL,
    idempotency_key  VARCHAR,
    encryption_key   VARCHAR,
    due_at           TIMESTAMP(3) WITH TIME ZONE NOT NULL,
    expires_at       TIMESTAMP(3) WITH TIME ZONE,
    priority         INTEGER DEFAULT 0 NOT NULL,
    task_key         CLOB,
    key_hash         VARCHAR,
    ordered          BOOLEAN DEFAULT FALSE NOT NULL,
    predecessor      VARCHAR,
    unreadable_on    VARCHAR,
    failed_on        VARCHAR,
    avoid_until      TIMESTAMP(3) WITH TIME ZONE,
    claim_no         BIGINT NOT NULL DEFAULT 0,
    last_node_id     VARCHAR,
    cancel_requested BOOLEAN NOT NULL,
    attempts         CLOB NOT NULL,
    max_attempts     INTEGER NOT NULL,
    attempts_before  INTEGER NOT NULL,
    failures         INTEGER DEFAULT 0 NOT NULL,
    node_deaths      INTEGER NOT NULL,
    lost_advancing   VARCHAR,
    progress         CLOB,
    result           CLOB,
    failure          CLOB,
    failed_at        TIMESTAMP(3) WITH TIME ZONE,
    ended_at         TIMESTAMP(3) WITH TIME ZONE NOT NULL,
    on_failure       VARCHAR,
    failure_of       VARCHAR,
    schedule_id      VARCHAR,
    scheduled_for    TIMESTAMP(3) WITH TIME ZONE,
    batch_id         VARCHAR,
    batch_index      INTEGER,
    provisional      BOOLEAN,
    CHECK (REGEXP_LIKE(state, '^(SUCCEEDED|CANCELLED|QUARANTINED)$'))
);
CREATE INDEX IF NOT EXISTS ha_task_history_state ON ha_task_history (cluster, state, task, submitted_at DESC, id DESC);
CREATE INDEX IF NOT EXISTS ha_task_history_ended ON ha_task_history (cluster, batch_id, task, ended_at);
CREATE INDEX IF NOT EXISTS ha_task_history_by_key ON ha_task_history (cluster, key_hash, task, state, submitted_at DESC, id DESC);
CREATE INDEX IF NOT EXISTS ha_task_history_in_batch ON ha_task_history (batch_id, batch_index);

-- The latest checkpoint of a task. It is not in the row of the task, because a transaction of the task
-- at REPEATABLE READ could not store its success in a row that has changed meanwhile.
CREATE TABLE IF NOT EXISTS ha_task_checkpoint (
    cluster          VARCHAR NOT NULL,
    id               VARCHAR NOT NULL PRIMARY KEY,
    changed_at       TIMESTAMP(3) WITH TIME ZONE, -- when the task last changed the content
    content          CLOB NOT NULL,
    children         INTEGER NOT NULL, -- how many children the task had submitted before the checkpoint
    checkpoint_no    BIGINT NOT NULL DEFAULT 1, -- rises with each checkpoint in a transaction, so that the attempt detects a lost one
    advanced_by      BIGINT NOT NULL DEFAULT 0, -- the claim_no of the last write; 0 if that attempt had started with the same content
    encryption_key   VARCHAR
);

-- The latest progress text of a running task. The end of an attempt copies the text into the row of the task.
CREATE TABLE IF NOT EXISTS ha_task_progress (
    cluster          VARCHAR NOT NULL,
    id               VARCHAR NOT NULL PRIMARY KEY,
    changed_at       TIMESTAMP(3) WITH TIME ZONE, -- when the task last changed the content
    content          CLOB NOT NULL
);

-- The idempotency keys of the tasks in the task table and in the history table.
CREATE TABLE IF NOT EXISTS ha_task_key (
    cluster          VARCHAR NOT NULL,
    task             VARCHAR NOT NULL,
    idempotency_key  VARCHAR NOT NULL,
    id               VARCHAR NOT NULL,
    PRIMARY KEY (cluster, task, idempotency_key)
);

-- The random secret with which a cluster computes key_hash. Copy this table together with the tasks.
CREATE TABLE IF NOT EXISTS ha_task_secret (
    cluster          VARCHAR NOT NULL,
    key_hash_secret  VARCHAR(255) NOT NULL,
    PRIMARY KEY (cluster)
);

-- The registrations under which nodes claim tasks. A node that has lost its lease registers again, with a new id.
CREATE TABLE IF NOT EXISTS ha_worker (
    cluster          VARCHAR NOT NULL,
    id               VARCHAR NOT NULL,
    node_id          VARCHAR NOT NULL,
    incarnation      VARCHAR NOT NULL,                     -- one run of the node, from its start to its stop
    lease_until      TIMESTAMP(3) WITH TIME ZONE NOT NULL,
    renewals         BIGINT NOT NULL DEFAULT 0,            -- shows the node whether the database has lost commits
    server_id        BIGINT,                               -- the database server on which the node has confirmed its claims
    stopping         BOOLEAN NOT NULL DEFAULT FALSE,       -- whether a shutdown has begun, so that a kill is no crash
    recover_after    TIMESTAMP(3) WITH TIME ZONE,          -- null while active, then the time at which its tasks have stopped
    PRIMARY KEY (cluster, id)
);

-- One row for a task name or a limit. A claim locks the rows of its tasks and limits, unless the locks of keys are enough.
CREATE TABLE IF NOT EXISTS ha_control (
    cluster          VARCHAR NOT NULL,
    name             VARCHAR NOT NULL,
    paused           BOOLEAN NOT NULL DEFAULT FALSE, -- whether the tasks of this name may not start
    concurrency      INTEGER,                        -- set by an operator, or null for the declared value
    rate_count       INTEGER,                        -- starts per period, set in the same way
    rate_period_ms   BIGINT,
    retention_ms     BIGINT,                         -- declared by the task, or null for ha.durable.retention
    PRIMARY KEY (cluster, name)
);

-- The locks of keys: 512 rows for each task name or limit that has keys. A node inserts missing rows.
CREATE TABLE IF NOT EXISTS ha_task_lock (
    cluster          VARCHAR NOT NULL,
    id               BIGINT NOT NULL PRIMARY KEY     -- from the hashes of the cluster, the name and the key
);

-- One row for the waiting tasks of each key, name and priority. Claims visit the lanes in the order of their turn.
CREATE TABLE IF NOT EXISTS ha_task_lane (
    cluster          VARCHAR NOT NULL,
    key_hash         VARCHAR NOT NULL,               -- empty for the tasks without a key
    task             VARCHAR NOT NULL,
    priority         INTEGER NOT NULL,
    turn_at          TIMESTAMP(6) WITH TIME ZONE,    -- from when claims visit the lane, or null while it is blocked
    due_at           TIMESTAMP(3) WITH TIME ZONE NOT NULL, -- of the first task
    blocked_by       VARCHAR,                        -- the name of an earlier task in the order of the key
    limits_hash      VARCHAR,                        -- of the limits that delay or block the lane
    PRIMARY KEY (cluster, key_hash, task, priority)
);
CREATE INDEX IF NOT EXISTS ha_task_lane_turn ON ha_task_lane (cluster, task, priority, turn_at);
CREATE INDEX IF NOT EXISTS ha_task_lane_limits ON ha_task_lane (cluster, task, priority, limits_hash);

-- Changes of tasks with a key that have not been applied to the lanes yet. The id must only increase: it orders the tasks.
CREATE TABLE IF NOT EXISTS ha_task_signal (
    cluster          VARCHAR NOT NULL,
    id               BIGINT GENERATED ALWAYS AS IDENTITY,
    key_hash         VARCHAR NOT NULL,
    task             VARCHAR NOT NULL,
    priority         INTEGER NOT NULL,
    due_at           TIMESTAMP(3) WITH TIME ZONE,    -- of the task, or null if the task no longer waits
    ready_at         TIMESTAMP(3) WITH TIME ZONE NOT NULL, -- from when the change can let a task start
    PRIMARY KEY (id)
);
CREATE INDEX IF NOT EXISTS ha_task_signal_lane ON ha_task_signal (cluster, task, priority, key_hash);
CREATE INDEX IF NOT EXISTS ha_task_signal_ready ON ha_task_signal (cluster, task, ready_at DESC);

-- The last start under each rate limit.
CREATE TABLE IF NOT EXISTS ha_task_rate (
    cluster          VARCHAR NOT NULL,
    limit_name       VARCHAR NOT NULL,
    key_hash         VARCHAR NOT NULL,               -- empty without a key
    per_key          BOOLEAN NOT NULL,
    last_start_at    TIMESTAMP(6) WITH TIME ZONE NOT NULL,
    keep_until       TIMESTAMP(6) WITH TIME ZONE NOT NULL,
    PRIMARY KEY (cluster, limit_name, key_hash, per_key)
);
CREATE INDEX IF NOT EXISTS ha_task_rate_expiry ON ha_task_rate (cluster, keep_until);

-- Schedules. Each run is a task, whose schedule_id is the id of its schedule.
CREATE TABLE IF NOT EXISTS ha_schedule (
    cluster          VARCHAR NOT NULL,
    task             VARCHAR NOT NULL,
    id               VARCHAR NOT NULL,                     -- empty for @Scheduled
    version          BIGINT NOT NULL,
    created_at       TIMESTAMP(3) WITH TIME ZONE NOT NULL,
    ended_at         TIMESTAMP(3) WITH TIME ZONE,          -- when the schedule was removed, or lost its last declaring node
    paused           BOOLEAN NOT NULL,
    timings          VARCHAR NOT NULL,                     -- JSON, the timings in effect
    declared_timings VARCHAR,                              -- JSON, the timings of the application during an override
    former_timings   VARCHAR,                              -- JSON, the replaced timings, until the new ones have had a run
    default_zone     VARCHAR NOT NULL,                     -- for cron expressions without a zone
    misfire          VARCHAR NOT NULL,
    next_at          TIMESTAMP(3) WITH TIME ZONE NOT NULL, -- the first scheduled time whose run has not finished
    due_at           TIMESTAMP(3) WITH TIME ZONE,          -- when to submit that run or delete a removed row; null while paused, ended or in a run
    run_id           VARCHAR,                              -- the task of the unfinished run
    run_kind         VARCHAR,                              -- PLANNED, EXTRA, REMOVED or REMOVED_EXTRA
    arguments        CLOB NOT NULL,                        -- this column and the next four are copied into each run
    task_key         CLOB,
    max_attempts     INTEGER NOT NULL,
    priority         INTEGER NOT NULL,
    on_failure       VARCHAR,
    declarations     VARCHAR NOT NULL,                     -- JSON, the versions and nodes that declare the schedule
    runs             BIGINT NOT NULL,
    failed_runs      BIGINT NOT NULL,
    missed_times     BIGINT NOT NULL,
    missed_from      TIMESTAMP(3) WITH TIME ZONE,
    recent_runs      VARCHAR NOT NULL,                     -- JSON, the last 20 runs
    failed_run_id    VARCHAR,                              -- the failed task that a later success resolves
    busy_until       TIMESTAMP(3) WITH TIME ZONE,          -- until when the last run has kept the next run from starting
    last_run_for     TIMESTAMP(3) WITH TIME ZONE NOT NULL, -- the latest scheduled time that has had its planned run, or 1970
    encryption_key   VARCHAR,                              -- the id of the key, or null without encryption
    seal             VARCHAR NOT NULL,                     -- with encryption, authenticates the other columns
    quarantined      BOOLEAN NOT NULL DEFAULT FALSE,       -- whether a node has found the row corrupt
    PRIMARY KEY (cluster, task, id)
);
CREATE INDEX IF NOT EXISTS ha_schedule_due ON ha_schedule (cluster, due_at);
CREATE INDEX IF NOT EXISTS ha_schedule_run ON ha_schedule (cluster, run_id);
CREATE INDEX IF NOT EXISTS ha_schedule_by_id ON ha_schedule (cluster, id, task);
CREATE INDEX IF NOT EXISTS ha_schedule_quarantined ON ha_schedule (cluster, quarantined);

-- Batches. The children and the then tasks of a batch are the tasks with its id in batch_id.
CREATE TABLE IF NOT EXISTS ha_batch (
    cluster           VARCHAR NOT NULL,
    id                VARCHAR NOT NULL,           -- also the id of the parent
    version           BIGINT NOT NULL,
    state             VARCHAR NOT NULL,
    parent_task       VARCHAR,                    -- null for HaTasks.batch
    parent_attempt    INTEGER NOT NULL,           -- the attempt that may stage children
    incarnation       VARCHAR,                    -- the run of the node that executes a parent without a task row
    outer_id          VARCHAR,                    -- the batch_id of the parent
    outer_index       INTEGER,                    -- the batch_index of the parent
    schedule_id       VARCHAR,
    scheduled_for     TIMESTAMP(3) WITH TIME ZONE,
    then_task         VARCHAR NOT NULL,
    then_id           VARCHAR NOT NULL,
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
    sweep             VARCHAR,                    -- RELEASE, CANCEL, RETRY or DELETE, while that work visits the children
    sweep_index       INTEGER NOT NULL,
    reopens_outer     BOOLEAN NOT NULL,           -- whether a retry must still be recorded in the outer batch
    resolved          BOOLEAN NOT NULL,           -- finished, without an open task or unresolved failure at any depth
    created_at        TIMESTAMP(3) WITH TIME ZONE NOT NULL,
    changed_at        TIMESTAMP(3) WITH TIME ZONE NOT NULL,
    started_at        TIMESTAMP(3) WITH TIME ZONE,
    ended_at          TIMESTAMP(3) WITH TIME ZONE,
    check_at          TIMESTAMP(3) WITH TIME ZONE NOT NULL, -- when a node must next check the batch
    problem           VARCHAR,                    -- why the batch could not advance
    encryption_key    VARCHAR,
    seal              VARCHAR NOT NULL,           -- with encryption, authenticates the other columns
    quarantined       BOOLEAN NOT NULL DEFAULT FALSE,
    PRIMARY KEY (id)
);
CREATE INDEX IF NOT EXISTS ha_batch_due ON ha_batch (cluster, check_at);
CREATE INDEX IF NOT EXISTS ha_batch_state ON ha_batch (cluster, state, created_at DESC, id DESC);
CREATE INDEX IF NOT EXISTS ha_batch_outer ON ha_batch (outer_id, resolved);
CREATE INDEX IF NOT EXISTS ha_batch_schedule ON ha_batch (parent_task, schedule_id, ended_at);
CREATE INDEX IF NOT EXISTS ha_batch_problem ON ha_batch (problem);

-- The figures of the last hour for the console: one row for each minute in which a node was active.
CREATE TABLE IF NOT EXISTS ha_task_activity (
    cluster          VARCHAR NOT NULL,
    minute_start     TIMESTAMP(3) WITH TIME ZONE NOT NULL,
    source           VARCHAR NOT NULL,
    figures          CLOB    NOT NULL,
    PRIMARY KEY (cluster, minute_start, source)
);

-- Members and masters, with ha.coordination.type=jdbc. One row per cluster.
-- The column records changes only together with the column revision.
CREATE TABLE IF NOT EXISTS ha_coordination (
    cluster    VARCHAR(128) NOT NULL PRIMARY KEY,
    revision   BIGINT       NOT NULL,
    records    VARCHAR      NOT NULL
);

-- One row per cluster, with the time of the last heartbeat of the master. The row is written twice per second.
CREATE TABLE IF NOT EXISTS ha_coordination_heartbeat (
    cluster    VARCHAR(128) NOT NULL PRIMARY KEY,
    signed_at  TIMESTAMP(3) WITH TIME ZONE NOT NULL
);

-- One row per running node. The session expires at expires_at, by the database clock, unless the node renews the row.
-- server_id is the database server on which that timeout runs.
CREATE TABLE IF NOT EXISTS ha_coordination_session (
    id         BIGINT       NOT NULL PRIMARY KEY,
    cluster    VARCHAR(128) NOT NULL,
    node_id    VARCHAR(255) NOT NULL,
    server_id  BIGINT       NOT NULL,
    expires_at TIMESTAMP(3) WITH TIME ZONE NOT NULL
);

-- One row per fence, with the highest epoch that has written. passes counts the transactions.
-- holder is the database session of the last writer.
CREATE TABLE IF NOT EXISTS ha_fence (
    name   VARCHAR(100) NOT NULL PRIMARY KEY,
    epoch  BIGINT       NOT NULL,
    passes BIGINT       NOT NULL,
    holder BIGINT
);

-- The schema versions that these tables are compatible with. A node refuses to start if its version is not listed.
-- database_id is random, and equal in all rows. It distinguishes this database from others with the same name.
CREATE TABLE IF NOT EXISTS ha_schema (
    version     INTEGER     NOT NULL PRIMARY KEY,
    database_id VARCHAR(36) NOT NULL
);
-- This statement is the last, so that a script that was interrupted is run again.
INSERT INTO ha_schema (version, database_id)
SELECT 1, RANDOM_UUID() WHERE NOT EXISTS (SELECT 1 FROM ha_schema);
