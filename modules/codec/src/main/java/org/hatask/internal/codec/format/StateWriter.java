package org.hatask.internal.codec.format;

import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;

/**
 * Writes one list of values as JSON for {@code StateFormat}; {@link StateReader} reads the output. JSON objects and
 * arrays, together called <em>structures</em>, are numbered in the order in which they start. A Java object that was
 * already written is replaced by a reference to its number. Member names that start with a dot are reserved for the
 * format; no Java field can have such a name. An instance is used by one thread.
 *
 * <p>A {@linkplain ValuePosition position} is a parameter, a result, a field or a container element, with its declared
 * type. A {@linkplain Shape shape} writes and reads the instances of one class. In names, "error" means any
 * {@code Throwable}.
 */
public class StateWriter {

    public static final String TYPE = ".type";
    public static final String VALUE = ".value";
    public static final String REFERENCE = ".ref";

    /** The work that reading one part of the output will cause. */
    public interface ReadCost {
        void charge(DecodingBudget budget) throws ValueCodecException;
    }

    /**
     * Thrown if the output exceeds the size limit. This is not a {@link ValueCodecException}, because no single field
     * is the cause.
     */
    public static final class OutputTooLongException extends IOException {}

    private final JsonGenerator json;
    private final RawArrays.Output rawArrays;
    private final BooleanSupplier isTooLong;
    private final ClassRules allowed;
    private final FieldRestrictions restrictions;
    private final Predicate<Object> isBean;
    private final ExceptionWritePlan plan;

    /** Replaces the parts of a leniently written value; otherwise null. */
    private final @Nullable UnaryOperator<Object> substitute;

    private final List<Throwable> errors = new ArrayList<>();
    private final List<ReadCost> readCosts = new ArrayList<>();
    private int structureCount;
    private final ObjectNumbers numbersByObject = new ObjectNumbers();
    private Map<String, Integer> typeNameIndexes = Map.of();

    /** Whether the current field is restricted, see {@link ClassRules}. */
    private boolean restricted;

    /** The number of exceptions that enclose the current value. */
    private int errorDepth;

    /** The numbers of the objects that are written to their end. A reference to another object closes a cycle. */
    private final BitSet finishedNumbers = new BitSet();

    private boolean isTrialReadRequested;

    public StateWriter(
            JsonGenerator json,
            RawArrays.Output rawArrays,
            BooleanSupplier isTooLong,
            ClassRules allowed,
            Predicate<Object> isBean,
            ExceptionWritePlan plan,
            @Nullable UnaryOperator<Object> substitute) {
        this.substitute = substitute;
        this.json = json;
        this.rawArrays = rawArrays;
        this.isTooLong = isTooLong;
        this.allowed = allowed;
        this.restrictions = new FieldRestrictions(allowed);
        this.isBean = isBean;
        this.plan = plan;
    }

    public JsonGenerator json() {
        return json;
    }

    public ExceptionWritePlan plan() {
        return plan;
    }

    /** Returns the exceptions that were written, in order. */
    public List<Throwable> errors() {
        return errors;
    }

    /** Returns whether the current value is inside an exception, or is written leniently. */
    public boolean mayOmitFields() {
        return errorDepth > 0 || substitute != null;
    }

    boolean omits(StateField field) {
        return mayOmitFields() && plan.omits(field);
    }

    public void require(ValuePosition position, Class<?> type) throws ValueCodecException {
        allowed.require(position, type, restricted);
    }

    /**
     * Throws for a Spring bean where fields may be omitted, so that the next attempt to write omits the field that holds
     * the bean.
     */
    public void rejectBean(@Nullable Object value) throws ValueCodecException {
        if (mayOmitFields() && value != null && isBean.test(value)) {
            throw new ValueCodecException("is a bean");
        }
    }

    public boolean isBean(Object value) {
        return isBean.test(value);
    }

    public void addReadCost(ReadCost cost) {
        readCosts.add(cost);
    }

    /** Records that only reading shows whether the current value arrives. An exception arrives in any case. */
    public void requestTrialRead() {
        isTrialReadRequested |= errorDepth == 0;
    }

    /**
     * Returns whether reading the output may fail, for example because it exceeds the decoding budget. This is an
     * estimate; only reading gives the exact result.
     */
    public boolean mayBeUnreadable(int length) {
        if (isTrialReadRequested || readCosts.isEmpty()) {
            return isTrialReadRequested;
        }
        // Half of the budget leaves a margin for the work that the estimate does not cover.
        DecodingBudget halfBudget = new DecodingBudget(allowed, length, 2);
        try {
            for (ReadCost cost : readCosts) {
                cost.charge(halfBudget);
            }
            return false;
        } catch (ValueCodecException | RuntimeException | StackOverflowError e) {
            return true;
        }
    }

    /** Writes the value of a field that <code>owner</code> declares. */
    public void writeField(Class<?> owner, ValuePosition position, @Nullable Object value) throws IOException {
        boolean before = restricted;
        restricted = restrictions.apply(owner, before);
        writeValue(position, value);
        restricted = before;
    }

    public void startArray() {
        structureCount++;
        json.writeStartArray();
    }

    public void startObject() {
        structureCount++;
        json.writeStartObject();
    }

