package org.hatask.internal.codec.jdk;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.AbstractMap.SimpleEntry;
import java.util.AbstractMap.SimpleImmutableEntry;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Currency;
import java.util.Date;
import java.util.DoubleSummaryStatistics;
import java.util.GregorianCalendar;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TimeZone;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.hatask.internal.codec.format.DeclaredType;
import org.hatask.internal.codec.format.Shapes;
import org.hatask.internal.codec.format.StateReader;
import org.hatask.internal.codec.format.ValueCodecException;
import org.hatask.internal.codec.format.ValuePosition;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.util.Assert;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.io.NumberInput;

/**
 * Registers the supported JDK values other than collections, and Spring's resource in memory. Their fields are not accessible by reflection, so each
 * entry defines how to write and recreate a value. A <em>scalar</em> is one JSON string, number or boolean. A
 * <em>composite</em> is a JSON array of parts, and a <em>holder</em> is a composite with one part. To add a type, add a
 * line to the static initializer.
 */
@SuppressWarnings("JdkObsolete") // Applications may use StringBuffer.
public final class JdkValues {

    /** The maximum digits of a number. The cost of parsing grows faster than the number of digits. */
    public static final int MAX_DIGITS = 1000;

    /** The maximum exponent of a decimal number. Rounding or adding expands the number to that many digits. */
    private static final int MAX_EXPONENT = 10_000;

    /** The maximum length of a regular expression. The cost of compiling is quadratic. */
    private static final int MAX_PATTERN_LENGTH = 5_000;

    /** The composite types that are immutable. */
    private static final Set<Class<?>> IMMUTABLE_COMPOSITES = Set.of(
            OptionalInt.class,
            OptionalLong.class,
            OptionalDouble.class,
            Pattern.class,
            InetAddress.class,
            InetSocketAddress.class);

    /**
     * Also parses years after 9999, which {@code YearMonth.toString} writes without the sign that the default parser
     * requires.
     */
    private static final DateTimeFormatter YEAR_AND_MONTH = DateTimeFormatter.ofPattern("u-MM");

    private static final List<JdkType> ALL = new ArrayList<>();

