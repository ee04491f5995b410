package org.hatask.internal.execute;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.hatask.TaskContext;
import org.junit.jupiter.api.Test;

class StopCallbacksTest {

    private final TaskContext context = mock(TaskContext.class);
    private final List<String> closed = new ArrayList<>();
    private boolean heapIsFull;

    private final StopCallbacks callbacks = new StopCallbacks(callback -> {
        if (heapIsFull) {
            throw new OutOfMemoryError("from the test");
        }
        callback.run();
    });

    private TaskContext.Registration register(String name) {
        return callbacks.register(context, () -> closed.add(name));
    }

    @Test
    void aStopClosesEachRemainingRegistrationOnce() {
        AutoCloseable resource = () -> closed.add("registered twice");
        TaskContext.Registration removed = callbacks.register(context, resource);
        callbacks.register(context, resource);
        removed.close();
        removed.close();

        callbacks.stop();
        callbacks.stop();

        assertThat(closed).containsExactly("registered twice");
        assertThat(callbacks.tryDiscard()).isFalse();
    }

    @Test
    void aRegistrationAfterTheStopClosesAtOnceAndThrowsNothing() {
        callbacks.stop();

        callbacks.register(context, () -> {
            throw new IOException("from the test");
        });
        register("late");

        assertThat(closed).containsExactly("late");
    }

    @Test
    void aStopAfterTheEndClosesNothing() {
        register("before the end");
        assertThat(callbacks.tryDiscard()).isTrue();

        callbacks.stop();
        register("after the end");
        callbacks.stop();

        assertThat(closed).isEmpty();
    }

    @Test
    void aCallbackThatFoundNoMemoryStartsLaterEvenIfItWasRemovedMeanwhile() {
        TaskContext.Registration registration = register("process");
        heapIsFull = true;
        callbacks.stop();
        registration.close();

        heapIsFull = false;
        callbacks.stop();

        assertThat(closed).containsExactly("process");
    }
}
