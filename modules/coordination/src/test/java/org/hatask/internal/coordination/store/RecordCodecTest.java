package org.hatask.internal.coordination.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.hatask.internal.cluster.Diagnosis;
import org.hatask.internal.cluster.Master;
import org.hatask.internal.cluster.MasterChange;
import org.hatask.internal.cluster.MissingLabels;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.cluster.NodeBuilder;
import org.hatask.internal.cluster.NodeTasks;
import org.hatask.internal.cluster.Rate;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.cluster.WorkReport;
import org.junit.jupiter.api.Test;

class RecordCodecTest {

    private static final Instant NOON = Instant.parse("2026-01-01T12:00:00Z");

    @Test
    void storePathsStartWithTheRootAndTheClusterName() {
        StorePaths paths = new StorePaths("desk");
        assertThat(paths.member("n1")).isEqualTo("/ha/desk/members/n1");
        assertThat(paths.master()).isEqualTo("/ha/desk/master");
        assertThat(paths.persistent()).startsWith("/ha", "/ha/desk").contains(paths.epoch(), paths.history());
    }

    @Test
    void recordsSurviveTheRoundTripAndInstantsAreReadable() {
        Node node = aNode("n1", "a").at("http://h:1").weight(3).startedAt(NOON).build();
        assertThat(text(RecordCodec.write(node)))
                .contains("\"2026-01-01T12:00:00Z\"")
                .doesNotContain("zone");
        assertThat(RecordCodec.readNode(RecordCodec.write(node))).contains(node);

        Master master = new Master("n1", "a", 7, NOON, "first master");
        assertThat(RecordCodec.readMaster(RecordCodec.write(master))).contains(master);

        List<MasterChange> history =
                List.of(new MasterChange(7, "n1", "a", NOON, "first master", Duration.ofMillis(70)));
        assertThat(text(RecordCodec.write(history))).contains("\"PT0.07S\"");
        assertThat(RecordCodec.readHistory(RecordCodec.write(history))).isEqualTo(history);
    }

    @Test
    void aMemberRecordWithAnExcessiveWeightIsInvalid() {
        assertThat(RecordCodec.readNode(
                        RecordCodec.write(aNode("n1", "a").weight(100).build())))
                .isPresent();
        assertThat(RecordCodec.readNode(
                        RecordCodec.write(aNode("n1", "a").weight(101).build())))
                .isEmpty();
    }

    @Test
    void aMemberRecordListsTheTasksInAFewBytes() {
        Map<String, String> signatures =
                Map.of("desk.price", "(java.lang.String)double", "desk.book", "(com.acme.Order)com.acme.Trade");
        Node node = node().withTasks(NodeTasks.of(signatures));

        byte[] json = RecordCodec.write(node);

        assertThat(text(json))
                .contains(
                        "\"tasks\":{\"desk.book\":" + "(com.acme.Order)com.acme.Trade".hashCode() + ",\"desk.price\":")
                .doesNotContain("acme");
        assertThat(RecordCodec.readNode(json)).contains(node);
        assertThat(RecordCodec.readNode(json)
                        .orElseThrow()
                        .findIncompatibility("desk.price", "(java.lang.String)double"))
                .isEmpty();
        assertThat(RecordCodec.readNode(json).orElseThrow().findIncompatibility("desk.price", "(int)double"))
                .contains("has another signature");
        assertThat(RecordCodec.readNode(json).orElseThrow().findIncompatibility("desk.value", "(int)double"))
                .contains("has no such task");
    }

    @Test
    void aMemberRecordHasOnlyAValidLinkAddress() {
        for (String valid : List.of("tls://h:7820", "tls://[::1]:7820")) {
            Node node = node().withLinkUri(URI.create(valid));
            assertThat(RecordCodec.readNode(RecordCodec.write(node))).contains(node);
        }
        for (String invalid : List.of("tcp://h:7820", "tls://h", "tls://h:70000", "tls:h", "h")) {
            assertThat(RecordCodec.readNode(RecordCodec.write(node().withLinkUri(URI.create(invalid)))))
                    .as(invalid)
                    .isEmpty();
        }
    }

    @Test
    void aMemberRecordOmitsEmptyMapsOfMissingLabels() {
        assertThat(text(RecordCodec.write(node()))).contains("\"missingLabels\":{}");
    }

    @Test
    void aMemberRecordHasOnlyValidLabels() {
        Node node = node().withLabels(Set.of("eu"))
                .withMissingLabels(new MissingLabels(Map.of("render", Set.of("gpu")), Map.of("feeds", Set.of("vpn"))));
        assertThat(RecordCodec.readNode(RecordCodec.write(node))).contains(node);

        Set<String> many = IntStream.range(0, 33).mapToObj(i -> "l" + i).collect(Collectors.toSet());
        assertThat(RecordCodec.readNode(RecordCodec.write(node.withLabels(many))))
                .isEmpty();
        for (String label : List.of("\"eu\"", "\"gpu\"", "\"vpn\"")) {
            for (String invalid : List.of("null", "\"<b>\"", "{}")) {
                String json = text(RecordCodec.write(node)).replace(label, invalid);
                assertThat(RecordCodec.readNode(json.getBytes(StandardCharsets.UTF_8)))
                        .as(json)
                        .isEmpty();
            }
        }
    }

