package org.hatask.annotations;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.hatask.Balance;
import org.hatask.Delivery;
import org.hatask.HaTask;
import org.hatask.internal.execute.TaskDefaults;
import org.hatask.internal.execute.TaskDefinitionFactory;
import org.hatask.internal.execute.TaskWarnings;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

@ExtendWith(OutputCaptureExtension.class)
class EntityParameterTest {

    static class Shipping {

        @HaTask(delivery = Delivery.DURABLE)
        public void ship(
                long id,
                Path recursiveType,
                Purchase one,
                Purchase[] array,
                Map<String, List<? extends Purchase>> nested) {}

        @HaTask
        public void price(Purchase direct) {}
    }

    @Test
    void anEntityParameterOfADurableTaskGetsAWarning(CapturedOutput output) {
        TaskDefaults defaults = new TaskDefaults(Duration.ofMinutes(10), Duration.ofSeconds(1));
        TaskDefinitionFactory factory = new TaskDefinitionFactory(
                text -> text, defaults, role -> role, Map.of(), Balance.ROUND_ROBIN, Map.of());

        TaskWarnings.check(
                Shipping.class, factory.definitions("shipping", Shipping.class).values());

        assertThat(output)
                .contains("'one'", "'array'", "'nested'", "Pass the id")
                .doesNotContain("'id'", "'recursiveType'", "'direct'");
    }
}
