package org.hatask.internal.codec;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Array;
import java.lang.reflect.Type;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.hatask.internal.codec.format.ValueCodecException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the form of long arrays and strings in direct calls. */
class RawArraysTest {

    private static final int LONG = 33;

    record Holder(int[] pixels) {}

    record Items(List<Object> items) {}

    record Before(Holder removed, int[] pixels, Holder holder) {}

    record After(int[] pixels, Holder holder) {}

    static class Rejected extends RuntimeException {
        final long[] ids = new Random(1).longs(LONG).toArray();
        final Object omitted = Thread.currentThread();
        final long[] sameIds = ids;

        @Override
        public String getMessage() {
            return "first id " + ids[0];
        }
    }

    private static StateFormat.Values text(Type declared) {
        return new StateFormat(16 << 20, List.of()).values(Map.of("value", declared), RawArraysTest.class);
    }

    private static StateFormat.Values raw(Type declared) {
        return text(declared).withRawArrays();
    }

    private static Object copy(Type declared, Object value) throws ValueCodecException {
        return raw(declared).read(raw(declared).write(value), null)[0];
    }

    private static byte[] message(String json, byte[] entries) {
        byte[] start = json.replace('\'', '"').getBytes(UTF_8);
        return ByteBuffer.allocate(start.length + entries.length + 5)
                .order(ByteOrder.LITTLE_ENDIAN)
                .put(start)
                .put(entries)
                .putInt(start.length)
                .array();
    }

    private static byte[] entry(char kind, int count, int length) {
        return ByteBuffer.allocate(5 + length)
                .order(ByteOrder.LITTLE_ENDIAN)
                .put((byte) kind)
                .putInt(count)
                .array();
    }

    /** Asserts that both readers refuse the message, and returns the most bytes that one of them has allocated. */
    private static long refuse(StateFormat.Values values, byte[] message, String reason) {
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long most = 0;
        for (ThrowingCallable read : List.<ThrowingCallable>of(
                () -> values.read(message, null), () -> values.readMigrated(message, tree -> tree))) {
            // The first time loads classes.
            assertThatExceptionOfType(ValueCodecException.class)
                    .isThrownBy(read)
                    .withMessageContaining(reason);
            long before = threads.getCurrentThreadAllocatedBytes();
            assertThatExceptionOfType(ValueCodecException.class).isThrownBy(read);
            most = Math.max(most, threads.getCurrentThreadAllocatedBytes() - before);
        }
        return most;
    }

    static List<Object> arrays() {
        return List.of(
                Arrays.copyOf(new byte[] {Byte.MIN_VALUE, -1, -5, Byte.MAX_VALUE}, LONG + 1),
                Arrays.copyOf(new short[] {Short.MIN_VALUE, 1, Short.MAX_VALUE}, LONG),
                Arrays.copyOf(new int[] {Integer.MIN_VALUE, 1, Integer.MAX_VALUE}, LONG),
                Arrays.copyOf(new long[] {Long.MIN_VALUE, 1, Long.MAX_VALUE}, LONG),
                Arrays.copyOf(new float[] {0.1f, Float.NaN, -0.0f, Float.NEGATIVE_INFINITY, Float.MIN_VALUE}, LONG),
                Arrays.copyOf(new double[] {0.1, Double.NaN, -0.0, Double.POSITIVE_INFINITY, Double.MIN_VALUE}, LONG));
    }

    @Test
    void theFormIsFixed() throws Exception {
        Object[] arrays = {Arrays.copyOf(new short[] {0x0102}, LONG), Arrays.copyOf(new byte[] {7}, LONG)};
        String entries = "53210000000201" + "00".repeat(64) + "422100000007" + "00".repeat(32);

        assertThat(raw(Object[].class).write((Object) arrays))
                .isEqualTo(message(
                        "[[{'.type':'[S','.raw':0},{'.type':'[B','.raw':71}]]",
                        HexFormat.of().parseHex(entries)));
    }

    @Test
    void aMessageWithoutALongArrayOfNumbersIsPlainJson() throws Exception {
        Object value = List.of(new byte[LONG - 1], new int[LONG - 1], new char[99], new boolean[99], new Long[99]);

        assertThat(raw(Object.class).write(value)).isEqualTo(text(Object.class).write(value));
    }

    @ParameterizedTest
    @MethodSource("arrays")
    void anArrayArrivesAtAnyDepthAndStaysShared(Object array) throws Exception {
        Object rows = Array.newInstance(array.getClass(), 1);
        Array.set(rows, 0, array);
        Object[] value = {Map.of(".raw", Optional.of(array)), rows, array, "\ud800"};
        byte[] message = raw(Object.class).write((Object) value);

        assertThat(new String(message, ISO_8859_1)).containsOnlyOnce("\".raw\":");
        assertThat(copy(array.getClass(), array)).isEqualTo(array);
        for (Object[] read :
                List.of(raw(Object.class).read(message, null), raw(Object.class).readMigrated(message, tree -> tree))) {
            Object[] arrived = (Object[]) read[0];
            assertThat(arrived[2]).isEqualTo(array).isSameAs(Array.get(arrived[1], 0));
            assertThat(arrived[0]).isEqualTo(Map.of(".raw", Optional.of(arrived[2])));
        }
    }

