package org.hatask.internal.definition;

import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.zone.ZoneOffsetTransition;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.util.ConcurrentLruCache;

/**
 * Computes the times of a Spring cron expression.
 *
 * <p>Daylight saving time is handled as in Vixie cron. An expression with fixed hours fires once on the day of a clock
 * change: a time in a skipped hour is moved forward by the length of the gap, and a time in a repeated hour fires only
 * once. An expression for every hour, or every few hours, follows the elapsed time.
 *
 * @param expression the cron expression
 * @param zone the time zone of the expression; null for the cluster's zone
 */
public record CronTimes(String expression, @Nullable ZoneId zone) {

    private static final int HOURS_FIELD = 2;

    /** Caches parsed expressions, because counting missed runs evaluates one expression thousands of times. */
    private static final ConcurrentLruCache<String, ParsedCron> PARSED_EXPRESSIONS =
            new ConcurrentLruCache<>(256, text -> new ParsedCron(CronExpression.parse(text), hasWildcardHours(text)));

    private record ParsedCron(CronExpression cron, boolean wildcardHours) {}

    /** Throws an {@link IllegalArgumentException} if the text is not a cron expression. */
    public static void check(String expression) {
        PARSED_EXPRESSIONS.get(expression);
    }

    /**
     * Returns the first time after {@code after}, or null if there is none.
     *
     * @param after the start of the search; its zone is used if the expression has no zone
     * @throws IllegalArgumentException if the expression is not valid
     */
    public @Nullable ZonedDateTime next(ZonedDateTime after) {
        ParsedCron parsed = PARSED_EXPRESSIONS.get(expression);
        CronExpression cron = parsed.cron();
        ZonedDateTime local = zone == null ? after : after.withZoneSameInstant(zone);
        if (parsed.wildcardHours()) {
            return cron.next(local);
        }
        LocalDateTime next = local.toLocalDateTime();
        ZoneOffsetTransition change =
                local.getZone().getRules().previousTransition(local.toInstant().plusNanos(1));
        if (change != null
                && change.isGap()
                && next.isBefore(change.getDateTimeAfter().plus(change.getDuration()))) {
            next = next.minus(change.getDuration()); // The times in the skipped hour are still due.
        }
        while ((next = cron.next(next)) != null) {
            ZonedDateTime time = next.atZone(local.getZone());
            if (time.isAfter(local)) {
                return time;
            }
        }
        return null;
    }

    private static boolean hasWildcardHours(String expression) {
        String[] fields = expression.strip().split("\\s+", -1);
        return fields.length == 1 ? expression.strip().equals("@hourly") : fields[HOURS_FIELD].startsWith("*");
    }
}
