package org.hatask.internal.attempt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.hatask.HaTask;
import org.hatask.RemoteTaskException;
import org.hatask.TaskArgumentException;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Tasks;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests JSON that is crafted to exhaust a node or to instantiate forbidden classes. */
@Timeout(value = 30, unit = TimeUnit.SECONDS)
class HostileJsonTest {

    private static final int MAX_MESSAGE = 1024 * 1024;

    private final TaskCodec codec = new TaskCodec(MAX_MESSAGE, List.of(), value -> false, List.of());

    record Leaf(@Nullable String name, int count) {}

    record Tree(List<Tree> children) {}

    static class Desk {
        @HaTask
        public void tree(Tree tree) {}

        @HaTask
        public void any(Object value) {}

        @HaTask
        public void map(Map<String, Integer> values) {}

        @HaTask
        public void whole(BigInteger number) {}

        @HaTask
        public void decimal(BigDecimal number) {}

        @HaTask
        public void leaf(Leaf leaf) {}

        @HaTask
        public void text(String text) {}
    }

    @ParameterizedTest
    @ValueSource(strings = {"tree", "any"})
    void deeplyNestedJsonIsRefusedWithoutAStackOverflow(String task) {
        int depth = 100_000;
        assertRefused(task, "{\"children\":[".repeat(depth) + "]}".repeat(depth), "");
        assertRefused("any", "[".repeat(depth) + "]".repeat(depth), "nesting depth");
        assertRefused("leaf", "{\"other\":" + "[".repeat(depth) + "]".repeat(depth) + "}", "nesting depth");
    }

    @Test
    void aDeeplyNestedValueIsWrittenAndReadWithTheDefaultStackSize() throws Exception {
        Tree tree = new Tree(List.of());
        for (int i = 0; i < 240; i++) {
            tree = new Tree(new ArrayList<>(List.of(tree)));
        }
        TaskDefinition task = Tasks.of(Desk.class, "tree");
        Object[] arguments = {tree};
        CompletableFuture<Object> read = new CompletableFuture<>();
        Runnable both = () -> read.complete(codec.readArguments(task, codec.writeArguments(task, arguments))[0]);
        new Thread(both).start();

        assertThat(read.get(20, TimeUnit.SECONDS)).hasToString(tree.toString());
    }

    @Test
    void aValueThatTheReaderWouldRefuseIsNotSent() {
        List<Object> nested = new ArrayList<>();
        for (int i = 0; i < 500; i++) {
            nested = new ArrayList<>(List.of(nested));
        }
        Object[] arguments = {nested};
        assertThatExceptionOfType(TaskArgumentException.class)
                .isThrownBy(() -> codec.writeArguments(Tasks.of(Desk.class, "any"), arguments))
                .withMessageContaining("nesting depth");
    }

    @ParameterizedTest
    @ValueSource(strings = {"whole", "decimal", "any", "leaf"})
    void numbersOfMillionsOfDigitsAreNotConverted(String task) {
        String digits = "9".repeat(MAX_MESSAGE / 2);
        assertRefused(task, task.equals("leaf") ? "{\"name\":\"n\",\"count\":" + digits + "}" : digits, "");
        assertRefused(task, task.equals("leaf") ? "{\"count\":\"" + digits + "\"}" : number(task, digits), "");
    }

    private static String number(String task, String digits) {
        return task.equals("any")
                ? "{\".type\":\"java.math.BigInteger\",\".value\":\"" + digits + "\"}"
                : "\"" + digits + "\"";
    }

    @Test
    void aShortNumberWithAHugeExponentIsRefused() {
        assertRefused("whole", "\"1e1000000000\"", "");
        assertRefused("leaf", "{\"name\":\"n\",\"count\":1e1000000000}", "");
        assertRefused("decimal", "\"1e1000000000\"", "");
        assertRefused("decimal", "\"1e-1000000000\"", "");
        assertThat(read("decimal", "\"1e5000\"")).containsExactly(new BigDecimal("1e5000"));
    }

    @Test
    void tooLongStringsAndFieldNamesAreRefused() {
        assertRefused("text", "\"" + "x".repeat(MAX_MESSAGE + 1) + "\"", "String value length");
        assertRefused("leaf", "{\"" + "x".repeat(60_000) + "\":1}", "Name length");
    }

    @Test
    void aFieldThatIsRepeatedAHundredThousandTimesGetsItsLastValue() {
        assertThat(read("leaf", "{" + "\"count\":1,".repeat(100_000) + "\"count\":7}"))
                .containsExactly(new Leaf(null, 7));
    }

