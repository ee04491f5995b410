package org.hatask.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.observation.MeterObservationHandler;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.propagation.Propagator;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.hatask.integration.Boot;
import org.hatask.internal.attempt.TaskObserver;
import org.hatask.internal.execute.RecordingObserver;
import org.hatask.internal.execute.Tasks;
import org.hatask.internal.metrics.TaskTimers;
import org.hatask.internal.tracing.ObservationListeners;
import org.hatask.support.Extended;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Tests which observations are created. The application cannot reach ZooKeeper, so its only call ends without an attempt. */
@Extended
class HaTracingAutoConfigurationTest {

    private final WebApplicationContextRunner unobserved = HaMetricsAutoConfigurationTest.ENGINE;

    private final WebApplicationContextRunner runner = unobserved
            .withConfiguration(Boot.OBSERVATION)
            .withConfiguration(Boot.METRICS)
            .withBean(SimpleMeterRegistry.class, SimpleMeterRegistry::new);

    /** Records the observations that have stopped. */
    static final class Handler implements ObservationHandler<Observation.Context> {

        final List<String> ended = new CopyOnWriteArrayList<>();

        @Override
        public void onStop(Observation.Context context) {
            ended.add(context.getName() + " " + context.getLowCardinalityKeyValues());
        }

        @Override
        public boolean supportsContext(Observation.Context context) {
            return true;
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class WithCustomizer {

        final Handler handler = new Handler();

        @Bean
        Boot.ObservationCustomizer customizer() {
            return registry -> registry.observationConfig().observationHandler(handler);
        }
    }

    private static void call(ApplicationContext context) {
        HaMetricsAutoConfigurationTest.failingCall(context.getBean(HaMetricsAutoConfigurationTest.Desk.class));
    }

    private static TaskObserver.CallObserver observedCall(ApplicationContext context) {
        return ObservationListeners.observer(context, "n1")
                .orElseThrow()
                .callStarted(Tasks.of(HaMetricsAutoConfigurationTest.Desk.class, "any"), "t1");
    }

    @Test
    void tasksRunWithoutMicrometerObservation() {
        unobserved
                .withClassLoader(new FilteredClassLoader(ObservationRegistry.class))
                .run(context -> {
                    assertThat(context).hasNotFailed().doesNotHaveBean(TaskObserver.class);
                    call(context);
                });
    }

    @Test
    void withoutARegistryNothingIsObserved() {
        unobserved.run(context ->
                assertThat(ObservationListeners.observer(context, "n1")).isEmpty());
    }

    @Test
    void noObservationIsCreatedIfOnlyMeterHandlersExist() {
        runner.run(context -> {
            assertThat(context).hasSingleBean(MeterObservationHandler.class);
            assertThat(observedCall(context)).isSameAs(TaskObserver.CallObserver.NONE);
        });
    }

    @Test
    void aCallIsObservedAndNotMeasuredTwice() {
        runner.withBean(Handler.class, Handler::new).run(context -> {
            call(context);

            assertThat(context.getBean(Handler.class).ended)
                    .singleElement()
                    .asString()
                    .startsWith("ha.execution ")
                    .contains("desk.any", "not_run");
            MeterRegistry meters = context.getBean(MeterRegistry.class);
            assertThat(meters.get("ha.task.calls").timer().count()).isOne();
            assertThat(meters.getMeters())
                    .extracting(meter -> meter.getId().getName())
                    .noneMatch(name -> name.startsWith("ha.execution"));
        });
    }

    @Test
    void aHandlerAddedByACustomizerIsDetected() {
        runner.withUserConfiguration(WithCustomizer.class).run(context -> {
            call(context);

            assertThat(context.getBean(WithCustomizer.class).handler.ended).hasSize(1);
        });
    }

    @Test
    void springBootsEnablePropertySwitchesTheObservationsOff() {
        runner.withBean(Handler.class, Handler::new)
                .withPropertyValues("management.observations.enable.ha=false")
                .run(context -> {
                    call(context);

                    assertThat(context.getBean(Handler.class).ended).isEmpty();
                    assertThat(observedCall(context)).isSameAs(TaskObserver.CallObserver.NONE);
                });
    }

    private WebApplicationContextRunner withOpenTelemetry(InMemorySpanExporter spans) {
        return runner.withBean(
                        OpenTelemetry.class,
                        () -> OpenTelemetrySdk.builder()
                                .setPropagators(ContextPropagators.create(W3CTraceContextPropagator.getInstance()))
                                .setTracerProvider(SdkTracerProvider.builder()
                                        .addSpanProcessor(SimpleSpanProcessor.create(spans))
                                        .build())
                                .build())
                .withBean(Tracer.class, () -> Tracer.NOOP);
    }

    @Test
    void anOpenTelemetryBeanGetsOnlyOurOwnObservationsAsSpans() {
        InMemorySpanExporter spans = InMemorySpanExporter.create();
        withOpenTelemetry(spans).run(context -> {
            Span request = context.getBean(OpenTelemetry.class)
                    .getTracer("test")
                    .spanBuilder("request")
                    .startSpan();
            try (Scope scope = request.makeCurrent()) {
                call(context);
                Observation.start("of.spring", context.getBean(ObservationRegistry.class))
                        .stop();
            }

            assertThat(spans.getFinishedSpanItems()).singleElement().satisfies(span -> {
                assertThat(span.getName()).isEqualTo("desk.any");
                assertThat(span.getParentSpanContext()).isEqualTo(request.getSpanContext());
                assertThat(span.getStatus().getStatusCode()).isEqualTo(StatusCode.ERROR);
                assertThat(span.getAttributes().get(AttributeKey.stringKey("ha.outcome")))
                        .isEqualTo("not_run");
            });
        });
    }

    @Test
    void anOpenTelemetryBeanThatServesOnlyLogsCausesNoObservation() {
        runner.withBean(OpenTelemetry.class, () -> OpenTelemetrySdk.builder().build())
                .run(context -> assertThat(observedCall(context)).isSameAs(TaskObserver.CallObserver.NONE));
    }

    @Test
    void aTracerForMicrometerOrTheEnablePropertyTurnsOurOwnSpansOff() {
        InMemorySpanExporter spans = InMemorySpanExporter.create();
        for (WebApplicationContextRunner application : List.of(
                withOpenTelemetry(spans).withBean(Propagator.class, () -> Propagator.NOOP),
                withOpenTelemetry(spans).withPropertyValues("management.observations.enable.ha=false"))) {
            application.run(context -> {
                call(context);

                assertThat(spans.getFinishedSpanItems()).isEmpty();
            });
        }
    }

    @Test
    void anObserverOfTheApplicationCoexistsWithTracing() {
        runner.withBean(Handler.class, Handler::new)
                .withBean(RecordingObserver.class, RecordingObserver::new)
                .run(context -> {
                    call(context);

                    assertThat(context).doesNotHaveBean(TaskTimers.class);
                    assertThat(context.getBean(RecordingObserver.class).events)
                            .last()
                            .isEqualTo("ended NOT_RUN NoNodeAvailableException");
                    assertThat(context.getBean(Handler.class).ended).hasSize(1);
                });
    }
}
