package org.hatask.internal.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class PhrasesTest {

    @Test
    void onlyOneIsSingular() {
        assertThat(Phrases.count(0, "task was", "tasks were")).isEqualTo("0 tasks were");
        assertThat(Phrases.count(1, "task was", "tasks were")).isEqualTo("1 task was");
        assertThat(Phrases.count(2, "task was", "tasks were")).isEqualTo("2 tasks were");
    }

    @Test
    void anyNumberOfNamesGivesASentence() {
        assertThat(Phrases.existing("group", List.of())).isEqualTo("There are no groups.");
        assertThat(Phrases.existing("group", List.of("a"))).isEqualTo("The only group is a.");
        assertThat(Phrases.existing("group", List.of("a", "b"))).isEqualTo("The groups are a and b.");
        assertThat(Phrases.existing("group", List.of("a", "b", "c"))).isEqualTo("The groups are a, b and c.");
    }
}
