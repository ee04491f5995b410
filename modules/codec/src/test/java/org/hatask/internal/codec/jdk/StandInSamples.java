package org.hatask.internal.codec.jdk;

import java.io.File;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.Charset;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.sql.Timestamp;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.MonthDay;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.AbstractMap.SimpleEntry;
import java.util.AbstractMap.SimpleImmutableEntry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Currency;
import java.util.Date;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.GregorianCalendar;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Hashtable;
import java.util.HexFormat;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.Properties;
import java.util.Random;
import java.util.Set;
import java.util.SimpleTimeZone;
import java.util.Stack;
import java.util.TimeZone;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.Vector;
import java.util.WeakHashMap;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.DelayQueue;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.util.LinkedCaseInsensitiveMap;

/** Generates values of each JDK type that the codec takes apart, including those that have no faithful copy. */
// Applications may use these types.
@SuppressWarnings({"JdkObsolete", "JavaUtilDate", "IdentityHashMapUsage", "UnnecessaryStringBuilder"})
final class StandInSamples {

    /** The keys of the containers. Some of them differ only in case. */
    static final List<String> WORDS = List.of("a", "A", "b", "inv-ab", "INV-AB", "INV-ab", "a b", "a\nb", "Ä", "ä", "");

    private static final List<String> ZONES =
            ZoneId.getAvailableZoneIds().stream().sorted().toList();

    /** Values that must arrive. */
    final List<Object> ordinary = new ArrayList<>();

    /** Values that may be refused instead. */
    final List<Object> odd = new ArrayList<>();

    private final Random random;

    StandInSamples(long seed) throws IOException {
        random = new Random(seed);
        addScalars();
        addTimes();
        addAddresses();
        addHolders();
        addCollections();
        addMaps();
    }

    private void addScalars() {
        double number = pick(random.nextGaussian(), -0.0, Double.NaN, Double.MIN_VALUE, Double.NEGATIVE_INFINITY);
        add(word(), random.nextBoolean(), (char) random.nextInt(), (byte) random.nextInt(), (short) random.nextInt());
        add(random.nextInt(), random.nextLong(), number, (float) number, new BigInteger(200, random));
        add(BigDecimal.valueOf(100L * random.nextInt(), random.nextInt(-9, 9)), new UUID(random.nextLong(), 1));
        add(Currency.getInstance(pick("EUR", "XXX")), Charset.forName(pick("latin1", "UTF-16")), String.class);
        add(Comparator.naturalOrder(), Comparator.reverseOrder(), String.CASE_INSENSITIVE_ORDER);
        add(Locale.forLanguageTag(pick("pt-BR", "zh-Hans-CN", "de-u-co-phonebk", "iw", "und", "x-private")));
        add(Locale.of("ja", "JP", "JP"), Locale.of("pt", "BR"));
        odd.add(Locale.of(pick("pt_BR", "no", "en", ""), pick("NO", "USA", ""), pick("NY", "POSIX", "a b", "")));
        String flag = pick("(?i)", "(?-i)", "(?x)", "(?s)", "(?U)", "(?iu)", "(?i:)", "\\(?", "");
        add(Pattern.compile(
                pick("", "INV-", "a") + flag + pick("[a-f]+", ".b", " b", "ä"),
                pick(0, Pattern.CASE_INSENSITIVE, Pattern.DOTALL, Pattern.COMMENTS, Pattern.LITERAL)));
    }

