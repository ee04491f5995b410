package org.hatask.internal.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Writes one serialized message. JSON objects and arrays are numbered in the order in which they start. An object that
 * was already written is replaced by a reference to its number. Member names that start with a dot are reserved for the
 * format; no Java field can have such a name. An instance is used by one thread.
 */
final class StateWriter {

    static final String TYPE = ".type";
    static final String VALUE = ".value";
    static final String REFERENCE = ".ref";

    /** The work that reading one part of the output will cause. */
    interface Cost {
        void charge(Budget budget) throws NotPortableException;
    }

    /**
     * Thrown if the output exceeds the size limit. This is not a {@link NotPortableException}, because no single field
     * is the cause.
     */
    static final class TooLong extends IOException {}

    private final JsonGenerator json;
    private final BooleanSupplier isTooLong;
    private final AllowedClasses allowed;
    private final Predicate<Object> isBean;
    private final ErrorPlan plan;
    private final List<Throwable> errors = new ArrayList<>();
    private final List<Cost> costs = new ArrayList<>();
    private int structures;
    private @Nullable Map<Object, Integer> written;
    private @Nullable Map<String, Integer> names;

    /** Whether the current field is restricted, see {@link AllowedClasses}. */
    private boolean restricted;

    /** The number of exceptions that enclose the current value. */
    private int errorDepth;

    StateWriter(
            JsonGenerator json,
            BooleanSupplier isTooLong,
            AllowedClasses allowed,
            Predicate<Object> isBean,
            ErrorPlan plan) {
        this.json = json;
        this.isTooLong = isTooLong;
        this.allowed = allowed;
        this.isBean = isBean;
        this.plan = plan;
    }

    JsonGenerator json() {
        return json;
    }

    ErrorPlan plan() {
        return plan;
    }

    /** Returns the exceptions that were written, in order. */
    List<Throwable> errors() {
        return errors;
    }

    boolean isInError() {
        return errorDepth > 0;
    }

    boolean omits(StateField field) {
        return isInError() && plan.omits(field);
    }

    void require(Place position, Class<?> type) throws NotPortableException {
        allowed.require(position, type, restricted);
    }

    void refuseBean(@Nullable Object value) throws NotPortableException {
        if (isInError() && value != null && isBean.test(value)) {
            throw new NotPortableException("is a bean");
        }
    }

    void costs(Cost cost) {
        costs.add(cost);
    }

    /**
     * Returns whether reading the output may exceed the decoding budget. This is an estimate; only reading gives the
     * exact result.
     */
    boolean mayBeTooExpensive(int length) {
        Budget half = new Budget(allowed, length, 2);
        try {
            for (Cost cost : costs) {
                cost.charge(half);
            }
            return false;
        } catch (NotPortableException | RuntimeException | StackOverflowError e) {
            return true;
        }
    }

    /** Writes the value of a field that <code>owner</code> declares. */
    void field(Class<?> owner, Place position, Object value) throws IOException {
        boolean before = restricted;
        restricted = allowed.restrictsFieldsOf(owner, before);
        value(position, value);
        restricted = before;
    }

    void startArray() throws IOException {
        structures++;
        json.writeStartArray();
    }

    private void startObject() throws IOException {
        structures++;
        json.writeStartObject();
    }

    /** Writes an array of values. The positions apply to the values in rotation. */
    void items(@Nullable Object[] values, Place... positions) throws IOException {
        startArray();
        for (int i = 0; i < values.length; i++) {
            try {
                value(positions[i % positions.length], values[i]);
            } catch (NotPortableException e) {
                throw e.in("[" + i / positions.length + "]");
            }
        }
        json.writeEndArray();
    }

    void value(Place position, @Nullable Object value) throws IOException {
        if (value == null) {
            json.writeNull();
            return;
        }
        if (isTooLong.getAsBoolean()) {
            throw new TooLong();
        }
        Shape shape = position.shape(value.getClass());
        if (shape instanceof StandIn proxyShape) {
            value(position, proxyShape.original(value));
            return;
        }
        if (shape.hasIdentity() || shape.hasMembers()) {
            refuseBean(value);
        }
        int isError = 0;
        if (value instanceof Throwable error) {
            isError = 1;
            if (plan.message(error) == ErrorPlan.Message.TEXT_ONLY) {
                shape = position.textOnly(error.getClass());
            }
        }
        Shape expected = position.expected();
        boolean isTypeImplied = shape == expected || expected == null && shape.isNatural(value);
        if (!isTypeImplied || !shape.isAlwaysAllowed()) {
            require(position, shape.type());
        }
        if (shape.hasIdentity() && isWritten(value)) {
            reference(value, shape, isTypeImplied);
        } else if (shape.hasMembers()) {
            startObject();
            if (!isTypeImplied) {
                type(shape);
            }
            errorDepth += isError;
            shape.write(this, value);
            errorDepth -= isError;
            json.writeEndObject();
        } else if (isTypeImplied) {
            shape.write(this, value);
        } else {
            startObject();
            type(shape);
            json.writeFieldName(VALUE);
            shape.write(this, value);
            json.writeEndObject();
        }
    }

    /**
     * Returns whether the object was already written. If not, registers the object under the number of the next
     * structure.
     */
    private boolean isWritten(Object value) {
        Map<Object, Integer> known = written;
        if (known == null) {
            known = new IdentityHashMap<>();
            written = known;
        }
        return known.putIfAbsent(value, structures) != null;
    }

    @SuppressWarnings("NullAway") // Called only for an object that was already written.
    private void reference(Object value, Shape shape, boolean isTypeImplied) throws IOException {
        int number = written.get(value);
        startObject();
        json.writeNumberField(REFERENCE, number);
        if (!isTypeImplied) {
            type(shape);
        }
        json.writeEndObject();
    }

    /** Writes the type name in full the first time, and as an index afterwards. */
    private void type(Shape shape) throws IOException {
        Map<String, Integer> known = names;
        if (known == null) {
            known = new HashMap<>();
            names = known;
        }
        Integer number = known.putIfAbsent(shape.name(), known.size());
        if (number == null) {
            json.writeStringField(TYPE, shape.name());
        } else {
            json.writeNumberField(TYPE, number);
        }
    }
}
