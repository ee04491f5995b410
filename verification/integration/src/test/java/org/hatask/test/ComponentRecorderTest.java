package org.hatask.test;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import java.util.OptionalLong;
import org.hatask.TaskContext;
import org.hatask.internal.masteronly.ComponentParts;
import org.junit.jupiter.api.Test;
import org.springframework.context.Lifecycle;

class ComponentRecorderTest {

    private final ComponentRecorder recorder = new ComponentRecorder();
    private final ComponentParts first = recorder.observer("shop", "n1");
    private final ComponentParts second = recorder.observer("shop", "n2");

    private static Lifecycle start(ComponentParts node, long epoch) throws Exception {
        TaskContext context = mock(TaskContext.class);
        when(context.epoch()).thenReturn(OptionalLong.of(epoch));
        when(context.partition()).thenReturn("");
        Lifecycle part = node.find("feed", new Object()).get(0);
        return TaskContext.callWith(context, () -> {
            part.start();
            return part;
        });
    }

    @Test
    void aBeanMayRestartAndMove() throws Exception {
        start(first, 1).stop();
        start(first, 1);
        start(second, 2);
        start(recorder.observer("billing", "n9"), 2);

        recorder.verify();
    }

    @Test
    void twoNodesInOneEpochFailTheTest() throws Exception {
        start(first, 1).stop();
        start(second, 1);

        assertThatThrownBy(recorder::verify).hasMessageContaining("'feed' on n1 and on n2 in epoch 1");
    }

    @Test
    void aSecondStartWithoutAStopFailsTheTest() throws Exception {
        start(first, 1);
        start(first, 1);

        assertThatThrownBy(recorder::verify).hasMessageContaining("'feed' on n1 and on n1 in epoch 1");
    }
}
