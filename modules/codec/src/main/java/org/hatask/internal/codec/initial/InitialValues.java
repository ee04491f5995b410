package org.hatask.internal.codec.initial;

import java.io.IOException;
import java.lang.reflect.Field;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import org.hatask.internal.codec.format.StateField;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.ValueCodecException;

/** Supplies the constants that a constructor without arguments assigns. Analyzes a class on first use. Thread-safe. */
public final class InitialValues {

    private static final ClassValue<Map<Field, Operand>> FIELDS = new ClassValue<>() {
        @Override
        protected Map<Field, Operand> computeValue(Class<?> type) {
            return Map.copyOf(ClassAnalysis.fieldsOfNew(type));
        }
    };

    private InitialValues() {}

    /** Works like {@link StateField#readAll}, and also passes the initial value of each missing field if that is a constant. */
    public static void readFields(
            StateReader in, Class<?> type, List<StateField> fields, StateField.FieldValueConsumer consumer)
            throws IOException {
        BitSet missing = StateField.readAll(in, type, fields, consumer);
        for (int i = missing.nextSetBit(0); i >= 0; i = missing.nextSetBit(i + 1)) {
            Field field = fields.get(i).field();
            Operand value = FIELDS.get(type).getOrDefault(field, Operand.UNKNOWN);
            try {
                if (value.isConstant()) {
                    consumer.accept(i, value.create(field.getType()));
                }
            } catch (ReflectiveOperationException e) {
                throw new ValueCodecException("is missing, and its initial value cannot be created", e)
                        .prependPath(field.getName());
            }
        }
    }
}
