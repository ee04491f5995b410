package org.hatask.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.io.File;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Timestamp;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.Month;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.AbstractList;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Calendar;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Currency;
import java.util.Date;
import java.util.DoubleSummaryStatistics;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.GregorianCalendar;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Properties;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TimeZone;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpMethod;
import org.springframework.http.HttpStatus;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.MediaType;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.core.userdetails.UserDetails;
import org.springframework.util.LinkedMultiValueMap;
import org.springframework.util.MultiValueMap;
import org.springframework.util.unit.DataSize;

/** Sample values that must be copied without loss, on whichever node a task runs. To cover another type, add a line. */
public final class SampleValues {

    private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");

    private SampleValues() {}

    /** Returns new instances of all samples. */
    public static List<Object> all() {
        return Stream.of(jdk(), times(), containers(), views(), domain(), web(), graphs())
                .flatMap(Collection::stream)
                .toList();
    }

    /** Asserts that two values have the same class and state, at every depth. */
    public static void assertSame(Object actual, Object expected, String description) {
        if (Modifier.isPublic(expected.getClass().getModifiers())) {
            assertThat(actual).as(description).hasSameClassAs(expected);
        }
        // The top-level value would otherwise be compared only by its own rules.
        assertThat(new Object[] {actual})
                .as(description)
                .usingRecursiveComparison()
                .withStrictTypeChecking()
                .withComparatorForType(Comparator.naturalOrder(), Double.class)
                .withComparatorForType(Comparator.naturalOrder(), Float.class)
                // These types do not implement equals by value.
                .withComparatorForType(Comparator.comparing(Object::toString), StringBuilder.class)
                .withComparatorForType(Comparator.comparing(Object::toString), Pattern.class)
                .withComparatorForType(Comparator.comparing(Object::toString), AtomicInteger.class)
                .withComparatorForType(Comparator.comparing(Object::toString), AtomicLong.class)
                .withComparatorForType(Comparator.comparing(Object::toString), AtomicBoolean.class)
                .withComparatorForType(Comparator.comparing(Object::toString), LongAdder.class)
                .withComparatorForType(Comparator.comparing(Object::toString), IntSummaryStatistics.class)
                .withComparatorForType(Comparator.comparing(Object::toString), LongSummaryStatistics.class)
                .withComparatorForType(Comparator.comparing(Object::toString), DoubleSummaryStatistics.class)
                .isEqualTo(new Object[] {expected});
        if (Stream.of(List.class, LinkedHashSet.class, SortedSet.class, LinkedHashMap.class, SortedMap.class)
                .anyMatch(ordered -> ordered.isInstance(expected))) {
            assertThat(actual).hasToString(expected.toString());
        }
    }

    private static List<Object> jdk() {
        return List.of(
                "text \"quoted\" \n \u0000 € \uD83D\uDE00",
                "half a character: \uD83D",
                true,
                'x',
                '\uD83D',
                (byte) -1,
                (short) 7,
                42,
                42L,
                Long.MIN_VALUE,
                0.1f,
                Float.MIN_VALUE,
                0.1,
                -0.0,
                1e300,
                Double.NaN,
                Double.NEGATIVE_INFINITY,
                Float.POSITIVE_INFINITY,
                new BigInteger("123456789012345678901234567890"),
                new BigDecimal("42.50"),
                new BigDecimal("1E+3"),
                new UUID(1, 2),
                URI.create("https://example.org/a?b=c#d"),
                Locale.GERMANY,
                Locale.forLanguageTag("zh-Hans-CN"),
                Locale.ROOT,
                Currency.getInstance("EUR"),
                StandardCharsets.UTF_8,
                new File("/tmp/a"),
                Path.of("a", "b"),
                InetAddress.getLoopbackAddress(),
                InetSocketAddress.createUnresolved("example.org", 443),
                TimeUnit.DAYS,
                new byte[] {1, -1, 0},
                new int[] {1, 2},
                new long[] {1, Long.MAX_VALUE},
                new double[] {0.1, Double.NaN},
                new float[] {0.1f},
                new char[] {'a'},
                new short[] {1},
                new boolean[] {true, false},
                new int[][] {{1}, {}, null},
                new String[] {"a", null},
                new Object[] {1, 2L, "x", null, new Object[] {0.5f}},
                BitSet.valueOf(new long[] {5}),
                new StringBuilder("abc"),
                new AtomicInteger(3),
                new AtomicReference<>(4L),
                new AtomicLong(Long.MIN_VALUE),
                new AtomicBoolean(true),
                sumOf(1, 2),
                IntStream.of(1, 5).summaryStatistics(),
                LongStream.empty().summaryStatistics(),
                DoubleStream.of(0.1, 0.2).summaryStatistics(),
                new BigDecimal("0.000"),
                new BigDecimal("1E-400"),
                Point.class,
                String[].class,
                int.class,
                RoundingMode.HALF_EVEN,
                ChronoUnit.DAYS,
                new String[][] {{"a"}, {null}, null},
                new List<?>[] {new ArrayList<>(List.of(1)), null},
                new Character[] {'a', null},
                new Shape[] {new Circle(1), new Square(2)},
                Optional.of(Optional.of(new Point(1, 2))),
                Pattern.compile("a+", Pattern.CASE_INSENSITIVE),
                Optional.of(5L),
                Optional.empty(),
                OptionalInt.of(1),
                OptionalLong.empty(),
                OptionalDouble.of(0.5));
    }

