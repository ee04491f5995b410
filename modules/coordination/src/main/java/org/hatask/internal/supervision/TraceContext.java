package org.hatask.internal.supervision;

import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.context.Context;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/**
 * The trace that OpenTelemetry keeps for a thread. A Java agent keeps its trace there too, but in no observation and not in the MDC.
 * Without OpenTelemetry's API on the class path, this class does nothing. Immutable.
 */
public sealed class TraceContext {

    private static final TraceContext WITHOUT_API = new TraceContext();
    private static final boolean HAS_API =
            ClassUtils.isPresent("io.opentelemetry.api.trace.Span", TraceContext.class.getClassLoader());

    /** Gives the thread its previous trace back when it is closed, on the same thread. */
    public interface Scope extends AutoCloseable {

        @Override
        void close();
    }

    private TraceContext() {}

    /** Returns whether OpenTelemetry's API is on the class path. */
    public static boolean hasApi() {
        return HAS_API;
    }

    /** Returns the trace of the current thread. */
    public static TraceContext current() {
        return HAS_API ? WithApi.ofThread() : WITHOUT_API;
    }

    /** Returns the context of the current thread without its span. The baggage stays. */
    public static TraceContext none() {
        return HAS_API ? WithApi.withoutSpan() : WITHOUT_API;
    }

    /** Returns a trace whose spans are dropped by the samplers that follow the parent, and by those that keep a ratio of the ids. */
    public static TraceContext unsampled() {
        return HAS_API ? WithApi.withUnsampledSpan() : WITHOUT_API;
    }

    /** Makes this trace that of the current thread. */
    public Scope open() {
        return () -> {};
    }

    /** Returns a job that runs in this trace. */
    public Runnable wrap(Runnable job) {
        return job;
    }

    /** Returns null if there is no span. */
    public @Nullable String traceId() {
        return null;
    }

    /** Is loaded only if the API is present. */
    private static final class WithApi extends TraceContext {

        /** A sampler by ratio reads the last 16 digits as a number, and drops the highest numbers first. */
        private static final Span UNSAMPLED = Span.wrap(SpanContext.create(
                "00000000000000007fffffffffffffff",
                "0000000000000001",
                TraceFlags.getDefault(),
                TraceState.getDefault()));

        private final Context context;

        private WithApi(Context context) {
            this.context = context;
        }

        static TraceContext ofThread() {
            return new WithApi(Context.current());
        }

        /** {@code Context.root()} would not do: if Spring Boot has wrapped the storage of contexts, the agent then keeps its span. */
        static TraceContext withoutSpan() {
            // Micrometer's tracer would log the id of an invalid span, which consists of zeros.
            return Span.current().getSpanContext().isValid()
                    ? new WithApi(Context.current().with(Span.getInvalid()))
                    : ofThread();
        }

        static TraceContext withUnsampledSpan() {
            return new WithApi(Context.current().with(UNSAMPLED));
        }

        @Override
        @SuppressWarnings("MustBeClosedChecker") // The caller closes the returned scope.
        public Scope open() {
            return context.makeCurrent()::close;
        }

        @Override
        public Runnable wrap(Runnable job) {
            return context.wrap(job);
        }

        @Override
        public @Nullable String traceId() {
            SpanContext span = Span.fromContext(context).getSpanContext();
            return span.isValid() ? span.getTraceId() : null;
        }
    }
}