    @Test
    void aMapThatLooksLikeTheFormStaysAMap() throws Exception {
        Object[] value = {new int[LONG], Map.of(".raw", 0)};

        assertThat(copy(Object.class, value)).isEqualTo(value);
    }

    @Test
    void theBitsOfANaNAreKept() throws Exception {
        long bits = 0xfff8_0000_0000_0123L;
        double[] arrived =
                (double[]) copy(double[].class, Arrays.copyOf(new double[] {Double.longBitsToDouble(bits)}, LONG));

        assertThat(Double.doubleToRawLongBits(arrived[0])).isEqualTo(bits);
    }

    @Test
    void theBytesInsideAValueOfTheJdkArrive() throws Exception {
        BitSet bits = new BitSet();
        bits.set(1000);

        assertThat(copy(BitSet.class, bits)).isEqualTo(bits);
    }

    @Test
    void anExceptionThatIsWrittenSeveralTimesKeepsItsArray() throws Exception {
        Rejected arrived = (Rejected) copy(Throwable.class, new Rejected());

        assertThat(arrived.ids).isEqualTo(new Rejected().ids).isSameAs(arrived.sameIds);
        assertThat(arrived.omitted).isNull();
    }

    @Test
    void anArrayInARemovedFieldStaysShared() throws Exception {
        Holder holder = new Holder(new Random(1).ints(LONG).toArray());
        byte[] message = raw(Before.class).write(new Before(holder, holder.pixels(), holder));

        After after = (After) raw(After.class).read(message, null)[0];

        assertThat(after.pixels())
                .isEqualTo(holder.pixels())
                .isSameAs(after.holder().pixels());
    }

    @ParameterizedTest
    @MethodSource("arrays")
    void aMigrationGetsTheSameTreeAsFromText(Object array) throws Exception {
        for (Type declared : List.of(array.getClass(), Object.class)) {
            List<Object> trees = new ArrayList<>();
            for (StateFormat.Values values : List.of(raw(declared), text(declared))) {
                values.readMigrated(values.write(array), tree -> {
                    trees.add(tree);
                    return tree;
                });
            }

            assertThat(trees.get(0)).isEqualTo(trees.get(1));
        }
    }

    @Test
    void aMigrationPassesTheLargestByteArray() throws Exception {
        byte[] message = raw(byte[].class).write(new byte[16_000_000]);

        assertThat(((byte[]) raw(byte[].class).readMigrated(message, tree -> tree)[0]).length)
                .isEqualTo(16_000_000);
    }

    @Test
    void anotherArrayTypeNeedsAMigration() throws Exception {
        byte[] message = raw(int[].class).write(Arrays.copyOf(new int[] {-7}, LONG));

        for (Type declared : List.of(long[].class, float[].class, Holder.class, Map.class)) {
            assertThatExceptionOfType(ValueCodecException.class)
                    .isThrownBy(() -> raw(declared).read(message, null))
                    .withMessageStartingWith("value is not a valid ");
        }
        assertThat((long[]) raw(long[].class).readMigrated(message, tree -> tree)[0])
                .startsWith(-7);
    }

    @Test
    void theLimitCountsAllArrays() {
        List<long[]> rows = List.of(new long[1_100_000], new long[1_100_000]);

        assertThatExceptionOfType(ValueCodecException.class)
                .isThrownBy(() -> raw(Object.class).write(rows))
                .withMessageContaining("a long[] of 2097120 elements");
    }

    @Test
    void aRawArrayIsRefusedWhereOnlyTextIsExpected() {
        refuse(text(byte[].class), message("[{'.raw':0}]", entry('B', 1, 1)), "not in the data");
    }

    @ParameterizedTest
    @CsvSource({
        "-1, I, 2",
        "9, I, 2",
        "13, I, 2",
        "2147483647, I, 2",
        "4294967296, I, 2",
        "0.0, I, 2",
        "null, I, 2",
        "[0], I, 2",
        "0, Z, 2",
        "0, I, 3",
        "0, I, -1",
        "0, I, 100000000",
        "0, I, 1073741825",
        "0, I, 2147483647"
    })
    void anEntryOutsideTheMessageIsRefusedBeforeAnyAllocation(String offset, char kind, int count) {
        byte[] message = message("[{'.raw':" + offset + "}]", entry(kind, count, 8));

        assertThat(refuse(raw(int[].class), message, "not in the data")).isLessThan(1_000_000);
    }

