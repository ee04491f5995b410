package org.hatask.internal.codec;

import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Serializes a value that is created from its parts in one step. The JSON is an array of the parts. */
final class Parts<T> extends Shape {

    private final Taker<T> extractor;
    private final StateReader.Maker assembler;
    private final @Nullable Cost cost;
    private final Place[] positions;

    /** Charges the work of creating the value from its parts. */
    interface Cost {
        void charge(Budget budget, @Nullable Object[] parts) throws NotPortableException;
    }

    /** Splits a value into its parts. */
    interface Taker<T> {
        @Nullable
        Object[] take(T value) throws NotPortableException;
    }

    /** Creates a shape that charges no extra work. The positions apply to the parts in rotation. */
    Parts(String name, Class<?> type, Taker<T> extractor, StateReader.Maker assembler, Place... positions) {
        this(name, type, extractor, assembler, null, positions);
    }

    Parts(String name, Class<?> type, Taker<T> extractor, StateReader.Maker assembler, @Nullable Cost cost, Place... positions) {
        super(name, type);
        this.cost = cost;
        this.extractor = extractor;
        this.assembler = assembler;
        this.positions = positions;
    }

    @Override
    Map<String, Place> held() {
        return Place.each(positions);
    }

    @Override
    @SuppressWarnings("unchecked")
    long roomAfter(Object value, long available) throws NotPortableException {
        long left = available - SHORT;
        for (Object part : extractor.take((T) value)) {
            if (part != null && left >= 0) {
                left = positions[0].shape(part.getClass()).roomAfter(part, left);
            }
        }
        return left;
    }

    @Override
    @SuppressWarnings("unchecked") // The shape was selected by the class of the value.
    void write(StateWriter out, Object value) throws IOException {
        @Nullable Object[] parts = extractor.take((T) value);
        if (cost != null) {
            out.costs(budget -> cost.charge(budget, parts));
        }
        out.items(parts, positions);
    }

    @Override
    Object read(StateReader in, int number) throws IOException {
        in.startArray(type().getName());
        StateReader.Items items = in.items(true, positions);
        return in.made(number, items, parts -> {
            try {
                if (cost != null) {
                    cost.charge(in.budget(), parts);
                }
                return assembler.make(parts);
            } catch (RuntimeException e) {
                throw in.misfit(type().getName());
            }
        });
    }
}
