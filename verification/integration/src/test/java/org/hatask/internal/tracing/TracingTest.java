package org.hatask.internal.tracing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.BaggageInScope;
import io.micrometer.tracing.Tracer;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.SpanId;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SpanProcessor;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import java.io.IOException;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.hatask.BatchResult;
import org.hatask.Delivery;
import org.hatask.FailedTask;
import org.hatask.HaSchedules;
import org.hatask.HaTask;
import org.hatask.HaTasks;
import org.hatask.Retry;
import org.hatask.Role;
import org.hatask.TaskContext;
import org.hatask.TaskState;
import org.hatask.Timing;
import org.hatask.integration.TasksInH2;
import org.hatask.integration.TestNodes;
import org.hatask.integration.WithoutLogin;
import org.hatask.internal.durable.TaskManager;
import org.hatask.internal.durable.worker.FailureLog;
import org.hatask.support.EachGeneration;
import org.hatask.support.Extended;
import org.hatask.test.HaClusterTest;
import org.hatask.test.HaTestCluster;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;

/** Tests the OpenTelemetry spans of two nodes, each with its own SDK. n1 is the master and n2 is a worker. */
@HaClusterTest(
        nodes = 0,
        classes = TracingTest.Application.class,
        properties = {
            TestNodes.LONG_CONNECT_TIMEOUT,
            "spring.test.observability.auto-configure=true",
            "management.tracing.enabled=true",
            "management.tracing.sampling.probability=1.0",
            "management.tracing.baggage.remote-fields=customer",
            "management.tracing.baggage.correlation.fields=customer"
        })
@Timeout(120)
@TasksInH2
@Extended
@EachGeneration
class TracingTest {

    static class Desk {

        private static final org.slf4j.Logger log = LoggerFactory.getLogger(Desk.class);

        private final ObjectProvider<Desk> self;

        Desk(ObjectProvider<Desk> self) {
            this.self = self;
        }

        @HaTask(role = Role.MASTER)
        public String settle(String name) throws IOException {
            log.info("settling {}", name);
            String priced = self.getObject().price(name);
            log.info("settled {}", name);
            return priced;
        }

        @HaTask(role = Role.WORKER, retry = @Retry(maxAttempts = 2, delay = "1ms"))
        public String price(String name) throws IOException {
            log.info("pricing {}", name);
            if (TaskContext.current().attempt() == 1) {
                throw new IOException("not yet");
            }
            return name;
        }

        @HaTask(role = Role.WORKER)
        public CompletableFuture<String> later(String name) {
            return new CompletableFuture<String>().completeOnTimeout(name, 50, TimeUnit.MILLISECONDS);
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void report(String name) {
            log.info("reporting {}", name);
            if (name.equals("broken")) {
                throw new IllegalStateException("no report");
            }
        }

        @HaTask(delivery = Delivery.DURABLE, then = "desk.sum")
        public void split() {
            self.getObject().part();
        }

        @HaTask(delivery = Delivery.DURABLE, retry = @Retry(maxAttempts = 2, delay = "1ms"), onFailure = "desk.alert")
        public void part() {
            throw new IllegalStateException("no part");
        }

        @HaTask(delivery = Delivery.DURABLE)
        public void alert(FailedTask failed) {}

        @HaTask(delivery = Delivery.DURABLE)
        public void sum(BatchResult batch) {}
    }

    private static final InMemorySpanExporter SPANS = InMemorySpanExporter.create();

    @Configuration(proxyBeanMethods = false)
    @WithoutLogin
    static class Application {
        @Bean
        Desk desk(ObjectProvider<Desk> self) {
            return new Desk(self);
        }

        @Bean
        SpanProcessor exportAtOnce() {
            return SimpleSpanProcessor.create(SPANS);
        }
    }

    /** Collects the log lines of the test beans, with their MDC values. */
    private static final class Lines extends AppenderBase<ILoggingEvent> {

        record Line(String text, Map<String, String> context) {}

        final List<Line> lines = new CopyOnWriteArrayList<>();

