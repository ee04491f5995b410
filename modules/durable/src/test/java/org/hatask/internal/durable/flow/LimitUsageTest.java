package org.hatask.internal.durable.flow;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.hatask.internal.cluster.Rate;
import org.hatask.internal.cluster.TaskLimit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LimitUsageTest {

    @ParameterizedTest
    @CsvSource({"1, 1000", "5, 1000", "20, 1000", "200, 1000", "100, 10000"})
    void lateClaimsReachNearlyTheRateAndNeverExceedTheCountOfAPeriod(int count, int periodMillis) {
        Rate rate = new Rate(count, Duration.ofMillis(periodMillis));
        List<TaskLimit> limits = List.of(new TaskLimit("api", Set.of("mail"), 0, rate, false, false));
        Random random = new Random(1);
        List<Long> starts = new ArrayList<>();
        Instant lastStart = Instant.EPOCH;
        int periods = 10;

        for (long now = 100_000; now < 100_000 + periods * periodMillis; now += 10 + random.nextInt(30)) {
            LimitUsage usage = new LimitUsage(limits, List.of(), Instant.ofEpochMilli(now));
            LimitUsage.RateId id = usage.rateIds("mail", Lane.NO_KEY).get(0);
            usage.addLastStart(id, lastStart);
            while (usage.available("mail", Lane.NO_KEY) > 0) {
                usage.addStart("mail", Lane.NO_KEY, false);
                starts.add(now);
                lastStart = usage.newStarts().get(id).at();
            }
        }

        assertThat(starts).hasSizeGreaterThanOrEqualTo(periods * count * 94 / 100);
        for (int i = count; i < starts.size(); i++) {
            assertThat(starts.get(i) - starts.get(i - count)).isGreaterThanOrEqualTo(periodMillis);
        }
    }

    @ParameterizedTest
    @CsvSource({"1, 1000", "2, 1000", "20, 1000", "200, 1000", "100, 10000"})
    void tasksThatWaitForASlotNeverExceedTheCountOfAPeriod(int count, int periodMillis) {
        Rate rate = new Rate(count, Duration.ofMillis(periodMillis));
        List<TaskLimit> limits = List.of(new TaskLimit("api", Set.of("mail"), 0, rate, true, false));
        Random random = new Random(1);
        List<Long> starts = new ArrayList<>();
        Instant lastStart = Instant.EPOCH;
        int periods = 30;

        for (long now = 100_000; now < 100_000 + periods * periodMillis; now += 5 + random.nextInt(40)) {
            boolean inAdvance = random.nextBoolean();
            LimitUsage usage = new LimitUsage(limits, List.of(), Instant.ofEpochMilli(now));
            LimitUsage.RateId id = usage.rateIds("mail", "shop").getFirst();
            usage.addLastStart(id, lastStart);
            while (usage.available("mail", "shop") > 0) {
                usage.addStart("mail", "shop", inAdvance);
                starts.add(now + (inAdvance ? LimitUsage.MAX_WAIT.toMillis() : 0));
                lastStart = usage.newStarts().get(id).at();
            }
        }

        starts.sort(null);
        assertThat(starts).hasSizeGreaterThanOrEqualTo(periods * count * 85 / 100);
        for (int i = count; i < starts.size(); i++) {
            assertThat(starts.get(i) - starts.get(i - count)).isGreaterThanOrEqualTo(periodMillis);
        }
    }
}
