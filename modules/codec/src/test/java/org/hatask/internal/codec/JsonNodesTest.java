package org.hatask.internal.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.io.IOException;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** A tree of Jackson 2 or 3 arrives with the same kinds of nodes, or is refused. */
class JsonNodesTest {

    private static final JsonNodeFactory JACKSON_2 = JsonNodeFactory.instance;
    private static final tools.jackson.databind.node.JsonNodeFactory JACKSON_3 =
            tools.jackson.databind.node.JsonNodeFactory.instance;

    private final StateFormat.Values values =
            new StateFormat(1024 * 1024, List.of()).values(Map.of("value", Object.class), JsonNodesTest.class);

    /** The same tree in both versions of Jackson. */
    private record Trees(JsonNode two, tools.jackson.databind.JsonNode three) {}

    @Test
    void aGeneratedTreeArrivesEqualAndWithTheSameText() throws IOException {
        for (int seed = 0; seed < 300; seed++) {
            Trees trees = generate(new Random(seed), 3);
            for (Object tree : List.of(trees.two(), trees.three())) {
                assertThat(copy(tree)).as("seed " + seed).isEqualTo(tree).hasToString(tree.toString());
            }
        }
    }

    private static Trees generate(Random random, int depth) {
        int number = 10 * random.nextInt(-100, 100);
        BigDecimal decimal = BigDecimal.valueOf(number, random.nextInt(4));
        byte[] bytes = decimal.unscaledValue().toByteArray();
        return switch (random.nextInt(depth == 0 ? 12 : 20)) {
            case 0 -> new Trees(JACKSON_2.nullNode(), JACKSON_3.nullNode());
            case 1 -> new Trees(JACKSON_2.missingNode(), JACKSON_3.missingNode());
            case 2 -> new Trees(JACKSON_2.booleanNode(number > 0), JACKSON_3.booleanNode(number > 0));
            case 3 -> new Trees(JACKSON_2.textNode("?"), JACKSON_3.stringNode("?"));
            case 4 -> new Trees(JACKSON_2.binaryNode(bytes), JACKSON_3.binaryNode(bytes));
            case 5 -> new Trees(JACKSON_2.numberNode((short) number), JACKSON_3.numberNode((short) number));
            case 6 -> new Trees(JACKSON_2.numberNode(number), JACKSON_3.numberNode(number));
            case 7 -> new Trees(JACKSON_2.numberNode((long) number), JACKSON_3.numberNode((long) number));
            case 8 -> new Trees(JACKSON_2.numberNode(number / 7f), JACKSON_3.numberNode(number / 7f));
            case 9 -> new Trees(JACKSON_2.numberNode(number / 7d), JACKSON_3.numberNode(number / 7d));
            case 10 -> new Trees(JACKSON_2.numberNode(decimal), JACKSON_3.numberNode(decimal));
            case 11 ->
                new Trees(JACKSON_2.numberNode(decimal.toBigInteger()), JACKSON_3.numberNode(decimal.toBigInteger()));
            case 12, 13, 14, 15 -> {
                Trees first = generate(random, depth - 1);
                Trees second = generate(random, depth - 1);
                yield new Trees(
                        JACKSON_2.arrayNode().add(first.two()).add(second.two()).add(first.two()),
                        JACKSON_3
                                .arrayNode()
                                .add(first.three())
                                .add(second.three())
                                .add(first.three()));
            }
            default -> {
                Trees child = generate(random, depth - 1);
                yield new Trees(
                        JACKSON_2.objectNode().put("z", 1).set("a", child.two()),
                        JACKSON_3.objectNode().put("z", 1).set("a", child.three()));
            }
        };
    }

    @Test
    void aWrappedObjectIsRefused() {
        for (Object tree : List.of(JACKSON_2.objectNode().putPOJO("a", List.of(1)), JACKSON_3.pojoNode(1))) {
            assertThatThrownBy(() -> values.write(tree)).hasMessageContainingAll("putPOJO", "readTree");
        }
    }

    @Test
    void wrappedBytesArriveAsABinaryNode() throws IOException {
        assertThat(copy(JACKSON_3.pojoNode(new byte[] {1}))).isEqualTo(JACKSON_3.binaryNode(new byte[] {1}));
    }

    private Object copy(Object tree) throws IOException {
        return values.read(values.write(tree), null)[0];
    }
}
