package org.hatask.internal.jdbc.postgresql;

/**
 * Changes the planner's settings for one statement in the transaction of a task. Afterwards, the application's statements and deferred
 * triggers get the values that they had before, which need not be the defaults. Meanwhile, settings with the prefix {@code hatask} hold
 * those values. Everything ends with the transaction, because PgBouncer may pass the session on.
 *
 * <ul>
 *   <li>{@code enable_seqscan}: PostgreSQL would scan a small table. It would then reject one of any two SERIALIZABLE tasks that overlap,
 *       and keep that plan when the table grows.
 *   <li>{@code plan_cache_mode}: PostgreSQL would often plan the statement again for each execution, and find the same plan.
 * </ul>
 */
final class TaskTransactionSettings {

    /** The condition that restores the settings, and is always true. A statement can restore its own, because it is planned by then. */
    static final String RESTORE = """
            CONCAT(set_config('enable_seqscan', current_setting('hatask.enable_seqscan'), TRUE),
                   set_config('plan_cache_mode', current_setting('hatask.plan_cache_mode'), TRUE)) <> ''
            """;

    private TaskTransactionSettings() {}

    /** Returns a statement without rows that changes the settings, and limits the idle time for the rest of the transaction. */
    static String change(int idleSeconds) {
        return """
                SELECT WHERE CONCAT(
                    set_config('hatask.enable_seqscan', current_setting('enable_seqscan'), TRUE),
                    set_config('hatask.plan_cache_mode', current_setting('plan_cache_mode'), TRUE),
                    set_config('enable_seqscan', 'off', TRUE),
                    set_config('plan_cache_mode', 'force_generic_plan', TRUE),
                    set_config('idle_in_transaction_session_timeout', '%ss', TRUE)) = '';
                """.formatted(idleSeconds);
    }
}