        @Override
        protected void append(ILoggingEvent event) {
            lines.add(new Line(event.getFormattedMessage(), new HashMap<>(event.getMDCPropertyMap())));
        }

        List<Map<String, String>> contexts(String text) {
            return lines.stream()
                    .filter(line -> line.text().equals(text))
                    .map(Line::context)
                    .toList();
        }
    }

    private static final Lines LINES = new Lines();
    private static HaTestCluster nodes;

    @BeforeAll
    static void start(HaTestCluster cluster) {
        nodes = cluster;
        for (String id : List.of("n1", "n2")) {
            nodes.add(id, "management.opentelemetry.resource-attributes.node=" + id);
            assertThat(nodes.master().id()).isEqualTo("n1");
        }
        LINES.start();
        ((Logger) LoggerFactory.getLogger(Desk.class)).addAppender(LINES);
    }

    @AfterAll
    static void stop() {
        ((Logger) LoggerFactory.getLogger(Desk.class)).detachAppender(LINES);
    }

    @BeforeEach
    void forget() {
        SPANS.reset();
        LINES.lines.clear();
    }

    /** Runs the work inside an observation, like a customer's request on n1. */
    private static void called(Observation.CheckedRunnable<Exception> work) throws Exception {
        Tracer tracer = nodes.node("n1").bean(Tracer.class);
        Observation.createNotStarted("caller", nodes.node("n1").bean(ObservationRegistry.class))
                .observeChecked(() -> {
                    try (BaggageInScope baggage = tracer.createBaggageInScope("customer", "c7")) {
                        work.run();
                    }
                });
    }

    private static Desk desk() {
        return nodes.node("n1").bean(Desk.class);
    }

    /** Returns the finished child spans of the parent, ordered by start time. */
    private static List<SpanData> below(SpanData parent) {
        return SPANS.getFinishedSpanItems().stream()
                .filter(span -> span.getParentSpanId().equals(parent.getSpanId()))
                .sorted((a, b) -> Long.compare(a.getStartEpochNanos(), b.getStartEpochNanos()))
                .toList();
    }

    private static SpanData only(List<SpanData> spans) {
        assertThat(spans).hasSize(1);
        return spans.get(0);
    }

    private static SpanData root() {
        return only(SPANS.getFinishedSpanItems().stream()
                .filter(span -> span.getParentSpanId().equals(SpanId.getInvalid()))
                .toList());
    }

    private static String tag(SpanData span, String key) {
        return span.getAttributes().get(AttributeKey.stringKey(key));
    }

    private static String node(SpanData span) {
        return span.getResource().getAttribute(AttributeKey.stringKey("node"));
    }

    @Test
    void callerAttemptsAndTheirExecutionElsewhereAreOneTrace() throws Exception {
        called(() -> desk().settle("x"));

        // A node may respond before its own span has ended.
        await().untilAsserted(() -> assertThat(SPANS.getFinishedSpanItems()).hasSize(8));
        SpanData caller = root();
        assertThat(SPANS.getFinishedSpanItems())
                .allSatisfy(span -> assertThat(span.getTraceId()).isEqualTo(caller.getTraceId()));
        SpanData settle = only(below(caller));
        assertThat(settle.getName()).isEqualTo("desk.settle");
        SpanData inPlace = only(below(settle));
        assertThat(inPlace.getName()).isEqualTo("desk.settle attempt");
        assertThat(inPlace.getKind()).isEqualTo(SpanKind.INTERNAL);
        assertThat(tag(inPlace, "ha.where")).isEqualTo("local");
        SpanData price = only(below(inPlace));
        assertThat(price.getName()).isEqualTo("desk.price");
        assertThat(tag(price, "ha.outcome")).isEqualTo("succeeded");
        assertThat(tag(price, "ha.task.role")).isEqualTo("worker");
        List<SpanData> attempts = below(price);
        assertThat(attempts).hasSize(2).allSatisfy(attempt -> {
            assertThat(node(attempt)).isEqualTo("n1");
            assertThat(attempt.getName()).isEqualTo("desk.price attempt");
            assertThat(attempt.getKind()).isEqualTo(SpanKind.CLIENT);
            assertThat(tag(attempt, "ha.node")).isEqualTo("n2");
            assertThat(tag(attempt, "ha.where")).isEqualTo("remote");
            SpanData run = only(below(attempt));
            assertThat(node(run)).isEqualTo("n2");
            assertThat(run.getName()).isEqualTo("desk.price run");
            assertThat(run.getKind()).isEqualTo(SpanKind.SERVER);
            assertThat(tag(run, "ha.caller")).isEqualTo("n1");
            assertThat(tag(run, "ha.origin")).isEqualTo("remote");
            for (String same : List.of("ha.task.id", "ha.task.attempt", "ha.outcome")) {
                assertThat(tag(run, same)).isNotNull().isEqualTo(tag(attempt, same));
            }
            assertThat(run.getStatus().getStatusCode())
                    .isEqualTo(attempt.getStatus().getStatusCode());
        });
        assertThat(attempts).extracting(span -> tag(span, "ha.task.attempt")).containsExactly("1", "2");
        assertThat(attempts).extracting(span -> tag(span, "ha.outcome")).containsExactly("failed", "succeeded");
        assertThat(attempts)
                .extracting(span -> span.getStatus().getStatusCode())
                .containsExactly(StatusCode.ERROR, StatusCode.UNSET);
    }

