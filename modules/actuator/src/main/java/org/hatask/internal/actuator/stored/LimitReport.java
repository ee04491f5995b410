package org.hatask.internal.actuator.stored;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.time.Duration;
import java.util.Set;
import org.hatask.internal.cluster.Rate;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.definition.Rates;
import org.hatask.internal.durable.flow.LimitStatus;
import org.hatask.internal.durable.model.LimitOverride;
import org.jspecify.annotations.Nullable;

/**
 * One limit in the section {@code limits} of {@code HaEndpoint}. {@link LimitStatus} describes the components.
 *
 * @param declared null if no member declares the limit, so that only an operator's values are left
 */
@JsonInclude(JsonInclude.Include.NON_NULL)
public record LimitReport(
        String name,
        Set<String> tasks,
        boolean perKey,
        boolean ordered,
        @Nullable LimitValues declared,
        LimitValues effective,
        boolean overridden,
        boolean nodesDisagree,
        long running,
        long waiting,
        @Nullable Duration oldestDue) {

    /** The values of a limit. Null means unlimited. */
    @JsonInclude(JsonInclude.Include.NON_NULL)
    public record LimitValues(
            @Nullable Integer concurrency, @Nullable String rate) {

        static LimitValues of(TaskLimit limit) {
            return of(limit.concurrency() == 0 ? null : limit.concurrency(), limit.rate());
        }

        static LimitValues of(@Nullable Integer concurrency, @Nullable Rate rate) {
            return new LimitValues(concurrency, rate == null ? null : Rates.format(rate));
        }
    }

    static LimitReport of(LimitStatus status) {
        TaskLimit limit = status.effective();
        return new LimitReport(
                limit.name(),
                limit.tasks(),
                limit.perKey(),
                limit.ordered(),
                LimitValues.of(status.declared()),
                LimitValues.of(limit),
                status.overridden(),
                status.nodesDisagree(),
                status.running(),
                status.waiting(),
                status.oldestDue());
    }

    static LimitReport undeclared(String name, LimitOverride override) {
        LimitValues values = LimitValues.of(override.concurrency(), override.rate());
        return new LimitReport(name, Set.of(), false, false, null, values, true, false, 0, 0, null);
    }
}