    private void addTimes() {
        Instant instant = Instant.ofEpochSecond(random.nextLong(-4_000_000_000L, 400_000_000_000L), random.nextInt());
        ZoneOffset offset = ZoneOffset.ofTotalSeconds(random.nextInt(-60_000, 60_000));
        ZoneId zone = pick(ZoneId.of(ZONES.get(random.nextInt(ZONES.size()))), ZoneId.ofOffset("UTC", offset));
        ZonedDateTime time = instant.atZone(zone);
        add(instant, offset, zone, time, time.toLocalDate(), time.toLocalTime(), time.toLocalDateTime());
        add(instant.atOffset(offset), instant.atOffset(offset).toOffsetTime(), Year.from(time), YearMonth.from(time));
        add(MonthDay.from(time), Duration.ofSeconds(pick(random.nextLong(), -1L, 0L), random.nextInt(1_000_000_000)));
        add(Period.of(random.nextInt(), random.nextInt(), random.nextInt()), Timestamp.from(instant));
        add(Date.from(instant), new java.sql.Date(instant.toEpochMilli()), new java.sql.Time(instant.toEpochMilli()));
        GregorianCalendar calendar = GregorianCalendar.from(time);
        calendar.setLenient(random.nextBoolean());
        calendar.setFirstDayOfWeek(random.nextInt(1, 8));
        add(calendar, TimeZone.getTimeZone(zone));
        TimeZone renamed = TimeZone.getTimeZone("UTC");
        renamed.setID("Mine");
        TimeZone custom = pick(renamed, new SimpleTimeZone(pick(0, 3_600_000), pick("UTC", "Mine", "Europe/Berlin")));
        odd.addAll(List.of(custom, new GregorianCalendar(custom)));
    }

    private void addAddresses() throws IOException {
        byte[] bytes = new byte[pick(4, 16)];
        random.nextBytes(bytes);
        InetAddress address = InetAddress.getByAddress(random.nextBoolean() ? "host.invalid" : null, bytes);
        add(address, new InetSocketAddress(address, 80), InetSocketAddress.createUnresolved("host.invalid", 80));
        add(URI.create(pick("https://Host.invalid/a%20b?c#d", "mailto:a", "../a", "")), new File(word()));
        add(Path.of(pick("/a/../b", "a", "")), new ByteArrayResource(bytes));
        odd.add(URI.create("file:///a/").relativize(URI.create("file:///a/b:c")));
        odd.add(FileSystems.getFileSystem(URI.create("jrt:/")).getPath("/modules"));
        odd.add(Inet6Address.getByAddress(null, Arrays.copyOf(bytes, 16), 3));
        odd.add(Inet6Address.getByAddress(null, HexFormat.of().parseHex("00000000000000000000ffff7f000001"), -1));
    }

    private void addHolders() {
        int number = random.nextInt();
        LongAdder adder = new LongAdder();
        adder.add(number);
        add(new Object(), pick(Optional.empty(), Optional.of(word())), OptionalInt.of(number), OptionalLong.of(number));
        add(OptionalDouble.of(number), new AtomicReference<>(word()), new AtomicBoolean(number > 0), adder);
        add(new AtomicInteger(number), new AtomicLong(number), new StringBuilder(word()), new StringBuffer(word()));
        add(BitSet.valueOf(new long[] {number}), random.ints(random.nextInt(3)).summaryStatistics());
        add(random.longs(random.nextInt(3)).summaryStatistics());
        add(random.doubles(random.nextInt(3)).summaryStatistics());
        add(new SimpleEntry<>(word(), 1), new SimpleImmutableEntry<>(word(), 1), Map.entry(word(), 1));
        odd.add(DoubleStream.of(Double.NEGATIVE_INFINITY, Double.POSITIVE_INFINITY)
                .summaryStatistics());
    }