    private static List<Object> times() {
        return List.of(
                Instant.parse("2026-02-03T04:05:06.123456789Z"),
                Instant.MAX,
                Duration.ofSeconds(-1, 5),
                Period.of(1, -2, 3),
                LocalDate.of(12345, 1, 2),
                LocalTime.MIDNIGHT,
                LocalDateTime.of(2026, 1, 2, 3, 4),
                OffsetDateTime.of(2026, 1, 2, 3, 4, 5, 6, ZoneOffset.ofHours(5)),
                OffsetTime.of(3, 4, 5, 6, ZoneOffset.ofHoursMinutes(-3, -30)),
                ZonedDateTime.of(2026, 1, 15, 8, 0, 0, 0, BERLIN),
                ZonedDateTime.of(2026, 10, 25, 2, 30, 0, 0, BERLIN).withLaterOffsetAtOverlap(),
                ZonedDateTime.of(2026, 1, 15, 8, 0, 0, 0, ZoneOffset.UTC),
                ZonedDateTime.of(2026, 1, 15, 8, 0, 0, 0, ZoneId.of("UTC")),
                Instant.MIN,
                Duration.ofSeconds(Long.MIN_VALUE),
                LocalDate.MIN,
                LocalDateTime.MAX,
                OffsetDateTime.MIN,
                ZonedDateTime.of(2026, 1, 15, 8, 0, 0, 0, ZoneId.of("GMT+1")),
                Year.of(12345),
                Year.of(-5),
                YearMonth.of(2026, 2),
                YearMonth.of(12345, 12),
                YearMonth.of(-5, 1),
                MonthDay.of(2, 29),
                Month.MARCH,
                DayOfWeek.SUNDAY,
                BERLIN,
                ZoneOffset.ofHours(1),
                TimeZone.getTimeZone("Europe/Berlin"),
                new Date(5),
                Timestamp.from(Instant.parse("2026-02-03T04:05:06.123456789Z")),
                new java.sql.Date(5),
                GregorianCalendar.from(ZonedDateTime.of(2026, 1, 15, 8, 0, 0, 0, BERLIN)),
                strict(new GregorianCalendar(2026, Calendar.MAY, 1)));
    }

    private static Calendar strict(Calendar calendar) {
        calendar.setLenient(false);
        calendar.getTime();
        return calendar;
    }

    private static LongAdder sumOf(long... numbers) {
        LongAdder adder = new LongAdder();
        Arrays.stream(numbers).forEach(adder::add);
        return adder;
    }

    private static List<Object> containers() {
        Map<Object, Object> anyKeys = new LinkedHashMap<>();
        anyKeys.put(new Point(1, 2), "record");
        anyKeys.put(List.of(1, 2L), "list");
        anyKeys.put(Side.SELL, "enum");
        anyKeys.put(null, "null");
        anyKeys.put(7L, null);
        Properties properties = new Properties();
        properties.setProperty("a", "b");
        TreeMap<String, Integer> ignoringCase = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        ignoringCase.put("b", 1);
        ignoringCase.put("A", 2);
        TreeSet<Point> byRule = new TreeSet<>(ByX.DESCENDING);
        byRule.addAll(List.of(new Point(1, 1), new Point(2, 1)));
        return List.of(
                new ArrayList<>(Arrays.asList(1, 2L, new BigDecimal("1.00"), null)),
                new LinkedList<>(List.of("a")),
                new CopyOnWriteArrayList<>(List.of("a")),
                List.of(),
                List.of(1),
                List.of(1, 2, 3),
                Stream.of("a", null).toList(),
                Arrays.asList("a", null),
                Collections.unmodifiableList(new ArrayList<>(List.of("a"))),
                Collections.emptyList(),
                Set.of("a", "b"),
                new HashSet<>(List.of("a", "b")),
                new LinkedHashSet<>(List.of("b", "a")),
                Collections.unmodifiableSet(new LinkedHashSet<>(List.of("b", "a"))),
                new TreeSet<>(Comparator.<String>reverseOrder()),
                byRule,
                EnumSet.of(Side.SELL),
                EnumSet.noneOf(Side.class),
                Map.of(),
                Map.of("a", 1),
                Map.of("a", 1, "b", 2),
                new HashMap<>(Map.of(1L, List.of("x"))),
                anyKeys,
                ignoringCase,
                new TreeMap<>(Map.of(1, "a", 2, "b")),
                new ConcurrentHashMap<>(Map.of("a", 1)),
                new ConcurrentSkipListMap<>(Map.of("a", 1)),
                new EnumMap<>(Map.of(Side.BUY, 1)),
                properties,
                Collections.unmodifiableMap(new LinkedHashMap<>(Map.of("a", 1))),
                Collections.unmodifiableSortedMap(new TreeMap<>(Map.of("a", 1))),
                new AbstractMap.SimpleEntry<>("a", 1),
                Map.entry("a", 1L));
    }

