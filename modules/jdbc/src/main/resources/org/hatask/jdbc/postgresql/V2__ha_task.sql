-- The thread-local values and the application version of the put that has stored the arguments of a schedule.
-- The text starts with a hash of these arguments, because nodes of version 1 change the arguments and keep this column.
ALTER TABLE ha_schedule ADD COLUMN IF NOT EXISTS caller_context TEXT;

-- This statement is the last, so that a script that was interrupted is run again.
INSERT INTO ha_schema (version, database_id)
SELECT DISTINCT 2, database_id FROM ha_schema WHERE NOT EXISTS (SELECT 1 FROM ha_schema WHERE version = 2);
