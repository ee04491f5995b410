-- The thread-local values and the application version of the put that has stored the arguments of a schedule.
-- The text starts with a hash of these arguments, because nodes of version 1 change the arguments and keep this column.
SET @statement = IF(EXISTS (
        SELECT 1 FROM information_schema.columns
        WHERE table_schema = IF('ha_schedule' LIKE '%.%', SUBSTRING_INDEX('ha_schedule', '.', 1), DATABASE())
          AND table_name = SUBSTRING_INDEX('ha_schedule', '.', -1)
          AND column_name = 'caller_context'),
    'DO 0', 'ALTER TABLE ha_schedule ADD COLUMN caller_context LONGTEXT, ALGORITHM=INSTANT');
PREPARE migration FROM @statement;
EXECUTE migration;
DEALLOCATE PREPARE migration;

-- This statement is the last, so that a script that was interrupted is run again.
INSERT INTO ha_schema (version, database_id)
SELECT DISTINCT 2, database_id FROM ha_schema WHERE NOT EXISTS (SELECT 1 FROM ha_schema WHERE version = 2);