    static {
        scalar(String.class, JsonGenerator::writeString, JdkValues::text);
        scalar(Boolean.class, JsonGenerator::writeBoolean, JsonParser::getBooleanValue);
        text(Character.class, JdkValues::character);
        scalar(Byte.class, JdkValues::writeSmall, json -> (byte) integer(json, Byte.MIN_VALUE, Byte.MAX_VALUE));
        scalar(Short.class, JdkValues::writeSmall, json -> (short) integer(json, Short.MIN_VALUE, Short.MAX_VALUE));
        scalar(Integer.class, JsonGenerator::writeNumber, json ->
                (int) integer(json, Integer.MIN_VALUE, Integer.MAX_VALUE));
        scalar(Long.class, JsonGenerator::writeNumber, json -> integer(json, Long.MIN_VALUE, Long.MAX_VALUE));
        scalar(
                Float.class,
                JsonGenerator::writeNumber,
                json -> unrounded(json.getString(), text -> NumberInput.parseFloat(text, /* useFastParser= */ true)));
        scalar(
                Double.class,
                JsonGenerator::writeNumber,
                json -> json.hasToken(JsonToken.VALUE_NUMBER_FLOAT)
                        ? Double.valueOf(json.getDoubleValue())
                        : unrounded(json.getString(), Double::valueOf));
        bigNumber(BigInteger.class, BigInteger::new);
        bigNumber(BigDecimal.class, BigDecimal::new);

        text(Instant.class, Instant::parse);
        text(Duration.class, Duration::parse);
        text(Period.class, Period::parse);
        text(LocalDate.class, LocalDate::parse);
        text(LocalTime.class, LocalTime::parse);
        text(LocalDateTime.class, LocalDateTime::parse);
        text(OffsetDateTime.class, OffsetDateTime::parse);
        text(OffsetTime.class, OffsetTime::parse);
        text(ZonedDateTime.class, ZonedDateTime::parse);
        text(YearMonth.class, month -> YearMonth.parse(month, YEAR_AND_MONTH));
        text(MonthDay.class, MonthDay::parse);
        text(Year.class, year -> Year.of(Integer.parseInt(year)));
        text(ZoneOffset.class, ZoneOffset::of);
        text(ZoneId.class, ZoneId::getId, ZoneId::of);

        text(UUID.class, UUID::fromString);
        checkedText(URI.class, URI::toString, URI::create, "pass it as a string");
        checkedText(
                Locale.class,
                Locale::toLanguageTag,
                JdkValues::locale,
                "create it from a language tag, as in Locale.forLanguageTag(\"pt-BR\")");
        text(Currency.class, Currency::getInstance);
        text(File.class, File::new);
        checkedText(Path.class, Path::toString, Path::of, "pass a path of the default file system, or its URI");
        text(Charset.class, Charset::name, Charset::forName);

        composite(Object.class, value -> new Object[0], parts -> new Object(), types());
        composite(
                Optional.class,
                value -> value.isPresent() ? new Object[] {value.get()} : new Object[0],
                parts -> parts.length == 0 ? Optional.empty() : Optional.of(onlyPart(parts)),
                typeArgumentOf(Optional.class));
        composite(
                OptionalInt.class,
                value -> value.isPresent() ? new Object[] {value.getAsInt()} : new Object[0],
                parts -> parts.length == 0 ? OptionalInt.empty() : OptionalInt.of(onlyPart(parts)),
                types(int.class));
        composite(
                OptionalLong.class,
                value -> value.isPresent() ? new Object[] {value.getAsLong()} : new Object[0],
                parts -> parts.length == 0 ? OptionalLong.empty() : OptionalLong.of(onlyPart(parts)),
                types(long.class));
        composite(
                OptionalDouble.class,
                value -> value.isPresent() ? new Object[] {value.getAsDouble()} : new Object[0],
                parts -> parts.length == 0 ? OptionalDouble.empty() : OptionalDouble.of(onlyPart(parts)),
                types(double.class));
        ALL.add(new JdkType(AtomicReference.class.getName(), AtomicReference.class, false, AtomicReferenceShape::new));
        holder(AtomicBoolean.class, AtomicBoolean::get, AtomicBoolean::new, types(boolean.class));
        holder(AtomicInteger.class, AtomicInteger::get, AtomicInteger::new, types(int.class));
        holder(AtomicLong.class, AtomicLong::get, AtomicLong::new, types(long.class));
        holder(LongAdder.class, LongAdder::sum, JdkValues::adder, types(long.class));
        holder(
                StringBuilder.class,
                StringBuilder::toString,
                (String text) -> new StringBuilder(text),
                types(String.class));
        holder(
                StringBuffer.class,
                StringBuffer::toString,
                (String text) -> new StringBuffer(text),
                types(String.class));
        ALL.add(new JdkType(
                BitSet.class.getName(),
                BitSet.class,
                false,
                (shapes, declared) -> new CompositeShape<BitSet>(
                        BitSet.class.getName(),
                        BitSet.class,
                        bits -> new Object[] {bits.toByteArray()},
                        parts -> BitSet.valueOf(JdkValues.<byte[]>get(parts, 0)),
                        (budget, parts) -> budget.charge(JdkValues.<byte[]>get(parts, 0).length),
                        shapes.position(byte[].class))));
        composite(
                Pattern.class,
                value -> new Object[] {requireCheapPattern(value.pattern(), value.flags()), initialFlags(value)},
                parts -> Pattern.compile(requireCheapPattern(get(parts, 0), get(parts, 1)), get(parts, 1)),
                types(String.class, int.class));

        composite(
                IntSummaryStatistics.class,
                value -> new Object[] {value.getCount(), value.getMin(), value.getMax(), value.getSum()},
                parts -> new IntSummaryStatistics(get(parts, 0), get(parts, 1), get(parts, 2), get(parts, 3)),
                types(long.class, int.class, int.class, long.class));
        composite(
                LongSummaryStatistics.class,
                value -> new Object[] {value.getCount(), value.getMin(), value.getMax(), value.getSum()},
                parts -> new LongSummaryStatistics(get(parts, 0), get(parts, 1), get(parts, 2), get(parts, 3)),
                types(long.class));
        composite(
                DoubleSummaryStatistics.class,
                JdkValues::partsOf,
                parts -> new DoubleSummaryStatistics(get(parts, 0), get(parts, 1), get(parts, 2), get(parts, 3)),
                types(long.class, double.class, double.class, double.class));

        holder(Date.class, Date::getTime, Date::new, types(long.class));
        ALL.add(SqlDates.type(java.sql.Date.class, java.sql.Date::new));
        ALL.add(SqlDates.type(java.sql.Time.class, java.sql.Time::new));
        composite(
                Timestamp.class,
                value -> new Object[] {value.getTime(), value.getNanos()},
                parts -> timestamp(get(parts, 0), get(parts, 1)),
                types(long.class, int.class));
        composite(
                GregorianCalendar.class,
                value -> new Object[] {
                    value.getTimeInMillis(),
                    value.getTimeZone(),
                    value.getGregorianChange(),
                    value.getFirstDayOfWeek(),
                    value.getMinimalDaysInFirstWeek(),
                    value.isLenient()
                },
                JdkValues::calendar,
                types(long.class, TimeZone.class, Date.class, int.class, int.class, boolean.class));
        composite(
                TimeZone.class,
                JdkValues::idOf,
                parts -> TimeZone.getTimeZone(JdkValues.<String>get(parts, 0)),
                types(String.class));
        composite(
                InetAddress.class,
                JdkValues::partsOf,
                parts -> InetAddress.getByAddress((String) parts[0], get(parts, 1)),
                types(String.class, byte[].class));
        composite(
                InetSocketAddress.class,
                value -> new Object[] {value.getAddress(), value.getHostString(), value.getPort()},
                parts -> parts[0] == null
                        ? InetSocketAddress.createUnresolved(get(parts, 1), get(parts, 2))
                        : new InetSocketAddress((InetAddress) parts[0], get(parts, 2)),
                types(InetAddress.class, String.class, int.class));

        composite(
                ByteArrayResource.class,
                value -> new Object[] {value.getByteArray(), value.getFilename()},
                parts -> NamedBytes.of(get(parts, 0), (String) parts[1]),
                types(byte[].class, String.class));

        entry(SimpleEntry.class.getName(), SimpleEntry.class, SimpleEntry::new);
        entry(SimpleImmutableEntry.class.getName(), SimpleImmutableEntry.class, SimpleImmutableEntry::new);
        entry("java.util.Map.entry", Map.entry(0, 0).getClass(), Map::entry);

        ALL.add(new JdkType(Class.class.getName(), Class.class, false, (shapes, declared) -> new ClassShape(shapes)));

        singleton("java.util.Comparator.naturalOrder", Comparator.naturalOrder());
        singleton("java.util.Comparator.reverseOrder", Comparator.reverseOrder());
        singleton("java.lang.String.CASE_INSENSITIVE_ORDER", String.CASE_INSENSITIVE_ORDER);
    }

