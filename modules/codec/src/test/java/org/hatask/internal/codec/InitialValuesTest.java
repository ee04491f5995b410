package org.hatask.internal.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import org.hatask.internal.codec.format.ValueCodecException;
import org.junit.jupiter.api.Test;
import org.springframework.util.LinkedMultiValueMap;
import org.springframework.util.MultiValueMap;

/** Reads objects whose fields are all missing, as if an older version had written them. */
class InitialValuesTest {

    private static final ThreadLocal<String> TENANT = ThreadLocal.withInitial(() -> "public");
    private static final AtomicLong COUNTER = new AtomicLong(1);
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final List<String> RECENT = new ArrayList<>();
    private static final UUID PROCESS = UUID.randomUUID();

    enum Paper {
        A4,
        LETTER;

        static final Paper USUAL = LETTER;
    }

    record Money(long cents, String currency) {
        static final Money FREE = new Money(0, "EUR");
        static final Money[] USUAL = {FREE};

        Money {
            if (cents < 0 || currency.isBlank()) {
                throw new IllegalArgumentException("Not an amount: " + cents);
            }
        }

        static Money euros(int euros) {
            return new Money(Math.multiplyExact(euros, 100L), "EUR");
        }
    }

    static class Job {
        int priority = 5;
        int retries = 1;

        Job(String queue) {}
    }

    static class Constants extends Job {
        int copies = 1;
        long limit = 5_000_000_000L;
        double scale = 1.5;
        boolean duplex = true;
        char separator = ';';
        byte level = -3;
        Integer boxed = 1000;
        Boolean notify = Boolean.TRUE;
        String title = "Untitled";
        Paper paper = Paper.A4;
        Paper usual = Paper.USUAL;
        BigDecimal fee = BigDecimal.ZERO;
        BigDecimal rate = new BigDecimal("1.19");
        Duration timeout = Duration.ofMinutes(5);
        Duration patience = PATIENCE;
        long millis = TimeUnit.MINUTES.toMillis(2);
        Locale locale = Locale.GERMANY;
        Money price = Money.FREE;
        Money deposit = Money.euros(5);
        Duration shift = Duration.ofHours(7).plusMinutes(30);
        List<String> languages = new ArrayList<>(Arrays.asList("de", "en"));
        boolean[] sides = {true, false};
        Optional<String> note = Optional.empty();
        List<String> tags = new ArrayList<>();
        List<String> formats = List.of("pdf");
        Set<String> none = Collections.emptySet();
        Set<Paper> papers = EnumSet.noneOf(Paper.class);
        Map<String, String> headers = new HashMap<>(4);
        MultiValueMap<String, String> parameters = new LinkedMultiValueMap<>();
        String[] names = {};
        AtomicReference<String> lazy = new AtomicReference<>();
        int built;
        int set;

        Constants() {
            this(Instant.now().toString(), 3);
        }

        Constants(String queue, int retries) {
            super(queue.isEmpty() ? "default" : queue);
            this.retries = retries;
            // Lombok compiles @Builder.Default like this.
            built = defaultOfBuilder();
            set(7);
        }

        private static int defaultOfBuilder() {
            return 2;
        }

        final void set(int value) {
            set = value;
        }
    }

    static class Audit {
        Instant at = Instant.now();
    }

    static class Checked {
        final long at = System.nanoTime();

        Checked(int number) {
            if (number < 0) {
                throw new IllegalArgumentException();
            }
        }
    }

    static class Changing {
        long millis = System.currentTimeMillis();
        long seconds = System.currentTimeMillis() / 1000;
        LocalDate day = LocalDate.now(ZoneId.of("UTC"));
        ZoneId zone = ZoneId.systemDefault();
        String key = UUID.randomUUID().toString();
        UUID process = PROCESS;
        String tenant = TENANT.get();
        int chosen = TENANT.get().isEmpty() ? 1 : 2;
        int tossed = toss();
        long id = COUNTER.incrementAndGet();
        long count = COUNTER.longValue();
        List<String> recent = List.copyOf(RECENT);
        List<Instant> history = new ArrayList<>();
        Audit audit = new Audit();
        int overwritten = 1;
        int conditional = 1;
        int looped = 1;
        int caught = 1;
        int copies = 1;
        int derived = copies;
        long[] times = {1, System.nanoTime()};
        int[] chosenPart = {1};
        Money[] usual = Money.USUAL;
        Checked checked = new Checked(1);

