package org.hatask.internal.durable.model;

import java.util.List;
import java.util.stream.IntStream;

/** Splits a list, so that each request to the store stays small. {@code Gatherers.windowFixed} would copy the items. */
public final class Chunks {

    private Chunks() {}

    /** Returns consecutive views of the list, each with at most {@code size} items. An empty list has no chunks. */
    public static <T> List<List<T>> of(List<T> items, int size) {
        return IntStream.iterate(0, from -> from < items.size(), from -> from + size)
                .mapToObj(from -> items.subList(from, Math.min(items.size(), from + size)))
                .toList();
    }
}