    private JdkValues() {}

    static List<JdkType> all() {
        return ALL;
    }

    // Scalars

    private static <T> void scalar(
            Class<T> type, ScalarShape.ScalarWriter<T> writer, ScalarShape.ScalarReader<T> reader) {
        ScalarShape<T> shape = new ScalarShape<>(type.getName(), type, writer, reader);
        ALL.add(new JdkType(type.getName(), type, true, (shapes, declared) -> shape));
    }

    private static <T> void text(Class<T> type, Function<T, String> writer, Function<String, T> reader) {
        scalar(type, (json, value) -> json.writeString(writer.apply(value)), json -> reader.apply(text(json)));
    }

    private static <T> void text(Class<T> type, Function<String, T> reader) {
        text(type, Object::toString, reader);
    }

    /** Registers a type of which some values cannot be recreated from their text. These values are refused. */
    private static <T> void checkedText(
            Class<T> type, Function<T, String> writer, Function<String, T> reader, String remedy) {
        scalar(
                type,
                (json, value) -> {
                    String text = writer.apply(value);
                    if (!isParsedAs(value, text, reader)) {
                        throw new ValueCodecException(
                                "is a " + type.getSimpleName() + " that would arrive as another value; " + remedy);
                    }
                    json.writeString(text);
                },
                json -> reader.apply(text(json)));
    }

    private static <T> boolean isParsedAs(T value, String text, Function<String, T> reader) {
        try {
            return reader.apply(text).equals(value);
        } catch (IllegalArgumentException _) {
            return false;
        }
    }

    private static <T> void singleton(String name, T instance) {
        ScalarShape<T> shape = new ScalarShape<>(
                name, instance.getClass(), (json, value) -> json.writeBoolean(true), json -> instance);
        ALL.add(new JdkType(name, instance.getClass(), true, (shapes, declared) -> shape));
    }