    /** Views of JDK collections. */
    private static List<Object> views() {
        Map<String, Integer> counts = new LinkedHashMap<>(Map.of("a", 3));
        counts.put("b", 1);
        return List.of(
                new ArrayList<>(List.of(1, 2, 3)).subList(1, 3),
                List.of(1, 2, 3).subList(0, 2),
                counts.keySet(),
                counts.entrySet(),
                new ArrayList<>(counts.entrySet()),
                counts.entrySet().iterator().next(),
                Stream.of("a", "bb", "cc").collect(Collectors.groupingBy(String::length)),
                Stream.of("a", "bb").collect(Collectors.partitioningBy(String::isEmpty)),
                new TreeMap<>(counts).headMap("b"),
                new TreeMap<>(counts).descendingMap(),
                Collections.synchronizedList(new ArrayList<>(List.of(1))),
                Collections.singletonMap("a", null),
                Collections.nCopies(3, "a"),
                Map.copyOf(counts),
                EnumSet.allOf(Side.class));
    }

    private static List<Object> domain() {
        Option option = new Option("o1", "DE02", new BigDecimal("42.50"));
        option.shownAs = "x";
        Order<Object> order = new Order<>(7, List.of(new Point(1, 2), option, 5L));
        Labels labels = new Labels("mine");
        labels.add("a");
        labels.add("b");
        return List.of(
                new Point(1, 2),
                new Trade("t", Side.BUY, 0.1, Optional.of(BigInteger.ONE), new ArrayList<>(List.of(1L, 2L))),
                option,
                order,
                new Page<>(List.of(order), Map.of(new Point(0, 0), option)),
                new Money(new BigDecimal("1.00")),
                new Circle(3),
                new Box(new Circle(1), new Square(2)),
                Side.BUY,
                Side.SELL,
                labels,
                new Steps(3),
                new Nested.Deep.Value(1),
                new Trimmed("a"),
                JsonNodeFactory.instance.objectNode().put("a", 5L).put("b", 0.5).putNull("c"));
    }

    /** Framework types that the application declares. */
    private static List<Object> web() {
        MultiValueMap<String, String> form = new LinkedMultiValueMap<>(Map.of("a", List.of("b", "c")));
        HttpHeaders headers = new HttpHeaders();
        headers.setContentType(MediaType.parseMediaType("text/plain;charset=utf-8"));
        ProblemDetail problem = ProblemDetail.forStatusAndDetail(HttpStatus.CONFLICT, "busy");
        problem.setProperty("left", 3);
        return List.of(
                new Answer(HttpStatus.OK, HttpMethod.PUT, form, DataSize.ofMegabytes(5), problem),
                new Answer(HttpStatusCode.valueOf(499), null, new LinkedMultiValueMap<>(), null, null),
                new Wrapped(ResponseEntity.status(201).headers(headers).body(new Point(1, 2))),
                new Login(User.withUsername("ada").password("x").roles("ADMIN").build()));
    }

    private static List<Object> graphs() {
        Owner owner = new Owner("Ada");
        owner.pets.add(new Pet("Rex", owner));
        owner.pets.add(new Pet("Tom", owner));
        owner.favourite = owner.pets.iterator().next();
        Department department = new Department("R&D", new ArrayList<>());
        department.people().add(new Employee("Ada", department));
        department.people().add(new Employee("Bob", department));
        List<Object> itself = new ArrayList<>();
        itself.add(Map.of("list", itself));
        Node first = new Node(1);
        first.next = new Node(2);
        first.next.next = first;
        first.all = new Node[] {first, first.next};
        return List.of(owner, department, first, new Links(first, first.next, List.of(first)));
    }

