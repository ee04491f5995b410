package org.hatask.internal.dispatch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.hatask.HaTask;
import org.hatask.internal.attempt.Outcome;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.Test;

class ValueCopierTest {

    static class Basket {
        final List<String> things = new ArrayList<>();
    }

    static class Desk {
        @HaTask(name = "copier.put")
        public Basket put(Basket basket, String thing) {
            basket.things.add(thing);
            return basket;
        }
    }

    private final TaskDefinition put = Tasks.of(Desk.class, "put");
    private final ValueCopier byValue = new ValueCopier(Tasks.CODEC);

    @Test
    void everyAttemptGetsTheArgumentsAsTheyWereAtTheCall() {
        Basket basket = new Basket();
        ValueCopier.ArgumentSnapshot arguments = byValue.snapshot(put, new Object[] {basket, "apple"});
        basket.things.add("later");

        Basket first = (Basket) arguments.get()[0];
        first.things.add("changed");
        Basket second = (Basket) arguments.get()[0];

        assertThat(first).isNotSameAs(basket);
        assertThat(second.things).isEmpty();
    }

    @Test
    void immutableValuesAreNotCopied() {
        Object[] given = {null, new String("apple")};

        assertThat(byValue.snapshot(put, given).get()).isSameAs(given);
        assertThat(byValue.copyOutcome(put, new Outcome.Succeeded("apple"))).isEqualTo(new Outcome.Succeeded("apple"));
    }
}
