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
 * Writes one message. Each JSON object and array has a number, by their order; an object that was written before is told by the
 * number of what it was written as. Names of members that begin with a dot are the format's own: no field can have them.
 */
final class StateWriter {

    static final String TYPE = ".type";
    static final String VALUE = ".value";
    static final String REFERENCE = ".ref";

    /** The work that reading one part of the output will cause. */
    interface Cost {
        void charge(Budget budget) throws NotPortableException;
    }

    /** The output has become too long. Not a {@link NotPortableException}, since no single field is the reason. */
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

    void require(Place place, Class<?> type) throws NotPortableException {
        allowed.require(place, type, restricted);
    }

    void refuseBean(@Nullable Object value) throws NotPortableException {
        if (isInError() && value != null && isBean.test(value)) {
            throw new NotPortableException("is a bean");
        }
    }

    void costs(Cost cost) {
        costs.add(cost);
    }

    /** Returns whether reading the output may exceed its budget. Only reading it gives the exact answer. */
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
    void field(Class<?> owner, Place place, Object value) throws IOException {
        boolean before = restricted;
        restricted = allowed.restrictsFieldsOf(owner, before);
        value(place, value);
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

    /** An array of values, which are at these places in turn. */
    void items(@Nullable Object[] values, Place... places) throws IOException {
        startArray();
        for (int i = 0; i < values.length; i++) {
            try {
                value(places[i % places.length], values[i]);
            } catch (NotPortableException e) {
                throw e.in("[" + i / places.length + "]");
            }
        }
        json.writeEndArray();
    }

    void value(Place place, @Nullable Object value) throws IOException {
        if (value == null) {
            json.writeNull();
            return;
        }
        if (isTooLong.getAsBoolean()) {
            throw new TooLong();
        }
        Shape shape = place.shape(value.getClass());
        if (shape instanceof StandIn standIn) {
            value(place, standIn.original(value));
            return;
        }
        if (shape.hasIdentity() || shape.hasMembers()) {
            refuseBean(value);
        }
        int isError = 0;
        if (value instanceof Throwable error) {
            isError = 1;
            if (plan.message(error) == ErrorPlan.Message.TEXT_ONLY) {
                shape = place.textOnly(error.getClass());
            }
        }
        Shape expected = place.expected();
        boolean told = shape == expected || expected == null && shape.isNatural(value);
        if (!told || !shape.isAlwaysAllowed()) {
            require(place, shape.type());
        }
        if (shape.hasIdentity() && isWritten(value)) {
            reference(value, shape, told);
        } else if (shape.hasMembers()) {
            startObject();
            if (!told) {
                type(shape);
            }
            errorDepth += isError;
            shape.write(this, value);
            errorDepth -= isError;
            json.writeEndObject();
        } else if (told) {
            shape.write(this, value);
        } else {
            startObject();
            type(shape);
            json.writeFieldName(VALUE);
            shape.write(this, value);
            json.writeEndObject();
        }
    }

    /** Whether it was written before; else it is from now on, as what is begun next. */
    private boolean isWritten(Object value) {
        Map<Object, Integer> known = written;
        if (known == null) {
            known = new IdentityHashMap<>();
            written = known;
        }
        return known.putIfAbsent(value, structures) != null;
    }

    @SuppressWarnings("NullAway") // Asked only for what is written.
    private void reference(Object value, Shape shape, boolean told) throws IOException {
        int number = written.get(value);
        startObject();
        json.writeNumberField(REFERENCE, number);
        if (!told) {
            type(shape);
        }
        json.writeEndObject();
    }

    /** In full the first time, then by its number. */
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