        Changing() {
            history.add(Instant.now());
            touch();
            if (ThreadLocalRandom.current().nextBoolean()) {
                conditional = 2;
                chosenPart[0] = 2;
            }
            while (ThreadLocalRandom.current().nextBoolean()) {
                looped = 2;
            }
            try {
                Integer.parseInt(TENANT.get());
            } catch (NumberFormatException e) {
                caught = 2;
            }
        }

        private static int toss() {
            return ThreadLocalRandom.current().nextBoolean() ? 1 : 2;
        }

        private void touch() {
            overwritten = ThreadLocalRandom.current().nextInt();
        }
    }

    /** Has the constructors that Kotlin compiles for {@code class Masked(val id: String = random(), val copies: Int = 1)}. */
    static class Masked {
        final String id;
        final int copies;

        Masked() {
            this("", 0, 3);
        }

        Masked(String id, int copies, int mask) {
            if ((mask & 1) != 0) {
                id = UUID.randomUUID().toString();
            }
            if ((mask & 2) != 0) {
                copies = 1;
            }
            this.id = id;
            this.copies = copies;
        }
    }

    record Print(String document, int copies) {
        Print() {
            this("blank", 1);
        }
    }

    static class Holder {
        List<Object> parts = new ArrayList<>();
    }

    private final StateFormat format = new StateFormat(1024 * 1024, List.of());

    private <T> T read(Class<T> type, String json) throws ValueCodecException {
        byte[] values = ("[" + json.replace('\'', '"') + "]").getBytes(UTF_8);
        return type.cast(format.values(Map.of("value", type), getClass()).read(values, null)[0]);
    }

    @Test
    void aMissingFieldGetsItsConstant() throws Exception {
        assertThat(read(Constants.class, "{}")).usingRecursiveComparison().isEqualTo(new Constants());
        assertThat(read(Print.class, "{'document':'a'}")).isEqualTo(new Print("a", 1));
        assertThat(read(Masked.class, "{}"))
                .extracting(masked -> masked.id, masked -> masked.copies)
                .containsExactly(null, 1);
    }

    @Test
    void eachObjectGetsItsOwnCollection() throws Exception {
        read(Constants.class, "{}").tags.add("first");

        assertThat(read(Constants.class, "{}").tags).isEmpty();
    }

    @Test
    void aStoredZeroOrNullIsKept() throws Exception {
        assertThat(read(Constants.class, "{'copies':0,'title':null}"))
                .extracting(read -> read.copies, read -> read.title)
                .containsExactly(0, null);
    }

    @Test
    void aValueFromTheClockChanceOrAThreadLocalIsNeverUsed() throws Exception {
        long count = COUNTER.get();

        Changing read = read(Changing.class, "{}");

        assertThat(read.copies).isOne();
        assertThat(new String(
                                format.values(Map.of("value", Changing.class), getClass())
                                        .write(read),
                                UTF_8)
                        .replaceAll("\"\\w+\":(null|0),?", ""))
                .isEqualTo("[{\"copies\":1,}]");
        assertThat(COUNTER).as("The constructor has not run").hasValue(count);
    }

    @Test
    void aTolerantReaderLeavesAnyOtherFieldAtZero() throws Exception {
        assertThat(read(Job.class, "{}").priority).isZero();
    }

    @Test
    void aFieldThatTheWriterHasOmittedStaysNull() throws Exception {
        Holder holder = new Holder();
        holder.parts.add(Thread.currentThread());
        StateFormat.Values values = format.values(Map.of("value", Holder.class), getClass());

        byte[] json = values.writeLeniently(UnaryOperator.identity(), omission -> {}, holder);

        assertThat(((Holder) values.read(json, null)[0]).parts).isNull();
    }
}
