package org.hatask.internal.durable.claim;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.hatask.internal.cluster.Rate;
import org.hatask.internal.cluster.TaskLimit;
import org.hatask.internal.durable.claim.ClaimPlanner.Demand;
import org.hatask.internal.durable.claim.ClaimPlanner.Plan;
import org.hatask.internal.durable.claim.ClaimPlanner.Selection;
import org.hatask.internal.health.Verdict.Answer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A demand is written as its name, its free slots, its prefetch and its traits. A plus marks a plan that prefetches. */
class ClaimPlannerTest {

    private static final int CEILING = 1000;

    private final ClaimPlanner planner = new ClaimPlanner();

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            equal names need one claim                | a 4 0; b 4 0                    | none        | [a, b] 4
            the least capacity limits a claim         | a 4 0; b 2 0                    | [a] 4       | [a, b] 2
            a name without capacity is left out       | a 2 0; b 0 0; c -3 2            | none        | [a] 2
            a quick name prefetches                   | a 0 30; b 2 0                   | [a] 30+     | [a, b] 2+
            a busy last slot allows no prefetch       | a 0 30 full; b 0 0 full         | none        | none
            all names compete for the last slot       | a 1 30 full; b 1 0 full         | none        | [a, b] 1
            a claim has a maximum size                | a 500 0                         | none        | [a] 100
            a declaration can forbid a prefetch       | a 1 30 mustNotWait              | none        | [a] 1
            a concurrency forbids a prefetch          | a 1 30 concurrency              | none        | [a] 1
            a concurrency per key allows a prefetch   | a 1 30 perKey                   | none        | [a] 31+
            a rate per key allows a prefetch          | a 1 30 perKey rate              | none        | [a] 31+
            a slow rate forbids a prefetch            | a 1 30 perKey slow              | none        | [a] 1
            an order allows a prefetch                | a 1 30 order                    | none        | [a] 31+
            the names of a limit are in one claim     | a 4 0 concurrency; b 1 0 concurrency; c 2 0 | [c] 2 | [a, b, c] 1
            an idle name keeps no order small         | a 0 30 order; b 2 0 order       | none        | [a, b] 30+
            an order lends no prefetch without a slot | a 0 30 order; b 0 0 order       | none        | [a] 30+
            an order overrides no declaration         | a 2 30 order; b 2 0 order mustNotWait | none  | [a, b] 2
            a trial is one task                       | a 4 30 trial; b 4 0             | [b] 4       | [a, b] 1
            an excluded node claims nothing           | a 4 30 yield                    | none        | none
            a drained name shrinks no claim           | a 4 30; b 4 0 drained           | none        | [a] 34+
            a drained name joins a smaller claim      | a 2 0; b 4 0 drained            | none        | [a, b] 2
            a drained name causes no claim            | a 0 0; b 4 0 drained            | none        | none
            """)
    void theCapacitiesDetermineTheClaims(String rule, String demands, String largest, String all) {
        assertThat(describe(demands, Selection.LARGEST, CEILING)).isEqualTo(largest);
        assertThat(describe(demands, Selection.ALL, CEILING)).isEqualTo(all);
    }

    @ParameterizedTest
    @CsvSource({"3, [a] 3", "0, none"})
    void unwrittenOutcomesLimitAClaim(int ceiling, String expected) {
        assertThat(describe("a 4 30", Selection.ALL, ceiling)).isEqualTo(expected);
    }

    @Test
    void everyFifthClaimThatFindsTasksTakesOverdueTasksFirst() {
        List<Boolean> overdueFirst = IntStream.of(1, 1, 0, 1, 1, 0, 1, 1)
                .mapToObj(tasks -> claim("a 1 0", tasks).overdueFirst())
                .toList();

        assertThat(overdueFirst).containsExactly(false, false, false, false, false, true, true, false);
    }

    @Test
    void aClaimRequestsOnlyAsManyTasksOfTheLastSizeAsTheStoreReturns() {
        planner.onClaimed(2, 1_800_000);
        assertThat(describe("a 500 0", Selection.ALL, CEILING)).isEqualTo("[a] 3");

        planner.onClaimed(3, 300);
        assertThat(describe("a 500 0", Selection.ALL, CEILING)).isEqualTo("[a] 100");
    }

    private Plan claim(String demands, int tasks) {
        Plan plan =
                planner.plan(parse(demands), _ -> true, Selection.ALL, CEILING).orElseThrow();
        planner.onClaimed(tasks, 0);
        return plan;
    }

    private String describe(String demands, Selection selection, int ceiling) {
        Predicate<String> isPending = name ->
                Stream.of(demands.split("; ")).anyMatch(text -> text.startsWith(name) && !text.endsWith("drained"));
        return planner.plan(parse(demands), isPending, selection, ceiling)
                .map(plan -> new TreeSet<>(plan.names()) + " " + plan.atMost() + (plan.prefetches() ? "+" : ""))
                .orElse("none");
    }

    private static List<Demand> parse(String demands) {
        return Stream.of(demands.split("; "))
                .map(text -> demand(List.of(text.split(" "))))
                .toList();
    }

    private static Demand demand(List<String> words) {
        List<TaskLimit> limits = Stream.of(
                        new TaskLimit("order", Set.of("a", "b"), 0, null, false, true),
                        new TaskLimit("perKey", Set.of("a", "b"), 2, null, true, false),
                        new TaskLimit("rate", Set.of("a", "b"), 0, new Rate(9, Duration.ofSeconds(1)), true, false),
                        new TaskLimit("slow", Set.of("a", "b"), 0, new Rate(9, Duration.ofMinutes(1)), true, false),
                        new TaskLimit("concurrency", Set.of("a", "b"), 5, null, false, false))
                .filter(limit -> words.contains(limit.name()))
                .toList();
        return new Demand(
                words.get(0),
                Integer.parseInt(words.get(1)),
                Integer.parseInt(words.get(2)),
                !words.contains("mustNotWait"),
                words.contains("full"),
                limits,
                words.contains("yield") ? Answer.YIELD : words.contains("trial") ? Answer.TRIAL : Answer.RUN);
    }
}
