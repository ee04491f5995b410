package org.hatask.internal.balance;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.hatask.internal.cluster.NodeBuilder.aNode;

import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.stream.Stream;
import org.hatask.HaTask;
import org.hatask.internal.cluster.Node;
import org.hatask.internal.execute.Tasks;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import reactor.core.publisher.Mono;

class LoadBalancerNodeChooserTest {

    static class Desk {

        @HaTask
        public void quote() {}
    }

    static Stream<RuntimeException> errors() {
        return Stream.of(new IllegalStateException("No zone"), new CancellationException("The lookup was cancelled"));
    }

    @ParameterizedTest
    @MethodSource("errors")
    void theCallerGetsTheExceptionOfTheLoadBalancerWithoutAWrapper(RuntimeException error) {
        NodeChooser chooser = new LoadBalancerNodeChooser(() -> _ -> Mono.error(error));
        List<Node> nodes = List.of(aNode("n1", "a").build(), aNode("n2", "b").build());

        assertThatThrownBy(() -> chooser.choose(Tasks.of(Desk.class, "quote"), null, nodes))
                .isSameAs(error);
    }
}