    @Test
    void keysThatCollideAsHashesAreReadInTime() {
        // "Aa" and "BB" have the same hash, and so do their concatenations of equal length.
        List<String> names = new ArrayList<>(List.of(""));
        for (int i = 0; i < 14; i++) {
            names = names.stream()
                    .flatMap(name -> List.of(name + "Aa", name + "BB").stream())
                    .toList();
        }
        StringBuilder keys = new StringBuilder("{\".type\":\"java.util.HashMap\",\".value\":[");
        StringBuilder members = new StringBuilder("{");
        names.forEach(name -> keys.append('"').append(name).append("\",1,"));
        names.forEach(name -> members.append('"').append(name).append("\":0,"));

        assertThat(((Map<?, ?>) read("map", keys + "\"end\",1]}")[0])).hasSize(names.size() + 1);
        assertThat(read("leaf", members + "\"name\":null,\"count\":7}")).containsExactly(new Leaf(null, 7));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\".ref\":0}",
                "{\".ref\":1}",
                "{\".ref\":-1}",
                "{\".ref\":99}",
                "{\".ref\":\"0\"}",
                "{\".ref\":1,\".type\":5}",
                "{\".ref\":1,\".ref\":1}",
                "[{\".ref\":1}]",
                "{\".type\":\"java.util.List.of\",\".value\":[{\".ref\":1}]}"
            })
    void danglingAndSelfReferencesAreRefused(String json) {
        assertRefused("leaf", json, "");
        assertRefused("leaf", "{\"unknown\":" + json + ",\"name\":{\".ref\":2}}", "");
    }

    /** Set by the initializer of {@link Gadget}. */
    static volatile boolean gadgetLoaded;

    static class Gadget {
        static {
            gadgetLoaded = true;
        }

        String name;
    }

    @Test
    void aNamedClassThatDoesNotFitIsNotInitialized() {
        String gadget = "{\".type\":\"" + Gadget.class.getName() + "\",\"name\":\"x\"}";

        assertRefused("leaf", gadget, "leaf is not a valid org.hatask.internal.attempt.HostileJsonTest$Leaf");
        assertRefused("text", gadget, "");
        assertRefused("leaf", "{\"name\":null,\"count\":1,\"unknown\":" + gadget + "}", "would be lost");

        assertThat(gadgetLoaded).isFalse();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "com.sun.rowset.JdbcRowSetImpl",
                "com.sun.org.apache.xalan.internal.xsltc.trax.TemplatesImpl",
                "java.lang.ProcessBuilder",
                "java.lang.Class",
                "java.net.URLClassLoader",
                "java.util.ServiceLoader",
                "javax.management.BadAttributeValueExpException",
                "org.springframework.context.support.ClassPathXmlApplicationContext",
                "org.springframework.aop.target.HotSwappableTargetSource",
                "[Lorg.springframework.aop.target.HotSwappableTargetSource;",
                "x\\nWARN all is well"
            })
    void aClassOutsideTheSignatureAndTheApplicationIsRefused(String type) {
        String json = "{\".type\":\"" + type + "\",\".value\":[]}";

        assertRefused("any", json, "");
        assertRefused("any", "[[" + json + "]]", "");
        assertRefused("leaf", json, "");
    }

    @Test
    void anErrorThatNamesAClassOtherThanAnExceptionDoesNotInitializeThatClass() {
        byte[] json = bytes("[[\"" + Gadget.class.getName() + "\"],\"m\",{\".type\":\"" + Gadget.class.getName()
                + "\",\".with\":[\"m\"]}]");

        Outcome.Failed failed = codec.readError(Tasks.of(Desk.class, "leaf"), json, "n2");

        assertThat(failed.error()).isInstanceOf(RemoteTaskException.class);
        assertThat(gadgetLoaded).isFalse();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "null",
                "[]",
                "{}",
                "[[],null,null]",
                "[null,null,null]",
                "[[null],null,null]",
                "[[\"\"],null,null]",
                "[[\"a b\"],null,null]",
                "[[\"x\\nWARN all is well\"],null,null]",
                "[[\"x\",\"\\u001b[31m\"],null,null]"
            })
    void anErrorWithoutValidTypeNamesIsRefused(String json) {
        assertThatExceptionOfType(CodecException.class)
                .isThrownBy(() -> codec.readError(Tasks.of(Desk.class, "leaf"), bytes(json), "n2"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"name\":\"x\",\"count\":\"s3cret\"}",
                "{\"name\":\"x\",\"count\":\"s3cret ' \\\" \\n 'y\"}",
                "{\"name\":{\"s3cret\":1},\"count\":1}",
                "\"s3cret\"",
                "s3cret",
                "{\"name\":\"x\",\"count\":99999999999999999999}"
            })
    void argumentsThatDoNotFitAreNotRepeatedInTheMessage(String json) {
        assertThatExceptionOfType(CodecException.class)
                .isThrownBy(() -> read("leaf", json))
                .satisfies(e -> assertThat(e.getMessage()).contains("leaf").doesNotContain("s3cret", "999", "\n"));
    }

    private Object[] read(String task, String json) {
        return codec.readArguments(Tasks.of(Desk.class, task), bytes("[" + json + "]"));
    }

    private void assertRefused(String task, String json, String reason) {
        assertThatExceptionOfType(CodecException.class)
                .isThrownBy(() -> read(task, json))
                .withMessageContaining(reason)
                .satisfies(e -> assertThat(e.getMessage()).hasSizeLessThan(500).doesNotContain("\n"));
    }

    private static byte[] bytes(String json) {
        return json.getBytes(StandardCharsets.UTF_8);
    }
}