    private void addCollections() {
        List<String> words = words();
        add(new ArrayList<>(words), new LinkedList<>(words), new Vector<>(words), fill(new Stack<>()));
        add(new ArrayDeque<>(words), new CopyOnWriteArrayList<>(words), new CopyOnWriteArraySet<>(words));
        add(new ConcurrentLinkedQueue<>(words), new ConcurrentLinkedDeque<>(words), new LinkedBlockingQueue<>(words));
        add(new LinkedBlockingDeque<>(words), new HashSet<>(words), new LinkedHashSet<>(words));
        add(fill(ConcurrentHashMap.newKeySet()), fill(new ConcurrentSkipListSet<>(order())));
        add(fill(new PriorityQueue<>(order())), Arrays.asList(words.toArray()), List.copyOf(words), Set.copyOf(words));
        add(EnumSet.range(DayOfWeek.MONDAY, pick(DayOfWeek.values())), Collections.nCopies(2, word()));
        add(new ArrayDeque<>(words).reversed(), new LinkedList<>(words).reversed(), words.subList(0, 1));
        add(Collections.unmodifiableList(words), Collections.synchronizedList(words()), words().reversed());
        add(Collections.unmodifiableCollection(words), Collections.unmodifiableSet(new LinkedHashSet<>(words)));
        TreeSet<String> sorted = fill(new TreeSet<>(order()));
        add(fill(new TreeSet<>(order())), Collections.unmodifiableSortedSet(sorted));
        add(Collections.unmodifiableNavigableSet(sorted), Collections.unmodifiableSet(sorted));
        add(Collections.unmodifiableSequencedSet(sorted), Collections.unmodifiableCollection(sorted));
        add(
                Collections.synchronizedSet(new TreeSet<>(sorted)),
                fill(new TreeSet<String>()).reversed());
        add(Collections.checkedSet(new TreeSet<>(sorted), String.class));
        odd.addAll(List.of(
                new PriorityBlockingQueue<>(words),
                fill(new ArrayBlockingQueue<>(WORDS.size())),
                fill(new LinkedBlockingQueue<>(WORDS.size())),
                fill(new LinkedBlockingDeque<>(WORDS.size())),
                new SynchronousQueue<>(),
                new DelayQueue<>(),
                Collections.asLifoQueue(new ArrayDeque<>(words)),
                Collections.checkedQueue(new PriorityQueue<>(words), String.class),
                Collections.unmodifiableSet(fill(new TreeSet<>(Comparator.comparing(String::length)))),
                fill(Collections.newSetFromMap(new IdentityHashMap<>()))));
    }

    private void addMaps() {
        Map<String, String> map = fill(new LinkedHashMap<>());
        Properties properties = new Properties();
        properties.putAll(map);
        add(new HashMap<>(map), new LinkedHashMap<>(map), new Hashtable<>(map), properties, Map.copyOf(map));
        add(new ConcurrentHashMap<>(map), fill(new ConcurrentSkipListMap<>(order())), new WeakHashMap<>(map));
        add(new EnumMap<>(Map.of(pick(DayOfWeek.values()), 1)), fill(new LinkedCaseInsensitiveMap<>()));
        add(new IdentityHashMap<>(Map.of(pick(DayOfWeek.values()), DayOfWeek.MONDAY)));
        add(
                Collections.unmodifiableMap(map),
                fill(new LinkedHashMap<>()).keySet(),
                new LinkedHashMap<>(map).reversed());
        TreeMap<String, String> sorted = fill(new TreeMap<>(order()));
        add(new TreeMap<>(sorted), Collections.unmodifiableSortedMap(sorted), Collections.unmodifiableMap(sorted));
        add(Collections.unmodifiableNavigableMap(sorted), Collections.unmodifiableSequencedMap(sorted));
        add(
                Collections.synchronizedMap(new TreeMap<>(sorted)),
                Collections.unmodifiableMap(sorted).entrySet());
        add(
                Collections.unmodifiableMap(sorted).keySet(),
                Collections.unmodifiableMap(sorted).values());
        odd.addAll(List.of(fill(new LinkedHashMap<>(16, 0.75f, true)), new IdentityHashMap<>(map).keySet()));
    }

    private void add(Object... values) {
        ordinary.addAll(List.of(values));
    }

    @SafeVarargs
    private <T> T pick(T... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private String word() {
        return WORDS.get(random.nextInt(WORDS.size()));
    }

    private List<String> words() {
        List<String> words = new ArrayList<>(WORDS);
        Collections.shuffle(words, random);
        return new ArrayList<>(words.subList(0, random.nextInt(1, words.size())));
    }

    private Comparator<String> order() {
        return pick(null, Comparator.<String>reverseOrder(), String.CASE_INSENSITIVE_ORDER);
    }

    private <C extends Collection<String>> C fill(C collection) {
        collection.addAll(words());
        return collection;
    }

    private <M extends Map<String, String>> M fill(M map) {
        words().forEach(key -> map.put(key, word()));
        return map;
    }
}
