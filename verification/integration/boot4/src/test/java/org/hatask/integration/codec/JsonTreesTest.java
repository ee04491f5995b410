package org.hatask.integration.codec;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.hatask.internal.codec.StateFormat;
import org.junit.jupiter.api.Test;

/** An application can have both versions of Jackson. HA Task's own copy of Jackson is a third one. */
class JsonTreesTest {

    private static final String JSON = "{\"tags\":[\"new\",1.5,null],\"count\":3}";

    record Trees(com.fasterxml.jackson.databind.JsonNode second, tools.jackson.databind.JsonNode third) {}

    @Test
    void theApplicationsTreesOfJackson2And3AreCopied() throws Exception {
        Trees trees = new Trees(
                new com.fasterxml.jackson.databind.ObjectMapper().readTree(JSON),
                new tools.jackson.databind.ObjectMapper().readTree(JSON));
        StateFormat.Values values = new StateFormat(10_000, List.of()).values(Map.of("trees", Trees.class), getClass());

        assertThat(values.read(values.write(trees), null)).containsExactly(trees);
    }
}
