package org.hatask.internal.autoconfigure.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.hatask.internal.autoconfigure.properties.HaProperties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.env.MapPropertySource;

class ClusterNameTest {

    private static final String APPLICATION = "spring.application.name";

    private static String nameWith(Map<String, Object> properties) {
        try (GenericApplicationContext context = new GenericApplicationContext()) {
            context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("test", properties));
            context.registerBean(Shop.class);
            context.refresh();
            return ClusterName.of(Binder.get(context.getEnvironment()).bindOrCreate("ha", HaProperties.class), context);
        }
    }

    @Test
    void aPaddedOrQuotedNameIsRefusedWithTheNameOfItsData() {
        String noBreak = "desk\u00a0";
        Map.of(
                        "desk ",
                        "desk-",
                        "desk\r",
                        "desk-",
                        "\tdesk",
                        "-desk",
                        "\"desk\"",
                        "-desk-",
                        "'desk'",
                        "-desk-",
                        noBreak,
                        "desk--" + Integer.toHexString(noBreak.hashCode()),
                        " ",
                        Shop.class.getName())
                .forEach((written, stored) -> {
                    assertThatThrownBy(() -> nameWith(Map.of(APPLICATION, written)))
                            .hasMessageContainingAll(
                                    APPLICATION, "second master", "ha.cluster=" + stored + " on all nodes");
                    assertThat(nameWith(Map.of(APPLICATION, written, "ha.cluster", stored)))
                            .isEqualTo(stored);
                });
    }

    @ParameterizedTest
    @CsvSource(
            value = {"Pricing Desk, Pricing-Desk", "Traders', Traders-"},
            quoteCharacter = '"')
    void innerSpacesAndAnApostropheStayAllowed(String written, String stored) {
        assertThat(nameWith(Map.of(APPLICATION, written))).isEqualTo(stored);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " ", "${STAGE}", "${UNSET:}"})
    void anEmptyClusterIsRefusedWithTheNameThatWasUsedSoFar(String cluster) {
        assertThatThrownBy(() -> nameWith(Map.of(APPLICATION, "desk", "ha.cluster", cluster, "STAGE", "")))
                .hasMessageContainingAll("ha.cluster is empty", "Set ha.cluster=desk,", "separate installation");
    }

    @Test
    void dotsAreNoName() {
        assertThatThrownBy(() -> nameWith(Map.of("ha.cluster", ".."))).hasStackTraceContaining("not only dots");
    }

    @Test
    void anApplicationWithoutANameHasAClusterOfItsOwn() {
        assertThat(nameWith(Map.of())).isEqualTo(Shop.class.getName());
    }

    @Test
    void applicationsWithNonLatinNamesHaveDifferentClusters() {
        assertThat(nameWith(Map.of(APPLICATION, "заказ"))).isNotEqualTo(nameWith(Map.of(APPLICATION, "склад")));
    }
}
