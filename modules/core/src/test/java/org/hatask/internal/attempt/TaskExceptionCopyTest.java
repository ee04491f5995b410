package org.hatask.internal.attempt;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.hatask.AllNodesException;
import org.hatask.HaTask;
import org.hatask.HaTaskRejectedException;
import org.hatask.HaTaskTimeoutException;
import org.hatask.NoMasterException;
import org.hatask.NoNodeAvailableException;
import org.hatask.RemoteTaskException;
import org.hatask.TaskArgumentException;
import org.hatask.TaskException;
import org.hatask.TaskOutcome;
import org.hatask.TaskOutcomeUnknownException;
import org.hatask.TaskResultException;
import org.hatask.internal.definition.TaskDefinition;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests the serialized form of an exception, which both the link and the stored failure of a durable task use. */
class TaskExceptionCopyTest {

    static class Outer {
        @HaTask
        public void run() {}
    }

    private final TaskCodec codec = new TaskCodec(1024 * 1024, List.of(), value -> false, List.of());
    private final TaskDefinition outer = Tasks.of(Outer.class, "run");

    static List<TaskException> exceptions() {
        return List.of(
                new TaskException("m", "inner", "t1", "n3", TaskOutcome.RAN, null),
                new NoMasterException("m", "inner", "t1"),
                new NoNodeAvailableException("m", "inner", "t1"),
                new HaTaskRejectedException("m", "inner", null),
                new HaTaskRejectedException("m", "inner", "t1", "n3", TaskOutcome.MAY_HAVE_RUN),
                new TaskArgumentException("m", "inner", null),
                new TaskResultException("m", "inner", "t1", "n3", null),
                new TaskOutcomeUnknownException("m", "inner", "t1", "n3", null),
                new HaTaskTimeoutException("m", "inner", "t1", "n3", null),
                new RemoteTaskException("m", "inner", "n3", List.of("com.acme.DiskException"), null));
    }

    @Test
    void copyKeepsTheFailureOfEachNode() {
        Map<String, Throwable> failures = Map.of(
                "n2",
                new IllegalStateException("full"),
                "n3",
                new HaTaskTimeoutException("m", "inner", "t1", "n3", null));
        var original = new AllNodesException("m", "inner", "t1", TaskOutcome.MAY_HAVE_RUN, failures, List.of("n1"));

        byte[] json = codec.writeError(outer, Outcome.Failed.of(original));

        assertThat(codec.readError(outer, json, "n2").error()).isInstanceOfSatisfying(AllNodesException.class, copy -> {
            assertThat(copy.succeededNodes()).containsExactly("n1");
            assertThat(copy.failures().get("n2")).hasMessage("full").isSameAs(copy.getCause());
            assertThat(copy.failures().get("n3")).isInstanceOf(HaTaskTimeoutException.class);
        });
    }

    @ParameterizedTest
    @MethodSource("exceptions")
    void copyKeepsTaskNodeAndOutcome(TaskException original) {
        byte[] json = codec.writeError(outer, Outcome.Failed.of(original));

        assertThat(codec.readError(outer, json, "n2").error())
                .hasSameClassAs(original)
                .isInstanceOfSatisfying(TaskException.class, copy -> {
                    assertThat(copy.task()).isEqualTo("inner");
                    assertThat(copy.taskId()).isEqualTo(original.taskId());
                    assertThat(copy.node()).isEqualTo(original.node());
                    assertThat(copy.outcome()).isEqualTo(original.outcome());
                });
    }
}