    private static String text(JsonParser json) {
        Assert.isTrue(json.hasToken(JsonToken.VALUE_STRING), "not a string");
        return json.getString();
    }

    private static Locale locale(String tag) {
        Assert.isTrue(tag.length() <= ScalarShape.MAX_LENGTH, "language tag too long");
        return Locale.forLanguageTag(tag);
    }

    private static char character(String text) {
        Assert.isTrue(text.length() == 1, "not a single character");
        return text.charAt(0);
    }

    private static void writeSmall(JsonGenerator json, Number value) {
        json.writeNumber(value.intValue());
    }

    private static long integer(JsonParser json, long min, long max) {
        Assert.isTrue(json.hasToken(JsonToken.VALUE_NUMBER_INT), "not an integer");
        long number = json.getLongValue();
        Assert.isTrue(min <= number && number <= max, "not in the allowed range");
        return number;
    }

    /** Parses a floating-point number, which another version may have declared with a more precise type. */
    private static <T extends Number> T unrounded(String text, Function<String, T> parser) {
        T number = parser.apply(text);
        if (number.toString().equals(text)) {
            return number;
        }
        BigDecimal stored = parseBig(text, BigDecimal::new).stripTrailingZeros();
        if (stored.subtract(new BigDecimal(number.doubleValue())).abs().compareTo(stored.ulp()) >= 0) {
            throw new IllegalArgumentException("digits would be lost");
        }
        return number;
    }

    private static <T extends Number> void bigNumber(Class<T> type, Function<String, T> reader) {
        scalar(
                type,
                (json, value) -> {
                    String digits = value.toString();
                    if (digits.length() > MAX_DIGITS) {
                        throw new ValueCodecException("is a number of more than " + MAX_DIGITS + " digits");
                    }
                    if (hasHugeExponent(value)) {
                        throw new ValueCodecException(
                                "is a number with an exponent beyond " + MAX_EXPONENT + "; pass it as a string");
                    }
                    json.writeString(digits);
                },
                json -> parseBig(text(json), reader));
    }

    private static <T extends Number> T parseBig(String digits, Function<String, T> parser) {
        Assert.isTrue(digits.length() <= MAX_DIGITS, "too many digits");
        T number = parser.apply(digits);
        Assert.isTrue(!hasHugeExponent(number), "exponent too large");
        return number;
    }

    static boolean hasHugeExponent(Number number) {
        return number instanceof BigDecimal decimal && Math.abs((long) decimal.scale()) > MAX_EXPONENT;
    }

    /** Returns the pattern if compiling it is cheap enough. Canonical equivalence makes compiling exponential. */
    private static String requireCheapPattern(String pattern, int flags) throws ValueCodecException {
        if (pattern.length() > MAX_PATTERN_LENGTH || (flags & Pattern.CANON_EQ) != 0) {
            throw new ValueCodecException("is a Pattern with CANON_EQ or more than " + MAX_PATTERN_LENGTH
                    + " characters; pass it as a string");
        }
        return pattern;
    }