    @Test
    void logLinesHaveTheAttemptAndTheSpanOfTheTaskThatWritesThem() throws Exception {
        called(() -> desk().settle("x"));

        await().untilAsserted(() -> assertThat(SPANS.getFinishedSpanItems()).hasSize(8));
        SpanData settle = only(below(root()));
        SpanData price = only(below(only(below(settle))));
        List<SpanData> attempts = below(price);
        List<Map<String, String>> remote = LINES.contexts("pricing x");
        assertThat(remote).hasSize(2);
        for (int i = 0; i < 2; i++) {
            assertThat(remote.get(i))
                    .containsEntry("ha.task.name", "desk.price")
                    .containsEntry("ha.task.id", tag(price, "ha.task.id"))
                    .containsEntry("ha.task.attempt", Integer.toString(i + 1))
                    .doesNotContainKey("ha.epoch")
                    .containsEntry("traceId", price.getTraceId())
                    .containsEntry("spanId", only(below(attempts.get(i))).getSpanId())
                    .containsEntry("customer", "c7");
        }
        // After the nested call, the log lines have the outer task's values again.
        assertThat(List.of(
                        LINES.contexts("settling x").get(0),
                        LINES.contexts("settled x").get(0)))
                .allSatisfy(context -> assertThat(context)
                        .containsEntry("ha.task.id", tag(settle, "ha.task.id"))
                        .containsEntry("ha.task.attempt", "1")
                        .containsEntry("ha.epoch", tag(only(below(settle)), "ha.epoch"))
                        .containsEntry("spanId", only(below(settle)).getSpanId()));
    }

    @Test
    void theSpanOfATaskThatReturnsAFutureEndsWhenTheFutureCompletes() throws Exception {
        called(() -> desk().later("x").get(30, TimeUnit.SECONDS));

        await().untilAsserted(() -> assertThat(SPANS.getFinishedSpanItems()).hasSize(4));
        SpanData run = only(below(only(below(only(below(root()))))));
        assertThat(node(run)).isEqualTo("n2");
        assertThat(run.getEndEpochNanos() - run.getStartEpochNanos()).isGreaterThan(TimeUnit.MILLISECONDS.toNanos(40));
    }

    private static HaTasks tasks() {
        return nodes.node("n1").bean(HaTasks.class);
    }

    private static List<SpanData> awaitSpans(String name, int count) {
        return await().until(
                        () -> SPANS.getFinishedSpanItems().stream()
                                .filter(span -> span.getName().equals(name))
                                .toList(),
                        spans -> spans.size() == count);
    }