    @Test
    void aRecordWithoutTasksLeavesThemUnknown() {
        byte[] json = RecordCodec.write(node());

        assertThat(text(json)).doesNotContain("tasks");
        assertThat(RecordCodec.readNode(json).orElseThrow().findIncompatibility("desk.price", "(int)double"))
                .isEmpty();
    }

    @Test
    void anOversizedTaskListIsOmittedOnWriteAndOnRead() {
        Map<String, String> few = new HashMap<>();
        for (int i = 0; i < 500; i++) {
            few.put("pricing.task" + i, "()void");
        }
        assertThat(NodeTasks.of(few)).hasSize(500);
        Map<String, String> many = new HashMap<>(few);
        many.put("x".repeat(NodeTasks.MAX_BYTES), "()void");
        assertThat(NodeTasks.of(many)).isNull();

        Map<String, Integer> huge = new HashMap<>();
        many.keySet().forEach(name -> huge.put(name, 1));
        assertThat(RecordCodec.readNode(RecordCodec.write(node().withTasks(huge))))
                .contains(node());
    }

    @Test
    void aMemberRecordWithAMalformedTaskListIsReadWithoutTheList() {
        String plain = text(RecordCodec.write(node()));
        for (String odd : List.of(
                "null",
                "7",
                "\"all\"",
                "[]",
                "[\"desk.price\"]",
                "{\"desk.price\":null}",
                "{\"desk.price\":{}}",
                "{\"desk.price\":\"12\"}",
                "{\"desk.price\":1.5}",
                "{\"desk.price\":99999999999999999999}")) {
            String json = plain.substring(0, plain.length() - 1) + ",\"tasks\":" + odd + "}";
            assertThat(RecordCodec.readNode(bytes(json))).as(odd).contains(node());
        }
    }

    @Test
    void invalidLimitsInAMemberRecordAreSkipped() {
        Node node = node().withLimits(List.of(
                new TaskLimit("erp", Set.of("export"), 5, new Rate(100, Duration.ofMinutes(1)), true, false)));
        String json = text(RecordCodec.write(node));
        for (String odd : List.of(
                "null",
                "7",
                "{}",
                "{\"name\":\"a\",\"tasks\":[null]}",
                "{\"name\":\"a\",\"tasks\":[],\"concurrency\":-1}",
                "{\"name\":\"a\",\"tasks\":[],\"rate\":{\"count\":0}}")) {
            String withOdd = json.replace("\"limits\":[", "\"limits\":[" + odd + ",");
            assertThat(withOdd).isNotEqualTo(json);
            assertThat(RecordCodec.readNode(bytes(withOdd))).as(odd).contains(node);
        }
        assertThat(RecordCodec.readNode(
                        bytes(text(RecordCodec.write(node())).replace("\"limits\":[]", "\"limits\":3"))))
                .contains(node());
    }

    private static Node node() {
        return aNode("n1", "a").at("http://h:1").weight(3).startedAt(NOON).build();
    }

    @Test
    void unknownFieldsAreIgnored() {
        byte[] json = bytes(
                "{\"nodeId\":\"n1\",\"incarnation\":\"a\",\"epoch\":7,\"since\":\"2026-01-01T12:00:00Z\",\"cause\":\"c\",\"new\":{}}");
        assertThat(RecordCodec.readMaster(json)).map(Master::epoch).contains(7L);
    }

    @Test
    void invalidContentGivesAnEmptyResult() {
        for (String text : List.of("", "hello", "{}", "[]", "null", "{\"nodeId\":3", "{\"id\":\"n1\"}")) {
            assertThat(RecordCodec.readNode(bytes(text))).isEmpty();
            assertThat(RecordCodec.readMaster(bytes(text))).isEmpty();
            assertThat(RecordCodec.readLease(bytes(text))).isEmpty();
            assertThat(RecordCodec.readHistory(bytes(text))).isEmpty();
        }
        assertThat(RecordCodec.readNode(null)).isEmpty();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String text(byte[] json) {
        return new String(json, StandardCharsets.UTF_8);
    }

    @Test
    void aMemberRecordKeepsTheCountsTheDiagnosisAndTheAlerts() {
        var round = new WorkReport.Round(7, Map.of("mail", new WorkReport.Counts(1, 2, 3, 4, true, "fails")));
        var account = new Diagnosis.Account(
                Diagnosis.Owner.ofTask("mail"), Diagnosis.State.FAILING, 1 / 3.0, 0, true, 0, "fails", List.of("n1"));
        Node node = NodeBuilder.aNode("n1", "a")
                .build()
                .withWork(new WorkReport(round, new Diagnosis(List.of(account)), List.of("a"), List.of("b")))
                .withAlerts(Map.of("task-failing mail", "WARNING"));

        assertThat(RecordCodec.readNode(RecordCodec.writeMember(node, null))).contains(node);
    }
}