    /**
     * Returns the flags with which the pattern was compiled. {@code flags()} also includes an inline flag such as
     * {@code (?i)}, which applies only from its position. Only the documented serialized form has the initial flags.
     */
    private static int initialFlags(Pattern pattern) throws ValueCodecException {
        if (!pattern.pattern().contains("?")) {
            return pattern.flags();
        }
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
            // Each reference to an object that the stream has already written takes one byte and an int.
            out.writeObject(pattern.pattern());
            out.writeObject(pattern);
        } catch (IOException e) {
            throw new ValueCodecException("is a Pattern whose flags cannot be read; pass it as a string", e);
        }
        // The stream ends with the two fields of the pattern: the flags, and the reference to the text.
        return ByteBuffer.wrap(bytes.toByteArray()).getInt(bytes.size() - Integer.BYTES - (1 + Integer.BYTES));
    }

    // Composite values

    /** Returns the positions of the parts, given the declared type of the composite value. */
    private interface PartPositions extends BiFunction<Shapes, DeclaredType, ValuePosition[]> {}

    private static PartPositions types(Class<?>... types) {
        return (shapes, declared) -> Arrays.stream(types).map(shapes::position).toArray(ValuePosition[]::new);
    }

    private static PartPositions typeArgumentOf(Class<?> generic) {
        return (shapes, declared) -> new ValuePosition[] {shapes.position(declared.argumentOf(generic, 0))};
    }

    private static <T> void composite(
            Class<T> type,
            CompositeShape.PartExtractor<T> extractor,
            StateReader.Assembler factory,
            PartPositions positions) {
        ALL.add(new JdkType(
                type.getName(),
                type,
                IMMUTABLE_COMPOSITES.contains(type),
                (shapes, declared) -> new CompositeShape<>(
                        type.getName(), type, extractor, factory, positions.apply(shapes, declared))));
    }

    private static <T, P> void holder(
            Class<T> type, Function<T, P> getter, Function<P, T> factory, PartPositions position) {
        composite(
                type,
                value -> new @Nullable Object[] {getter.apply(value)},
                parts -> factory.apply(onlyPart(parts)),
                position);
    }

    private static void entry(
            String name, Class<?> key, BiFunction<@Nullable Object, @Nullable Object, Object> factory) {
        ALL.add(new JdkType(
                name,
                key,
                false,
                (shapes, declared) -> new CompositeShape<Map.Entry<?, ?>>(
                        name,
                        key,
                        entry -> new @Nullable Object[] {entry.getKey(), entry.getValue()},
                        parts -> factory.apply(parts[0], parts[1]),
                        shapes.position(declared.argumentOf(Map.Entry.class, 0)),
                        shapes.position(declared.argumentOf(Map.Entry.class, 1)))));
    }

    @SuppressWarnings("TypeParameterUnusedInFormals") // The reader has checked the type of the part.
    private static <P> P onlyPart(@Nullable Object[] parts) {
        Assert.isTrue(parts.length <= 1, "parts would be lost");
        return get(parts, 0);
    }

    /** Returns a part that must not be null. */
    // The reader has checked the part against the type of its position.
    @SuppressWarnings({"unchecked", "TypeParameterUnusedInFormals"})
    public static <P> P get(@Nullable Object[] parts, int index) {
        return (P) Objects.requireNonNull(parts[index]);
    }

    private static LongAdder adder(long sum) {
        LongAdder adder = new LongAdder();
        adder.add(sum);
        return adder;
    }

    private static Timestamp timestamp(long millis, int nanos) {
        Timestamp timestamp = new Timestamp(millis);
        timestamp.setNanos(nanos);
        return timestamp;
    }

    /** Returns the id of a time zone. Another node can recreate only a zone that has the standard rules for its id. */
    private static Object[] idOf(TimeZone zone) throws ValueCodecException {
        if (!TimeZone.getTimeZone(zone.getID()).equals(zone)) {
            throw new ValueCodecException(
                    "is a time zone with custom rules or a custom id; pass one from TimeZone.getTimeZone");
        }
        return new Object[] {zone.getID()};
    }

    private static GregorianCalendar calendar(@Nullable Object[] parts) {
        GregorianCalendar calendar = new GregorianCalendar(JdkValues.<TimeZone>get(parts, 1));
        calendar.setGregorianChange(get(parts, 2));
        calendar.setFirstDayOfWeek(get(parts, 3));
        calendar.setMinimalDaysInFirstWeek(get(parts, 4));
        calendar.setLenient(get(parts, 5));
        calendar.setTimeInMillis(get(parts, 0));
        return calendar;
    }

    private static Object[] partsOf(DoubleSummaryStatistics value) throws ValueCodecException {
        // The constructor rejects these parts.
        if (Double.isNaN(value.getSum()) && !Double.isNaN(value.getMin())) {
            throw new ValueCodecException("is a DoubleSummaryStatistics of opposite infinities; pass its numbers");
        }
        return new Object[] {value.getCount(), value.getMin(), value.getMax(), value.getSum()};
    }

    /** Returns the host name, if the address already has one, and the bytes. Makes no DNS lookup. */
    private static @Nullable Object[] partsOf(InetAddress address) throws ValueCodecException {
        String text = address.toString();
        String host = text.startsWith("/") ? null : text.substring(0, text.indexOf('/'));
        try {
            if (InetAddress.getByAddress(host, address.getAddress()).toString().equals(text)) {
                return new @Nullable Object[] {host, address.getAddress()};
            }
        } catch (UnknownHostException e) {
            throw new IllegalStateException("An address always has a valid length", e);
        }
        throw new ValueCodecException(
                "is an InetAddress that would arrive as another value, such as one with a scope; pass it as a string");
    }
}
