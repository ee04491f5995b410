package org.hatask.campaign.soak;

import java.util.List;

/**
 * Compares the second quarter of a series with the last. The first quarter is ignored, because pools fill and classes load
 * then.
 *
 * @param before the median of the second quarter
 * @param after the median of the last quarter
 */
record Trend(Series series, long before, long after) {

    static final int MIN_VALUES = 8;

    /** Uses medians to ignore outliers, which occur when the JVM skips a requested garbage collection. */
    static Trend of(Series series) {
        List<Long> values = series.values();
        int size = values.size();
        if (size < MIN_VALUES) {
            throw new IllegalArgumentException(size + " values are too few to compute a trend");
        }
        return new Trend(
                series,
                median(sorted(values.subList(size / 4, size / 2))),
                median(sorted(values.subList(size - size / 4, size))));
    }

    private static List<Long> sorted(List<Long> values) {
        return values.stream().sorted().toList();
    }

    private static long median(List<Long> sorted) {
        int size = sorted.size();
        return (sorted.get((size - 1) / 2) + sorted.get(size / 2)) / 2;
    }

    long growth() {
        return after - before;
    }

    long allowedGrowth() {
        return series.kind().allowedGrowth(before);
    }

    boolean isFlat() {
        return growth() <= allowedGrowth();
    }
}
