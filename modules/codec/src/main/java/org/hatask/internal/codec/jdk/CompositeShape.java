package org.hatask.internal.codec.jdk;

import java.io.IOException;
import java.util.Map;
import org.hatask.internal.codec.format.DecodingBudget;
import org.hatask.internal.codec.format.Shape;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.StateWriter;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.codec.format.ValuePosition;
import org.jspecify.annotations.Nullable;

/**
 * Serializes a value that is created from its parts in one call, such as an {@code Optional} or the result of
 * {@code List.of}. Each part has a {@link ValuePosition}, which gives its declared type. The JSON is an array of the
 * parts.
 */
public final class CompositeShape<T> extends Shape {

    private final PartExtractor<T> extractor;
    private final StateReader.Assembler assembler;
    private final @Nullable AssemblyCost cost;
    private final ValuePosition[] positions;

    /** Subtracts the work of creating the value from the budget that limits the decoding of one input. */
    interface AssemblyCost {
        void charge(DecodingBudget budget, @Nullable Object[] parts) throws ValueCodecException;
    }

    /** Splits a value into its parts. */
    public interface PartExtractor<T> {
        @Nullable
        Object[] extract(T value) throws ValueCodecException;
    }

    /** Creates a shape that charges no extra work. The positions repeat if there are more parts than positions. */
    public CompositeShape(
            String name,
            Class<?> type,
            PartExtractor<T> extractor,
            StateReader.Assembler assembler,
            ValuePosition... positions) {
        this(name, type, extractor, assembler, null, positions);
    }

    CompositeShape(
            String name,
            Class<?> type,
            PartExtractor<T> extractor,
            StateReader.Assembler assembler,
            @Nullable AssemblyCost cost,
            ValuePosition... positions) {
        super(name, type, Form.ARRAY);
        this.cost = cost;
        this.extractor = extractor;
        this.assembler = assembler;
        this.positions = positions;
    }

    @Override
    public Map<String, ValuePosition> childPositions() {
        return ValuePosition.byPathName(positions);
    }

    @Override
    @SuppressWarnings("unchecked") // The shape was selected by the class of the value.
    public void write(StateWriter out, Object value) throws IOException {
        @Nullable Object[] parts = extractor.extract((T) value);
        if (cost != null) {
            out.addReadCost(budget -> cost.charge(budget, parts));
        }
        out.writeItems(parts, positions);
    }

    @Override
    public Object read(StateReader in, int number) throws IOException {
        in.startArray(type().getName());
        StateReader.Items items = in.readItems(true, positions);
        return in.assemble(number, items, parts -> {
            try {
                if (cost != null) {
                    cost.charge(in.budget(), parts);
                }
                return assembler.assemble(parts);
            } catch (RuntimeException e) {
                throw in.typeMismatch(type().getName());
            }
        });
    }
}
