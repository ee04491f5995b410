package org.hatask.internal.execute.pool;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.api.baggage.Baggage;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.TraceFlags;
import io.opentelemetry.api.trace.TraceState;
import io.opentelemetry.context.Context;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.hatask.internal.supervision.EngineThreads;
import org.hatask.internal.supervision.GuardedScheduler;
import org.junit.jupiter.api.Test;
import org.slf4j.MDC;

/** Tests that no job inherits a trace from its thread. The tests pass a context to the thread, as the OpenTelemetry agent does. */
class UntracedJobsTest {

    private static final Context REQUEST = Context.root()
            .with(Span.wrap(SpanContext.create(
                    "1".repeat(32), "1".repeat(16), TraceFlags.getSampled(), TraceState.getDefault())))
            .with(Baggage.builder().put("tenant", "acme").build());
    private static final String NO_TRACE = "span false, tenant null, log null";

    private final List<String> seen = new ArrayList<>();

    private void recordTrace() {
        seen.add("span " + Span.current().getSpanContext().isValid() + ", tenant "
                + Baggage.current().getEntryValue("tenant") + ", log " + MDC.get("traceId"));
    }

    @Test
    void theJobsOfAPoolAreNotInTheTraceOfTheCallerThatWokeTheThread() {
        Queue<Runnable> wokenThreads = new ArrayDeque<>();
        FairPool pool = new FairPool(1, Context.taskWrapping(wokenThreads::add), true);
        MDC.put("traceId", "request");
        REQUEST.wrap((Runnable) () -> pool.execute("report", this::recordTrace)).run();
        pool.execute("report", this::recordTrace);

        wokenThreads.remove().run();

        assertThat(seen).containsExactly(NO_TRACE, NO_TRACE);
    }

    @Test
    void aBackgroundJobIsNotInTheTraceOfItsThread() throws Exception {
        GuardedScheduler scheduler = new GuardedScheduler(1, work -> EngineThreads.create("test", REQUEST.wrap(work)));
        try {
            scheduler.schedule(this::recordTrace, 0, TimeUnit.SECONDS).get(1, TimeUnit.MINUTES);
        } finally {
            scheduler.shutdownNow();
        }

        assertThat(seen).containsExactly(NO_TRACE);
    }
}