    /** An enum whose constants have bodies. */
    public enum Side {
        BUY {
            @Override
            public int sign() {
                return 1;
            }
        },
        SELL {
            @Override
            public int sign() {
                return -1;
            }
        };

        public abstract int sign();
    }

    /** A comparator of points that is a named class. */
    public enum ByX implements Comparator<Point> {
        DESCENDING;

        @Override
        public int compare(Point a, Point b) {
            return Integer.compare(b.x(), a.x());
        }
    }

    public record Point(int x, int y) {}

    public record Trade(String id, Side side, double price, Optional<BigInteger> size, List<Long> parts) {}

    /** A class without getters, with data that is hidden from web responses. */
    public static class Contract {
        private final String id;

        @JsonIgnore
        private final String iban;

        private String name = "contract";

        public Contract(String id, String iban) {
            this.id = "C-" + id;
            this.iban = iban;
        }
    }

    /** A subclass, with a field that hides another. */
    public static class Option extends Contract {
        private final BigDecimal strike;
        private String name = "option";

        @JsonProperty(access = JsonProperty.Access.WRITE_ONLY)
        private String shownAs = "";

        public Option(String id, String iban, BigDecimal strike) {
            super(id, iban);
            this.strike = strike;
        }
    }

    /** A class whose declared field types do not imply the classes of the values. */
    public static class Order<T> {
        private final long id;
        private final List<T> items;
        private final Number total = 3L;
        private final Comparable<?> rank = new BigDecimal("1.0");

        public Order(long id, List<T> items) {
            this.id = id;
            this.items = items;
        }
    }

    public record Page<T>(List<T> content, Map<Point, ? extends Contract> byPlace) {}

    /** A value object without getters. */
    public static final class Money {
        private final BigDecimal amount;

        public Money(BigDecimal amount) {
            this.amount = amount.setScale(2);
        }
    }

    public sealed interface Shape permits Circle, Square {}

    public record Circle(int radius) implements Shape {}

    public record Square(int side) implements Shape {}

    public record Box(Shape first, Shape second) {}

    /** A collection with a field of its own. */
    public static class Labels extends ArrayList<String> {
        private static final long serialVersionUID = 1L;
        private final String owner;

        public Labels(String owner) {
            this.owner = owner;
        }
    }

    /** A collection that computes its elements. */
    public static class Steps extends AbstractList<Integer> {
        private final int size;

        public Steps(int size) {
            this.size = size;
        }

        @Override
        public Integer get(int index) {
            return Objects.checkIndex(index, size);
        }

        @Override
        public int size() {
            return size;
        }
    }

    /** A recursive structure of names. */
    public static class Nested {
        static class Deep {
            record Value(int number) {}
        }
    }

    /** A record with logic in its constructor. */
    public record Trimmed(String text) {
        public Trimmed {
            text = text.trim();
        }
    }

    /** Holds objects that refer back to their owner. */
    public static class Owner {
        private final String name;
        private final Set<Pet> pets = new HashSet<>();
        private Pet favourite;

        public Owner(String name) {
            this.name = name;
        }
    }

    /** Hashed by its own name and its owner's name, so the owner's fields must be read first. */
    public static class Pet {
        private final Owner owner;
        private final String name;

        public Pet(String name, Owner owner) {
            this.name = name;
            this.owner = owner;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Pet that && name.equals(that.name) && owner.name.equals(that.owner.name);
        }

        @Override
        public int hashCode() {
            return Objects.hash(name, owner.name);
        }
    }

    public record Department(String name, List<Employee> people) {
        /** As a list of people would not end. */
        @Override
        public int hashCode() {
            return name.hashCode();
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Department that && name.equals(that.name);
        }
    }

    public static class Employee {
        private final String name;
        private final Department department;

        public Employee(String name, Department department) {
            this.name = name;
            this.department = department;
        }
    }

    public static class Node {
        private final int number;
        private Node next;
        private Node[] all;

        public Node(int number) {
            this.number = number;
        }
    }

    public record Links(Node a, Object b, List<?> c) {}

    public record Answer(
            HttpStatusCode status,
            HttpMethod method,
            MultiValueMap<String, String> form,
            DataSize size,
            ProblemDetail problem) {}

    public record Wrapped(ResponseEntity<Point> entity) {}

    public record Login(UserDetails user) {}
}
