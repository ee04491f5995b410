package org.hatask.internal.codec.initial;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The values at one instruction of a method.
 *
 * @param stack has one entry also for a {@code long} or a {@code double}. Values below its first entry are unknown
 * @param fields the assigned fields of {@link Operand#THIS}, or in a static initializer, those of the class
 */
record Frame(List<Operand> stack, Map<Integer, Operand> variables, Map<Field, Operand> fields) {

    Frame(Map<Field, Operand> fields) {
        this(new ArrayList<>(), new HashMap<>(), new HashMap<>(fields));
    }

    void push(Operand value) {
        stack.add(value);
    }

    Operand pop() {
        return stack.isEmpty() ? Operand.UNKNOWN : stack.remove(stack.size() - 1);
    }

    /** Removes the topmost values, and returns them in the order in which they were pushed. */
    List<Operand> pop(int count) {
        List<Operand> values = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            values.add(0, pop());
        }
        return values;
    }

    /** Returns a new frame for the instruction at which this path joins another one, if there is another one. */
    Frame merge(@Nullable Frame otherPath) {
        Frame other = otherPath == null ? this : otherPath;
        List<Operand> joined = new ArrayList<>();
        for (int i = Math.min(stack.size(), other.stack.size()); i > 0; i--) {
            joined.add(stack.get(stack.size() - i).merge(other.stack.get(other.stack.size() - i)));
        }
        return new Frame(joined, merge(variables, other.variables), merge(fields, other.fields));
    }

    private static <K> Map<K, Operand> merge(Map<K, Operand> first, Map<K, Operand> second) {
        Map<K, Operand> joined = new HashMap<>();
        first.forEach((key, value) -> joined.put(key, value.merge(second.getOrDefault(key, Operand.UNKNOWN))));
        return joined;
    }
}
