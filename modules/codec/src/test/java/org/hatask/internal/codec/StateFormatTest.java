package org.hatask.internal.codec;

import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class StateFormatTest {

    private final StateFormat format = new StateFormat(1024 * 1024, List.of());

    static List<Object> values() {
        return SampleValues.all();
    }

    @ParameterizedTest
    @MethodSource("values")
    void aValueDeclaredWithItsOwnClassIsCopiedUnchanged(Object value) throws Exception {
        assertArrives(value.getClass(), value);
    }

    @ParameterizedTest
    @MethodSource("values")
    void aValueDeclaredAsObjectIsCopiedUnchanged(Object value) throws Exception {
        assertArrives(Object.class, value);
    }

    private void assertArrives(Type declared, Object value) throws Exception {
        StateFormat.Values values = format.values(Map.of("value", declared), SampleValues.class);
        byte[] json = values.write(value);
        Object arrived = values.read(json, null)[0];

        SampleValues.assertSame(arrived, value, new String(json, StandardCharsets.UTF_8));
        SampleValues.assertSame(values.readMigrated(json, tree -> tree)[0], value, "after a migration");
    }
}
