package org.hatask.internal.codec;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** No reference of a cycle silently becomes null. */
class CyclesTest {

    static class Holder {
        Object content;
    }

    static class Failure extends RuntimeException {
        Object content;
    }

    private final StateFormat.Values values =
            new StateFormat(1024 * 1024, List.of()).values(Map.of("value", Object.class), CyclesTest.class);

    /** Lombok's {@code @Getter(lazy = true)} stores null in this way. */
    @Test
    void anAtomicReferenceCanHoldItself() throws Exception {
        AtomicReference<Object> cache = new AtomicReference<>();
        cache.set(cache);
        Holder holder = new Holder();
        holder.content = cache;

        Holder copy = (Holder) values.read(values.write(holder), null)[0];

        assertThat(copy.content).isInstanceOf(AtomicReference.class);
        assertThat(((AtomicReference<?>) copy.content).get()).isSameAs(copy.content);
    }

    @Test
    void aCycleThatCannotBeRecreatedIsNotWritten() {
        Holder holder = new Holder();
        holder.content = arrayOfItself();

        assertThatThrownBy(() -> values.write(holder)).hasMessageContainingAll("cycle", "use an ArrayList");
    }

    @Test
    void aReferenceThatNamesNoObjectIsNotRead() {
        String stored = "[{\".type\":\"" + Holder.class.getName() + "\",\"content\":{\".ref\":0}}]";

        assertThatThrownBy(() -> values.read(stored.getBytes(UTF_8), null)).hasMessageContaining("cycle");
    }

    @Test
    void anExceptionArrivesWithoutACycleThatCannotBeRecreated() throws Exception {
        Failure failure = new Failure();
        failure.content = arrayOfItself();
        StateFormat.Values errors =
                new StateFormat(1024 * 1024, List.of()).values(Map.of("error", Throwable.class), CyclesTest.class);

        assertThat(((Failure) errors.read(errors.write(failure), null)[0]).content)
                .isNull();
    }

    private static Object arrayOfItself() {
        Object[] array = new Object[1];
        array[0] = array;
        return array;
    }
}