    @Test
    void aDurableTaskContinuesTheTraceAndTheBaggageOfItsSubmitter() throws Exception {
        called(() -> desk().report("x"));

        SpanData run = only(awaitSpans("desk.report run", 1));
        SpanData submission = only(below(root()));
        assertThat(submission.getName()).isEqualTo("desk.report submit");
        assertThat(submission.getKind()).isEqualTo(SpanKind.PRODUCER);
        assertThat(below(submission)).containsExactly(run);
        assertThat(run.getKind()).isEqualTo(SpanKind.CONSUMER);
        assertThat(tag(run, "ha.origin")).isEqualTo("durable");
        assertThat(LINES.contexts("reporting x"))
                .singleElement()
                .satisfies(context -> assertThat(context)
                        .containsEntry("ha.task.id", tag(run, "ha.task.id"))
                        .containsEntry("traceId", root().getTraceId())
                        .containsEntry("customer", "c7"));
    }

    @Test
    void theLineWithTheExceptionOfAFailedTaskHasTheFieldsOfTheTasksOwnLines() throws Exception {
        Lines failures = new Lines();
        failures.start();
        Logger engineLog = (Logger) LoggerFactory.getLogger(FailureLog.class);
        engineLog.addAppender(failures);
        try {
            called(() -> desk().report("broken"));

            await().untilAsserted(() -> assertThat(failures.lines)
                    .filteredOn(line -> line.text().endsWith("no report"))
                    .extracting(Lines.Line::context)
                    .isEqualTo(LINES.contexts("reporting broken"))
                    .singleElement()
                    .satisfies(context -> assertThat(context).containsKeys("ha.task.id", "traceId")));
        } finally {
            engineLog.detachAppender(failures);
        }
    }

    @Test
    void childrenRetriesFailureHandlersAndThenTasksStayInTheTrace() throws Exception {
        called(() -> desk().split());

        awaitSpans("desk.sum run", 1);
        SpanData parent = only(awaitSpans("desk.split run", 1));
        List<SpanData> attempts = awaitSpans("desk.part run", 2);
        SpanData handler = only(awaitSpans("desk.alert run", 1));
        SpanData submission = only(awaitSpans("desk.part submit", 1));
        assertThat(below(parent)).contains(submission);
        assertThat(below(submission)).containsAll(attempts).contains(handler);
        assertThat(SPANS.getFinishedSpanItems())
                .extracting(SpanData::getTraceId)
                .containsOnly(root().getTraceId());
    }

    @Test
    void aScheduledRunStartsANewTrace() throws Exception {
        HaSchedules schedules = nodes.node("n1").bean(HaSchedules.class);
        called(() -> {
            schedules.put("desk.report", "yearly", Timing.cron("0 0 0 29 2 *", ZoneOffset.UTC), "x");
            schedules.runNow("desk.report", "yearly", null);
        });

        assertThat(only(awaitSpans("desk.report run", 1)).getParentSpanId()).isEqualTo(SpanId.getInvalid());
    }

    @Test
    void aMalformedStoredTraceDoesNotStopTheTask() {
        String id = tasks().prepare(() -> desk().report("x"))
                .startAfter(Duration.ofDays(1))
                .submit()
                .id();

        new JdbcTemplate(nodes.node("n1").bean(DataSource.class))
                .update(
                        "UPDATE ha_task SET caller_context = ?, due_at = submitted_at WHERE id = ?",
                        "\ntraceparent: 00-zz\nbaggage: %%=;\nnonsense",
                        id);

        SpanData run = only(awaitSpans("desk.report run", 1));
        assertThat(tag(run, "ha.outcome")).isEqualTo("succeeded");
        assertThat(run.getParentSpanId()).isEqualTo(SpanId.getInvalid());
    }

    @Test
    void aFailedAttemptOfADurableTaskStoresItsTraceId() {
        String id = nodes.node("n1")
                .bean(HaTasks.class)
                .prepare("desk.report", "broken")
                .submit()
                .id();
        TaskManager manager = nodes.node("n1").bean(TaskManager.class);

        await().until(() -> manager.reads().find(id).orElseThrow().state() == TaskState.FAILED);

        assertThat(manager.reads().find(id).orElseThrow().attempts().get(0).traceId())
                .isEqualTo(root().getTraceId());
    }
}