    @ParameterizedTest
    @ValueSource(ints = {Integer.MIN_VALUE, -1, 26, Integer.MAX_VALUE})
    void aLengthOfTheJsonOutsideTheMessageIsRefused(int length) {
        byte[] message = message("[{'.raw':0}]", entry('I', 2, 8));
        ByteBuffer.wrap(message).order(ByteOrder.LITTLE_ENDIAN).putInt(message.length - 5, length);

        refuse(raw(int[].class), message, "outside the message");
    }

    @ParameterizedTest
    @ValueSource(ints = {LONG, 250_000})
    void namingOneArrayManyTimesAllocatesLittle(int count) {
        String names = String.join(",", Collections.nCopies(100_000, "{'.raw':0}"));
        byte[] message = message("[[" + names + "]]", entry('F', count, 4 * count));

        assertThat(refuse(raw(float[][].class), message, "bytes of another array"))
                .isLessThan(2L * message.length);
    }

    @Test
    void aLongStringIsSentAsItsBytes() throws Exception {
        byte[] entry = entry('T', 1025, 1025);
        Arrays.fill(entry, 5, entry.length, (byte) '"');

        assertThat(raw(String.class).write("\"".repeat(1025))).isEqualTo(message("[{'.raw':0}]", entry));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, '"', 0xe4, 0x4e2d, 0xd800, 0xdc00, 0xfffd, 0x1f600})
    void aLongStringArrivesUnchangedAlsoAfterAMigration(int codePoint) throws Exception {
        String text = ("a" + Character.toString(codePoint)).repeat(1000);
        Map<String, List<String>> nested = Map.of(text, List.of(text, text));

        assertThat(copy(Object.class, nested)).isEqualTo(nested);
        for (Type declared : List.of(String.class, CharSequence.class, Object.class)) {
            byte[] message = raw(String.class).write(text);

            assertThat(raw(declared).read(message, null)).containsExactly(text);
            assertThat(raw(declared).readMigrated(message, tree -> tree)).containsExactly(text);
        }
    }

    @Test
    void aReferenceToALongStringIsRefused() {
        refuse(raw(Object[].class), message("[[{'.raw':0},[1],{'.ref':2}]]", entry('T', 2000, 2000)), "refer");
    }

    @Test
    void aLongStringInsideSkippedStructuresIsCopiedOnlyOnce() {
        String builder = "{'.type':'java.lang.StringBuilder','.value':[{'.raw':0}]}";
        String json = "[{'unknown':[[" + builder + "]],'items':[{'.ref':3},{'.ref':2}]}]";

        assertThatExceptionOfType(ValueCodecException.class)
                .isThrownBy(() -> raw(Items.class).read(message(json, entry('T', 2000, 2000)), null))
                .withMessageContaining("bytes of another array");
    }

    @Test
    void aLongStringWithInvalidBytesIsRefused() {
        byte[] entry = entry('T', 2000, 2000);
        entry[100] = (byte) 0xff;

        refuse(raw(String.class), message("[{'.raw':0}]", entry), "not valid UTF-8");
    }

    @Test
    void aLongStringStaysTextInAStoredValueAndInAnException() throws Exception {
        String longText = "a".repeat(2000);

        assertThat(new String(text(String.class).write(longText), UTF_8)).isEqualTo("[\"" + longText + "\"]");
        assertThat(new String(raw(Object.class).write(new IllegalStateException(longText)), UTF_8))
                .contains('"' + longText + '"');
    }

    @Test
    void theLimitCountsLongStrings() {
        assertThatExceptionOfType(ValueCodecException.class)
                .isThrownBy(() -> raw(String.class).write("\u4e2d".repeat(6 << 20)));
    }

    @Test
    void anEntryInsideAnotherIsRefused() {
        byte[] entries = entry('B', 1005, 1005);
        System.arraycopy(entry('B', 1000, 0), 0, entries, 5, 5);

        refuse(raw(byte[][].class), message("[[{'.raw':0},{'.raw':5}]]", entries), "bytes of another array");
    }

    @Test
    void everyDecimalSurvivesTheFastParser() throws Exception {
        List<Object> numbers =
                new ArrayList<>(List.of(-0.0, -0.0f, 2e23, Double.MIN_VALUE, Float.MIN_VALUE, Float.NaN));
        new Random(1).longs(20_000).forEach(bits -> {
            numbers.add(Double.longBitsToDouble(bits));
            numbers.add(Float.intBitsToFloat((int) bits));
        });
        StateFormat.Values values = text(Object.class);
        byte[] json = values.write(numbers);

        assertThat(values.read(json, null)[0]).isEqualTo(numbers);
        assertThat(values.readMigrated(json, tree -> tree)[0]).isEqualTo(numbers);
    }
}
