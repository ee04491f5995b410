package org.hatask.internal.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DeadReaderTest {

    @Test
    void aNodeOpensLinksAfterTheThreadsOfItsHttpClientsHaveDied() throws Exception {
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        try (TestNode node = TestNode.start("a");
                TestNode first = TestNode.start("b");
                TestNode second = TestNode.start("c")) {
            node.awaitLink(first.node());
            List<Thread> readers = Thread.getAllStackTraces().keySet().stream()
                    .filter(thread -> thread.getName().endsWith("-SelectorManager") && !before.contains(thread))
                    .toList();
            assertThat(readers).isNotEmpty();

            readers.forEach(Thread::interrupt);
            await().until(() -> readers.stream().noneMatch(Thread::isAlive));

            node.awaitLink(second.node());
        }
    }
}