    /**
     * Writes an array of values. The positions repeat: with two positions, they alternate as for the keys and values of
     * a map.
     */
    public void writeItems(@Nullable Object[] values, ValuePosition... positions) throws IOException {
        startArray();
        for (int i = 0; i < values.length; i++) {
            try {
                writeValue(positions[positions.length == 1 ? 0 : i % positions.length], values[i]);
            } catch (ValueCodecException e) {
                throw e.prependPath("[" + i / positions.length + "]");
            }
        }
        json.writeEndArray();
    }

    /**
     * Writes an argument or a result. If that value is itself a lazy object with an open session, it is loaded, because
     * the receiver is certain to use it.
     */
    public void writeTopLevel(ValuePosition position, @Nullable Object value) throws IOException {
        if (value != null && position.shape(value.getClass()) instanceof LazyShape lazy) {
            try {
                lazy.loadIfAttached(value);
            } catch (RuntimeException e) {
                throw AccessFailures.translate(e);
            }
        }
        writeValue(position, value);
    }

    public void writeValue(ValuePosition position, @Nullable Object original) throws IOException {
        if (original == null) {
            json.writeNull();
            return;
        }
        Object replacement = substitute == null ? original : substitute.apply(original);
        Object value = replacement == original || position.accepts(replacement.getClass()) ? replacement : original;
        if (isTooLong.getAsBoolean()) {
            throw new OutputTooLongException();
        }
        Shape shape = position.shape(value.getClass());
        if (shape.isJdkScalar() && shape == position.expectedShape() && !isRaw(value)) {
            shape.write(this, value);
        } else {
            writeChecked(position, shape, value);
        }
    }

    /** Writes a value that may need a type name, a reference or a check of its class. */
    private void writeChecked(ValuePosition position, Shape selected, Object value) throws IOException {
        Shape shape = selected;
        if (shape instanceof LazyShape lazy) {
            Object target = lazy.unwrap(value);
            if (target != value) {
                writeValue(position, target);
                return;
            }
            shape = lazy.shapeOf(value);
        } else if (substitute != null) {
            shape = replaceLibraryContainer(position, shape);
        }
        if (value instanceof Map || value instanceof Collection) {
            shape = StandIns.select(position, shape, value, allowed, mayOmitFields());
        }
        if (shape.hasIdentity() || shape.hasMembers()) {
            rejectBean(value);
        }
        int errorDepthIncrement = 0;
        if (value instanceof Throwable error) {
            errorDepthIncrement = 1;
            if (plan.messageMode(error) == ExceptionWritePlan.MessageMode.TEXT_ONLY) {
                shape = position.textOnlyShape(error.getClass());
            }
        }
        Shape expected = position.expectedShape();
        boolean isTypeImplied =
                (shape == expected && !shape.needsTypeName()) || (expected == null && shape.isNativeJson(value));
        if (!isTypeImplied || !shape.isAlwaysAllowed()) {
            require(position, shape.type());
        }
        // A new object is registered under the number of the structure that starts next.
        int number = structureCount;
        int earlierNumber = shape.hasIdentity() ? numbersByObject.putIfAbsent(value, number) : ObjectNumbers.ABSENT;
        if (earlierNumber != ObjectNumbers.ABSENT) {
            // Only an ordinary object is certain to exist before its parts.
            if (!finishedNumbers.get(earlierNumber) && (!shape.hasMembers() || value instanceof Record)) {
                requestTrialRead();
            }
            writeReference(earlierNumber, position, shape, isTypeImplied);
            return;
        }
        if (isTypeImplied && !shape.hasMembers() && !isRaw(value) && !PackedNumbers.isPacked(value)) {
            shape.write(this, value);
        } else {
            startObject();
            if (!isTypeImplied) {
                writeType(position, shape);
            }
            if (shape.hasMembers()) {
                errorDepth += errorDepthIncrement;
                shape.write(this, value);
                errorDepth -= errorDepthIncrement;
            } else if (isRaw(value)) {
                rawArrays.write(json, value);
            } else if (PackedNumbers.isPacked(value)) {
                PackedNumbers.write(json, value);
            } else {
                json.writeName(VALUE);
                shape.write(this, value);
            }
            json.writeEndObject();
        }
        if (shape.hasIdentity()) {
            finishedNumbers.set(number);
        }
    }

    /** The strings of an exception stay in the JSON, where a reader that lacks the exception's class looks for the message. */
    private boolean isRaw(Object value) {
        return !(errorDepth > 0 && value instanceof String) && rawArrays.accepts(value);
    }

    /** Returns the shape of a JDK container for a library's container, such as a JSON parser's map of claims. */
    private Shape replaceLibraryContainer(ValuePosition position, Shape shape) throws ValueCodecException {
        Class<?> standard = JdkClasses.standardClass(shape.type());
        return standard != null && allowed.belongsToLibrary(shape.type()) && position.accepts(standard)
                ? position.shape(standard)
                : shape;
    }

    private void writeReference(int number, ValuePosition position, Shape shape, boolean isTypeImplied) {
        startObject();
        json.writeNumberProperty(REFERENCE, number);
        if (!isTypeImplied) {
            writeType(position, shape);
        }
        json.writeEndObject();
    }

    /** Writes the type name in full the first time, and as an index afterwards. */
    private void writeType(ValuePosition position, Shape shape) {
        String name = position.nameOf(shape);
        typeNameIndexes = typeNameIndexes.isEmpty() ? new HashMap<>() : typeNameIndexes;
        Integer number = typeNameIndexes.putIfAbsent(name, typeNameIndexes.size());
        if (number == null) {
            json.writeStringProperty(TYPE, name);
        } else {
            json.writeNumberProperty(TYPE, number);
        }
    }
}
