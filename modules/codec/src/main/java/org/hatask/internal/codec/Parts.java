package org.hatask.internal.codec;

import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Something that is made of others at once, and is written as their array. */
final class Parts<T> extends Shape {

    private final Taker<T> taker;
    private final StateReader.Maker maker;
    private final @Nullable Cost cost;
    private final Place[] places;

    /** Charges the work of the maker. */
    interface Cost {
        void charge(Budget budget, @Nullable Object[] parts) throws NotPortableException;
    }

    /** Takes a value to pieces. */
    interface Taker<T> {
        @Nullable
        Object[] take(T value) throws NotPortableException;
    }

    /** @param places of the parts, in turn */
    Parts(String name, Class<?> type, Taker<T> taker, StateReader.Maker maker, Place... places) {
        this(name, type, taker, maker, null, places);
    }

    Parts(String name, Class<?> type, Taker<T> taker, StateReader.Maker maker, @Nullable Cost cost, Place... places) {
        super(name, type);
        this.cost = cost;
        this.taker = taker;
        this.maker = maker;
        this.places = places;
    }

    @Override
    Map<String, Place> held() {
        return Place.each(places);
    }

    @Override
    @SuppressWarnings("unchecked")
    long roomAfter(Object value, long room) throws NotPortableException {
        long left = room - SHORT;
        for (Object part : taker.take((T) value)) {
            if (part != null && left >= 0) {
                left = places[0].shape(part.getClass()).roomAfter(part, left);
            }
        }
        return left;
    }

    @Override
    @SuppressWarnings("unchecked") // It was found by the class of the value.
    void write(StateWriter out, Object value) throws IOException {
        @Nullable Object[] parts = taker.take((T) value);
        if (cost != null) {
            out.costs(budget -> cost.charge(budget, parts));
        }
        out.items(parts, places);
    }

    @Override
    Object read(StateReader in, int number) throws IOException {
        in.startArray(type().getName());
        StateReader.Items items = in.items(true, places);
        return in.made(number, items, parts -> {
            try {
                if (cost != null) {
                    cost.charge(in.budget(), parts);
                }
                return maker.make(parts);
            } catch (RuntimeException e) {
                throw in.misfit(type().getName());
            }
        });
    }
}
