package org.hatask.internal.codec.initial;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.hatask.internal.codec.format.StateField;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.codec.initial.ClassAnalysis.Construction;
import org.springframework.core.KotlinDetector;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Decides what a missing field or parameter gets. Analyzes a field when it is first missing. Thread-safe. */
public final class InitialValues {

    private static final ClassValue<Map<Field, Operand>> FIELDS = new ClassValue<>() {
        @Override
        protected Map<Field, Operand> computeValue(Class<?> type) {
            return new ConcurrentHashMap<>();
        }
    };

    private InitialValues() {}

    /**
     * Works like {@link StateField#readAll}, and also passes the initial value of each missing field.
     *
     * @throws ValueCodecException if a missing field has none, and the reader {@linkplain StateReader#requiresFieldsOf requires} it
     */
    public static void readFields(
            StateReader in, Class<?> type, List<StateField> fields, StateField.FieldValueConsumer consumer)
            throws IOException {
        BitSet missing = StateField.readAll(in, type, fields, consumer);
        for (int i = missing.nextSetBit(0); i >= 0; i = missing.nextSetBit(i + 1)) {
            Field field = fields.get(i).field();
            Operand value = FIELDS.get(type).computeIfAbsent(field, _ -> initialValue(type, field));
            if (!value.isConstant() && in.requiresFieldsOf(field.getDeclaringClass())) {
                throw new ValueCodecException("is missing and has no constant initial value")
                        .prependPath(field.getName());
            }
            try {
                if (value.isConstant() && !value.isNull()) {
                    consumer.accept(i, value.create(field.getType()));
                }
            } catch (ReflectiveOperationException e) {
                throw new ValueCodecException("is missing, and its initial value cannot be created", e)
                        .prependPath(field.getName());
            }
        }
    }

    @SuppressWarnings("ReferenceEquality") // An operand stands for one object.
    private static Operand initialValue(Class<?> type, Field field) {
        boolean isKotlin = KotlinDetector.isKotlinType(field.getDeclaringClass());
        List<Construction> all = Stream.of(type.getDeclaredConstructors())
                .map(constructor -> ClassAnalysis.construct(constructor, field))
                .toList();
        // The constructor that Kotlin's plugins add for JPA applies no defaults.
        boolean mustAssign = isKotlin && all.stream().anyMatch(each -> each.value() != Operand.UNASSIGNED);
        for (Construction each : all) {
            if (!each.hasArguments() && !(mustAssign && each.value() == Operand.UNASSIGNED)) {
                return each.value();
            }
        }
        // The constructor of a record runs when the record is read. Lombok moves a @Builder.Default to a method.
        if (((isKotlin || !type.isRecord()) && all.stream().anyMatch(Construction::hasInitializer))
                || ReflectionUtils.findMethod(type, "$default$" + field.getName()) != null) {
            return Operand.UNKNOWN;
        }
        return Nullability.isNullable(field) ? Operand.UNASSIGNED : Operand.UNKNOWN;
    }

    /** Returns whether a missing argument may be replaced by null, or by an empty {@code Optional}. The result is not cached. */
    public static boolean mayBeMissing(Method method, int index) {
        Class<?> owner = method.getDeclaringClass();
        // Kotlin fills in defaults in a static method, which also takes the receiver, bit masks and a marker.
        int count = method.getParameterCount() + Math.ceilDiv(method.getParameterCount(), Integer.SIZE) + 2;
        return (method.getParameterTypes()[index] == Optional.class || Nullability.isNullable(method, index))
                && Stream.concat(Stream.of(owner), ClassUtils.getAllInterfacesForClassAsSet(owner).stream())
                        .flatMap(type -> Stream.of(ReflectionUtils.getAllDeclaredMethods(type)))
                        .filter(each -> each.getName().equals(method.getName() + "$default"))
                        .filter(each -> each.getParameterCount() == count)
                        .noneMatch(each -> ClassAnalysis.replacesArgument(each, index + 1));
    }
}
