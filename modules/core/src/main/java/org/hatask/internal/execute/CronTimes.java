package org.hatask.internal.execute;

import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.zone.ZoneOffsetTransition;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.support.CronExpression;
import org.springframework.util.ConcurrentLruCache;

/**
 * The times that a cron expression of Spring means. Where a clock is changed, an expression that names its hours has one time for each
 * day: an hour that is skipped comes when it would have been over, and one that is repeated counts once. What comes every hour, or every
 * few hours, goes by the time that passes. So do it Vixie's cron and its successors.
 *
 * @param expression as it is written
 * @param zone whose time it means; null for that of the cluster
 */
public record CronTimes(String expression, @Nullable ZoneId zone) {

    private static final int HOURS_FIELD = 2;

    /** To count what was missed asks for thousands of times of one expression. */
    private static final ConcurrentLruCache<String, ParsedCron> PARSED =
            new ConcurrentLruCache<>(256, text -> new ParsedCron(CronExpression.parse(text), hasWildcardHours(text)));

    private record ParsedCron(CronExpression cron, boolean wildcardHours) {}

    /** Throws an {@link IllegalArgumentException} if the text is not a cron expression. */
    public static void check(String expression) {
        PARSED.get(expression);
    }

    /**
     * The next one.
     *
     * @param after in any zone; in that the expression is meant where it has none of its own
     * @return null when there is none any more
     * @throws IllegalArgumentException when it is no cron expression
     */
    public @Nullable ZonedDateTime next(ZonedDateTime after) {
        ParsedCron parsed = PARSED.get(expression);
        CronExpression cron = parsed.cron();
        ZonedDateTime here = zone == null ? after : after.withZoneSameInstant(zone);
        if (parsed.wildcardHours()) {
            return cron.next(here);
        }
        LocalDateTime next = here.toLocalDateTime();
        ZoneOffsetTransition change =
                here.getZone().getRules().previousTransition(here.toInstant().plusNanos(1));
        if (change != null
                && change.isGap()
                && next.isBefore(change.getDateTimeAfter().plus(change.getDuration()))) {
            next = next.minus(change.getDuration()); // What was skipped is still to come.
        }
        while ((next = cron.next(next)) != null) {
            ZonedDateTime time = next.atZone(here.getZone());
            if (time.isAfter(here)) {
                return time;
            }
        }
        return null;
    }

    private static boolean hasWildcardHours(String expression) {
        String[] fields = expression.strip().split("\\s+");
        return fields.length == 1 ? expression.strip().equals("@hourly") : fields[HOURS_FIELD].startsWith("*");
    }
}
