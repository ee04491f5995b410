package org.hatask.internal.codec.jdk;

import java.time.ZoneOffset;
import java.util.Date;
import java.util.TimeZone;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.springframework.util.Assert;

/**
 * Serializes a {@code java.sql.Date} or {@code Time}, which stands for a day or a time of day in the JVM's time zone. The
 * parts are the milliseconds and the writer's offset, so a node with the same offset gets an equal object. Format 1 has
 * no offset, and neither have the context values of formats 2 and 3.
 */
final class SqlDates {

    private static final long DAY = TimeUnit.DAYS.toMillis(1);

    /** Drivers use values beyond this as constants for infinity, which have no day. */
    private static final long MAX_MILLIS = Long.MAX_VALUE / 2;

    private SqlDates() {}

    @SuppressWarnings("JavaUtilDate") // The application has chosen the type.
    static JdkType type(Class<? extends Date> type, LongFunction<Date> factory) {
        return new JdkType(
                type.getName(),
                type,
                false,
                (shapes, declared) -> new CompositeShape<Date>(
                        type.getName(),
                        type,
                        date -> toParts(date.getTime()),
                        parts -> factory.apply(toMillis(parts)),
                        shapes.position(long.class),
                        shapes.position(String.class)));
    }

    private static Object[] toParts(long millis) {
        ZoneOffset offset = ZoneOffset.ofTotalSeconds(TimeZone.getDefault().getOffset(millis) / 1000);
        return new Object[] {millis, offset.getId()};
    }

    /** Returns the milliseconds at which a clock in this JVM's time zone shows what the writer's clock has shown. */
    private static long toMillis(@Nullable Object[] parts) {
        Assert.isTrue(parts.length <= 2, "parts would be lost");
        long millis = JdkValues.get(parts, 0);
        if (parts.length == 1 || millis > MAX_MILLIS || millis < -MAX_MILLIS) {
            return millis;
        }
        long clock = millis + 1000L * ZoneOffset.of(JdkValues.get(parts, 1)).getTotalSeconds();
        // These classes use TimeZone, whose offsets before 1900 differ from those of java.time.
        TimeZone zone = TimeZone.getDefault();
        long withEarlierOffset = clock - zone.getOffset(clock - DAY);
        long withLaterOffset = clock - zone.getOffset(clock + DAY);
        for (long candidate : new long[] {millis, withEarlierOffset, withLaterOffset}) {
            if (candidate + zone.getOffset(candidate) == clock) {
                return candidate;
            }
        }
        // The zone skips this time, such as midnight at the start of summer time. This gives a time after the gap.
        return withEarlierOffset;
    }
}
