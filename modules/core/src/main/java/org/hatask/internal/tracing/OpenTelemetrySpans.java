package org.hatask.internal.tracing;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import io.opentelemetry.api.GlobalOpenTelemetry;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.TracerProvider;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.context.propagation.TextMapPropagator;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;

/**
 * Turns the observations of {@link TaskObservations} into OpenTelemetry's spans, for an application without a tracer for Micrometer.
 * Ignores all other observations, because an agent makes its own spans of requests and statements. Thread-safe.
 */
final class OpenTelemetrySpans implements ObservationHandler<Observation.Context> {

    private static final TextMapGetter<Map<String, String>> HEADERS = new TextMapGetter<>() {
        @Override
        public Iterable<String> keys(Map<String, String> headers) {
            return headers.keySet();
        }

        @Override
        public @Nullable String get(@Nullable Map<String, String> headers, String name) {
            return headers == null ? null : headers.get(name);
        }
    };

    private final Tracer tracer;
    private final TextMapPropagator propagator;

    /** The open scopes of each thread, the innermost first. One observation can have a scope on several threads. */
    @SuppressWarnings("ThreadLocalUsage") // An application has one handler.
    private final ThreadLocal<Deque<Scope>> scopes = ThreadLocal.withInitial(ArrayDeque::new);

    OpenTelemetrySpans(OpenTelemetry openTelemetry) {
        tracer = openTelemetry.getTracer("org.hatask");
        propagator = openTelemetry.getPropagators().getTextMapPropagator();
    }

    /** Returns the handler for the agent, or else for the application's bean of the type {@link OpenTelemetry}. */
    static Optional<ObservationHandler<?>> find(BeanFactory beans) {
        // Without an agent, reading the global instance would keep the application from setting it.
        OpenTelemetry openTelemetry = hasAgent()
                ? GlobalOpenTelemetry.get()
                : beans.getBeanProvider(OpenTelemetry.class).getIfUnique();
        // Spring Boot also declares such a bean for logs or metrics alone.
        // Without a propagator, no trace could follow a task.
        return Optional.ofNullable(openTelemetry)
                .filter(found ->
                        !found.getPropagators().getTextMapPropagator().fields().isEmpty())
                .map(OpenTelemetrySpans::new);
    }

    /** The API cannot tell. But OpenTelemetry's agent replaces the API's spans, and Datadog's bridge replaces its tracers. */
    @SuppressWarnings("ReferenceEquality") // The provider is a singleton.
    private static boolean hasAgent() {
        Span span = Span.wrap(
                SpanContext.create("1".repeat(32), "1".repeat(16), TraceFlags.getDefault(), TraceState.getDefault()));
        return !span.getClass().getPackageName().equals(Span.class.getPackageName())
                || OpenTelemetry.noop().getTracerProvider() != TracerProvider.noop();
    }

    @Override
    public boolean supportsContext(Observation.Context observation) {
        return TaskObservations.isOwn(observation.getName());
    }

    @Override
    public void onStart(Observation.Context observation) {
        Context parent = Context.current();
        SpanKind kind = SpanKind.INTERNAL;
        if (observation instanceof ReceiverContext<?> receiver) {
            // A run continues only the trace of its headers. Without headers, it starts a new trace.
            parent = propagator.extract(Context.root(), headers(receiver.getCarrier()), HEADERS);
            kind = SpanKind.valueOf(receiver.getKind().name());
        } else if (observation instanceof SenderContext<?> sender) {
            kind = SpanKind.valueOf(sender.getKind().name());
        }
        SpanBuilder span = tracer.spanBuilder(Objects.requireNonNull(observation.getContextualName()))
                .setSpanKind(kind);
        // For a parent without a span, Datadog's bridge would take the span that a virtual thread has inherited.
        boolean hasParent = Span.fromContext(parent).getSpanContext().isValid();
        Context context = parent.with((hasParent ? span.setParent(parent) : span.setNoParent()).startSpan());
        observation.put(Context.class, context);
        if (observation instanceof SenderContext<?> sender) {
            Map<String, String> headers = headers(sender.getCarrier());
            propagator.inject(context, headers, (carrier, name, value) -> headers.put(name, value));
        }
    }

    @SuppressWarnings("unchecked") // TaskObservations has no other carrier.
    private static Map<String, String> headers(@Nullable Object carrier) {
        return (Map<String, String>) Objects.requireNonNull(carrier);
    }

    @Override
    @SuppressWarnings("MustBeClosedChecker") // onScopeClosed closes the scope.
    public void onScopeOpened(Observation.Context observation) {
        scopes.get().push(context(observation).makeCurrent());
    }

    @Override
    public void onScopeClosed(Observation.Context observation) {
        scopes.get().pop().close();
    }

    @Override
    public void onStop(Observation.Context observation) {
        Span span = Span.fromContext(context(observation));
        observation.getAllKeyValues().forEach(tag -> span.setAttribute(tag.getKey(), tag.getValue()));
        Throwable error = observation.getError();
        if (error != null) {
            span.setStatus(StatusCode.ERROR).recordException(error);
        }
        span.end();
    }

    private static Context context(Observation.Context observation) {
        return observation.getRequired(Context.class);
    }
}
